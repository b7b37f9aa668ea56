// SPDX-License-Identifier: Apache-2.0
// The service for points, with one method per API operation. The API front ends call it with
// decoded, range-checked requests. It resolves names and aliases, validates requests against the
// collection, enforces limits, and passes the work to the collection.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: the same classes and texts as Qdrant's; kTimeout after the deadline; kUnavailable if a
// queue is full.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/access/caller.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/request_report.hpp>

namespace qdrantd::cluster {

/// What a request passes to a remote inference service, and the usage that the service reports.
struct InferenceContext {
    std::vector<std::pair<std::string, std::string>> headers;  // forwarded to the service
    std::string token;                            // overrides the configured token unless empty
    std::map<std::string, std::uint64_t> tokens;  // usage by model; complete at the reply
};

struct ReadContext {
    Deadline deadline = Deadline::never();
    /// The timeout that the request specified, which strict mode limits.
    std::optional<std::uint64_t> timeout_sec = std::nullopt;
    /// If false (`consistency`), the read is served by a replica that has every acknowledged write,
    /// or fails.
    bool stale_allowed = true;
    /// One selector per request, in order. Empty if no request names a shard key.
    std::vector<model::ShardKeySelector> keys = {};
    /// Requests with the same value read from the same replicas while those are available. Empty
    /// means no affinity.
    std::string affinity = {};
    /// Reads only the local replica of this shard, whatever its state. query() does not support it.
    std::optional<ShardId> local_replica = std::nullopt;
    /// Accounts for the memory of the response. If null, it is not counted.
    std::shared_ptr<ResponseReservation> reservation = {};
    std::shared_ptr<InferenceContext> models = {};
    /// Receives the cost of the request, and is complete at the reply. May be null.
    std::shared_ptr<model::RequestReport> report = {};
    /// Checked for access to other collections that the request names.
    access::CallerPtr caller = access::unrestricted_caller();
    /// True if the server itself issued the request, which exempts it from client limits.
    bool is_internal = false;
};

struct WriteContext {
    bool wait = false;
    /// Bounds the wait, not the write.
    Deadline deadline = Deadline::never();
    std::optional<std::uint64_t> timeout_sec = std::nullopt;  // as specified in the request
    /// One selector per operation, in order. Empty if no operation names a shard key.
    std::vector<model::ShardKeySelector> keys = {};
    std::shared_ptr<InferenceContext> models = {};
    /// See ReadContext::report. For a detailed report, the points that a filter selects for
    /// deletion are counted first.
    std::shared_ptr<model::RequestReport> report = {};
};

/// Returns the shard key selector of the request at `index`.
inline model::ShardKeySelector keys_at(const std::vector<model::ShardKeySelector>& keys,
                                       std::size_t index) {
    return index < keys.size() ? keys[index] : model::ShardKeySelector{};
}

class PointService {
  public:
    virtual ~PointService() = default;

    /// Applies the operations in order, not atomically, and stops at the first failure. Replies
    /// with one result per operation.
    virtual void update(const std::string& collection,
                        std::vector<model::UpdateOperation> operations, WriteContext context,
                        Reply<std::vector<model::UpdateResult>> reply) = 0;
    virtual void retrieve(const std::string& collection, model::RetrieveRequest request,
                          ReadContext context, Reply<std::vector<model::Record>> reply) = 0;
    virtual void scroll(const std::string& collection, model::ScrollRequest request,
                        ReadContext context, Reply<model::ScrollPage> reply) = 0;
    virtual void count(const std::string& collection, model::CountRequest request,
                       ReadContext context, Reply<std::uint64_t> reply) = 0;
    /// Deletes the points of a shard with a local replica that the hash ring assigns to another
    /// shard. Without `wait`, the cleanup continues after the reply.
    virtual void clean_up(const std::string& collection, ShardId shard, WriteContext context,
                          Reply<model::UpdateResult> reply) = 0;
};

}  // namespace qdrantd::cluster
