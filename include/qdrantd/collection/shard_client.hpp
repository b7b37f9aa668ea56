// SPDX-License-Identifier: Apache-2.0
// What any replica of a shard can do, wherever it is: in this process (Collection::here), on
// another peer, or on several. Thread safety: all methods. Replies come exactly once, on any
// thread, and must not block. Errors: those of shard/shard.hpp; kUnavailable when a pool's queue is
// full or the shard is stopping.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/request_report.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/shard/shard.hpp>
#include <qdrantd/shard/update_permit.hpp>
#include <qdrantd/shard/write_options.hpp>

namespace qdrantd::collection {

using WriteOptions = shard::WriteOptions;

struct ReadOptions {
    Deadline deadline = Deadline::never();
    /// Where no replica can show that it has every acknowledged write: answer from what is there
    /// (replication.md §4.3), or refuse with kUnavailable.
    bool stale_allowed = true;
    /// Points that wait for their index, as well; not for queries and facets.
    bool include_deferred = false;
    /// Which shards a Collection asks; means nothing to a shard.
    model::ShardKeySelector shard_key = {};
    /// A Collection asks its copy of this shard here alone, in whatever state it is.
    std::optional<ShardId> local_replica = std::nullopt;
    /// How a replicated shard chooses among its copies; means nothing to one of them. So many more
    /// are asked at once, and one more where none answers in time; none: as the router does.
    std::uint32_t fan_out = 0;
    std::optional<Duration> fan_out_delay = std::nullopt;
    /// Equal words ask the copies in an equal order on every peer; 0: the nearest first.
    std::uint64_t affinity = 0;
    /// Where the answer takes its room, until it was sent; null: it is not counted.
    std::shared_ptr<ResponseReservation> room = {};
    /// Nothing else is done for the request meanwhile: the thread that asks may search itself,
    /// where that is short (common/event_thread.hpp).
    bool may_run_inline = false;
    /// Whoever answers for a shard says here what it did; null: nobody asks.
    std::shared_ptr<model::StageReport> report = {};
};

/// The error of a shard that is being removed or stopped, or whose files are being replaced.
inline Error collection_closing() {
    return make_error(ErrorCode::kUnavailable, ErrorReason::kCollectionClosing,
                      "the collection is being closed");
}

class ShardClient {
  public:
    virtual ~ShardClient() = default;

    /// An error when it is known without asking that every call would end with it.
    [[nodiscard]] virtual Status usable() const { return {}; }
    /// Whether a read would now wait until what is logged is confirmed and applied, and may as well
    /// go to the primary.
    [[nodiscard]] virtual bool has_unapplied_entries() { return false; }

    virtual void update(model::UpdateOperation operation, WriteOptions options,
                        Reply<model::UpdateResult> reply) = 0;
    /// Room for this update, see shard/update_room.hpp. By default room is found when it is used.
    /// This client outlives the room.
    virtual void reserve(const model::UpdateOperation& operation, Deadline deadline,
                         Reply<std::unique_ptr<shard::UpdatePermit>> reply);
    virtual void query(model::QueryRequest request, ReadOptions options,
                       Reply<std::vector<model::ScoredPoint>> reply) = 0;
    /// As segment::Segment::term_statistics(). kUnsupported by default, and from peers of older
    /// versions, which also return it for a query that carries statistics.
    virtual void term_statistics(model::QueryRequest request, ReadOptions options,
                                 Reply<model::TermStatistics> reply);
    virtual void retrieve(model::RetrieveRequest request, ReadOptions options,
                          Reply<std::vector<model::Record>> reply) = 0;
    virtual void scroll(model::ScrollRequest request, ReadOptions options,
                        Reply<model::ScrollPage> reply) = 0;
    virtual void count(model::CountRequest request, ReadOptions options,
                       Reply<std::uint64_t> reply) = 0;
    /// The values of an indexed field that most points have, as the request asks one shard.
    virtual void facet(model::FacetRequest request, ReadOptions options,
                       Reply<std::vector<model::FacetHit>> reply) = 0;
    virtual void info(ReadOptions options, Reply<shard::ShardInfo> reply) = 0;
    /// Estimates that cost little to make.
    virtual void sizes(ReadOptions options, Reply<model::StoredSizes> reply) = 0;
    /// As Shard::when_indexed.
    virtual void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                              Deadline deadline, Reply<OpSeq> reply) = 0;
};

/// A shard that nobody here can reach: every call is answered with `reason`.
std::shared_ptr<ShardClient> make_unusable_shard(Error reason);

}  // namespace qdrantd::collection
