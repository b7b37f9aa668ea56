// SPDX-License-Identifier: Apache-2.0
// The operations of a shard, whether it is local (Collection::here), remote or replicated.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: those of shard/shard.hpp; kUnavailable if a pool's queue is full or the shard is
// stopping.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/write_batch.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/request_report.hpp>
#include <qdrantd/shard/shard.hpp>
#include <qdrantd/shard/update_permit.hpp>
#include <qdrantd/shard/write_options.hpp>

namespace qdrantd::collection {

using WriteOptions = shard::WriteOptions;

struct ReadOptions {
    Deadline deadline = Deadline::never();
    /// Applies if no replica can confirm that it has every acknowledged write. If true, a replica
    /// serves a possibly stale read; if false, the read fails with kUnavailable.
    bool stale_allowed = true;
    /// Also returns deferred points, which are waiting to be indexed. Queries and facets ignore it.
    bool include_deferred = false;
    /// Selects the shards that a Collection reads. Shards ignore it.
    model::ShardKeySelector shard_key = {};
    /// Makes a Collection read only its local replica of this shard, whatever the replica's state.
    std::optional<ShardId> local_replica = std::nullopt;
    /// Controls hedged reads of a replicated shard: `fan_out` additional replicas are read at once,
    /// and one more whenever `fan_out_delay` passes without a response. Without a delay, the
    /// router's default applies. A single replica ignores both.
    std::uint32_t fan_out = 0;
    std::optional<Duration> fan_out_delay = std::nullopt;
    /// Reads with the same value try the replicas in the same order on every peer. With 0, the
    /// nearest replica comes first.
    std::uint64_t affinity = 0;
    /// Accounts for the memory of the response until it is sent. If null, it is not counted.
    std::shared_ptr<ResponseReservation> reservation = {};
    /// True if the request has no other work in parallel, so that the calling thread may run a
    /// short search itself (base/concurrency/event_thread.hpp).
    bool may_run_inline = false;
    /// Receives a report of the work that each shard did. May be null.
    std::shared_ptr<model::StageReport> report = {};
};

/// The error of a shard that is being removed or stopped, or whose files are being replaced.
inline Error collection_closing() {
    return make_error(ErrorCode::kUnavailable, ErrorReason::kCollectionClosing,
                      "the collection is being closed");
}

/// See Segment::term_statistics(). Peers of older versions reply kUnsupported, as they do to a
/// query that carries statistics.
struct TermStatisticsRequest {
    model::QueryRequest query;
};
struct InfoRequest {};
/// Asks for cheap estimates.
struct SizesRequest {};

/// Every read of a shard. Its response is the alternative of ShardResponse at the same position.
using ShardRequest = std::variant<model::QueryRequest, TermStatisticsRequest,
                                  model::RetrieveRequest, model::ScrollRequest, model::CountRequest,
                                  model::FacetRequest, InfoRequest, SizesRequest>;
using ShardResponse =
    std::variant<std::vector<model::ScoredPoint>, model::TermStatistics, std::vector<model::Record>,
                 model::ScrollPage, std::uint64_t, std::vector<model::FacetHit>, shard::ShardInfo,
                 model::StoredSizes>;
/// All shards and all attempts of a read share one request.
using SharedRequest = std::shared_ptr<const ShardRequest>;

template <typename Request>
SharedRequest share_request(Request request) {
    return std::make_shared<const ShardRequest>(std::move(request));
}

/// Adapts `reply` to ShardClient::read(). REQUIRES: T is the response type of the request.
template <typename T>
Reply<ShardResponse> typed_reply(Reply<T> reply) {
    return [reply = std::move(reply)](Result<ShardResponse> response) mutable {
        if (!response.ok()) return reply(std::move(response).error());
        reply(std::get<T>(*std::move(response)));
    };
}

class ShardClient {
  public:
    virtual ~ShardClient() = default;

    /// Returns an error if every call is already known to fail with it.
    [[nodiscard]] virtual Status usable() const { return {}; }
    /// True if a read would have to wait for appended entries to be committed and applied, so that
    /// it might as well go to the primary.
    [[nodiscard]] virtual bool has_unapplied_entries() { return false; }

    virtual void update(model::WriteBatch batch, WriteOptions options,
                        Reply<model::UpdateResult> reply) = 0;
    /// Reserves space in the update queue for `batch`. The default permit reserves nothing and
    /// queues the update when it is used. The client must outlive the permit.
    virtual void reserve(const model::WriteBatch& batch, Deadline deadline,
                         Reply<std::unique_ptr<shard::UpdatePermit>> reply);
    virtual void read(SharedRequest request, ReadOptions options, Reply<ShardResponse> reply) = 0;
    /// See Shard::when_indexed().
    virtual void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                              Deadline deadline, Reply<OpSeq> reply) = 0;

    // Typed forms of read().
    void retrieve(model::RetrieveRequest request, ReadOptions options,
                  Reply<std::vector<model::Record>> reply);
    void scroll(model::ScrollRequest request, ReadOptions options, Reply<model::ScrollPage> reply);
    void count(model::CountRequest request, ReadOptions options, Reply<std::uint64_t> reply);
    void info(ReadOptions options, Reply<shard::ShardInfo> reply);
    void sizes(ReadOptions options, Reply<model::StoredSizes> reply);
};

/// Returns a client for an unreachable shard, which fails every call with `reason`.
std::shared_ptr<ShardClient> make_unusable_shard(Error reason);

}  // namespace qdrantd::collection
