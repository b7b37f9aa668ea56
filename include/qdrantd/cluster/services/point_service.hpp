// SPDX-License-Identifier: Apache-2.0
// The facade for points: one method per public operation, called by every door with decoded,
// range-checked requests. It resolves names and aliases, validates against the collection, enforces
// limits and sends the work to the collection. Thread safety: all methods. Replies come exactly
// once, on any thread, and must not block. Errors: classes and texts of spec data.md §1.2-1.3;
// kTimeout past the deadline; kUnavailable when a queue is full.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/access/caller.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/request_report.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::cluster {

/// What a request brings for models that run elsewhere, and what they used for it.
struct InferenceContext {
    std::vector<std::pair<std::string, std::string>> headers;  // passed on to them
    std::string token;  // told to them instead of that of the settings; empty: that one
    std::map<std::string, std::uint64_t> tokens;  // by model; complete once the answer comes
};

struct ReadContext {
    Deadline deadline = Deadline::never();
    /// As the request gave it; strict mode bounds it.
    std::optional<std::uint64_t> timeout_sec = std::nullopt;
    /// False: answered from a copy that has every acknowledged write, or refused (`consistency`).
    bool stale_allowed = true;
    /// Of each request, in their order; empty: none names any.
    std::vector<model::ShardKeySelector> keys = {};
    /// Requests with the same word read from the same copies while they serve; empty: any.
    std::string affinity = {};
    /// Only this peer's copy of that shard answers, in whatever state it is; not of query().
    std::optional<ShardId> local_replica = std::nullopt;
    /// Of the answer; null: it is not counted.
    std::shared_ptr<ResponseReservation> room = {};
    std::shared_ptr<InferenceContext> models = {};
    /// Told what the request cost; complete once the answer comes. Null: nobody asks.
    std::shared_ptr<model::RequestReport> report = {};
    /// May have to see other collections that the request names.
    access::CallerPtr caller = access::unrestricted_caller();
    /// Asked by the server itself: limits for clients do not count.
    bool is_internal = false;
};

struct WriteContext {
    bool wait = false;
    /// Bounds the wait, not the write.
    Deadline deadline = Deadline::never();
    std::optional<std::uint64_t> timeout_sec = std::nullopt;  // as the request gave it
    /// Of each operation, in their order; empty: none names any.
    std::vector<model::ShardKeySelector> keys = {};
    std::shared_ptr<InferenceContext> models = {};
    /// As ReadContext::report. Where details are wanted, the points that a filter chooses for
    /// deletion are counted first.
    std::shared_ptr<model::RequestReport> report = {};
};

/// The keys of the request at `index`.
inline model::ShardKeySelector keys_at(const std::vector<model::ShardKeySelector>& keys,
                                       std::size_t index) {
    return index < keys.size() ? keys[index] : model::ShardKeySelector{};
}

class PointService {
  public:
    virtual ~PointService() = default;

    /// In order, not atomic; the first failure ends the rest. One result per operation.
    virtual void update(const std::string& collection,
                        std::vector<model::UpdateOperation> operations, WriteContext context,
                        Reply<std::vector<model::UpdateResult>> reply) = 0;
    virtual void retrieve(const std::string& collection, model::RetrieveRequest request,
                          ReadContext context, Reply<std::vector<model::Record>> reply) = 0;
    virtual void scroll(const std::string& collection, model::ScrollRequest request,
                        ReadContext context, Reply<model::ScrollPage> reply) = 0;
    virtual void count(const std::string& collection, model::CountRequest request,
                       ReadContext context, Reply<std::uint64_t> reply) = 0;
    /// Deletes points of a shard that has a copy here which, by their ids, belong to another one.
    /// Without `wait` it goes on after the answer.
    virtual void clean_up(const std::string& collection, ShardId shard, WriteContext context,
                          Reply<model::UpdateResult> reply) = 0;
};

}  // namespace qdrantd::cluster
