// SPDX-License-Identifier: Apache-2.0
// Carries one change of the number of shards through (meta/resharding.hpp), from whatever stage it
// is in. Points are copied while they are written and read: the log of the shard that they come
// from says which were touched, and of those the state of now is copied, until little is left; for
// the last ones writes wait some round trips. Each step begins once every peer that answers goes by
// the one before, so that no request misses a point or sees it twice.
// How to use: on the peer that leads the consensus, run() on a thread of its own; again after an
// error, with the same object, which knows how far it was. Thread safety: run() by one thread.
// Ownership: borrows Parts. Errors: kCancelled once there is nothing left to do here; others are
// worth another try. Source: docs/decisions/0027-resharding.md.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/cluster/replicas/migration/migration_base.hpp>
#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/shard_replica.hpp>

namespace qdrantd::cluster {

class ReshardingJob : private MigrationBase {
  public:
    struct Dependencies : MigrationBase::Dependencies {
        /// Whether this peer leads the consensus.
        std::function<bool()> is_leader;
        /// The current consensus term.
        std::function<std::uint64_t()> term;
        /// See ReplicaControlLoop::lease_remaining().
        std::function<void(PeerId, std::uint64_t index, Reply<Duration>)> lease_remaining;
    };
    ReshardingJob(const Dependencies& parts, std::uint64_t uid, std::uint64_t incarnation);

    /// Until it is over.
    Status run();

  private:
    struct CurrentState;
    using Client = std::shared_ptr<collection::ShardClient>;
    enum class Requests : std::uint8_t { kNew, kAll };

    [[nodiscard]] Result<CurrentState> current_state() const;
    Status step(meta::ReshardingStage stage);

    Status migrate();
    Status begin_copying();
    Status copy_all(ShardId source);
    /// Returns how many points were touched.
    Result<std::size_t> follow(ShardId source);
    /// Follows every source up to its current end. Returns how many points were touched.
    Result<std::size_t> catch_up();
    Result<model::ScrollPage> read_points(const CurrentState& now, ShardId source,
                                          const model::ScrollRequest& request);
    Result<shard::ChangedPoints> changed_since(const CurrentState& now, ShardId source, OpSeq seq) const;
    Status recopy_points(const CurrentState& now, ShardId source, const std::vector<model::PointId>& ids);
    Status put(const CurrentState& now, std::vector<model::Record> records);
    Status remove(const CurrentState& now, ShardId shard, const std::vector<model::PointId>& ids);
    Status cut_over();
    Status copy_final_changes();
    /// Removes what the ring does not give to the shard.
    Status clean(ShardId shard, const collection::HashRing& ring);

    /// Writes to these shards that were routed before the last step are over.
    Status wait_for_stale_writes(const std::vector<ShardId>& shards);
    /// Every peer that answers routes new requests by the last step; kAll: nor is an older one
    /// under way.
    Status wait_for_peers(Requests which);
    Result<bool> routes_by_current_step(const CurrentState& now, PeerId peer, Requests which) const;
    /// A peer that is skipped may route by the previous step until its lease expires.
    void wait_for_lease_expiry(PeerId peer, std::uint64_t index) const;

    /// As await_reply(), again and again while shards or peers are away.
    template <typename T, typename Ask>
    Result<T> await_with_retry(Ask ask) const;
    /// Repeats `attempt()` on the same conditions.
    template <typename T, typename Attempt>
    Result<T> retry(Attempt attempt) const;

    const Dependencies deps_;
    const std::uint64_t uid_;
    const std::uint64_t incarnation_;
    /// A run ends with its term. Without quorum, its writes and the log positions that it read may
    /// belong to a divergent log suffix, which the shard does not keep in that form.
    const std::uint64_t term_;
    MigrationCatchUp catch_up_;
    const std::uint64_t token_;           // tells its steps from those of others
    Deadline write_hold_deadline_ = Deadline::never();  // while writes wait
    /// The targets have every point of a source as of this operation, or of a later one.
    std::map<ShardId, OpSeq> covered_;
    bool copied_ = false;  // all was, once; what is left comes from the logs
};

}  // namespace qdrantd::cluster
