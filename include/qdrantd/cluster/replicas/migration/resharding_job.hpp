// SPDX-License-Identifier: Apache-2.0
// Drives one resharding operation (meta/resharding.hpp) to its end, from whatever stage it is in;
// see decision 0027. Points are copied while they are written and read: after a full scan, the log
// of each source names the points that changed, and their current state is copied until few are
// left. Writes are held for a few round trips during the final changes. Each stage starts once
// every reachable peer routes by the previous one, so that no request misses a point or sees it
// twice.
// How to use: on the Raft leader, call run() on a dedicated thread. After an error, call it again
// on the same object, which remembers its progress.
// Thread safety: run() on one thread.
// Ownership: borrows the Dependencies.
// Errors: kCancelled once there is nothing left to do on this peer; other errors are worth a retry.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/replicas/migration/migration_base.hpp>
#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/shard_replica.hpp>

namespace qdrantd::cluster {

class ReshardingJob : private MigrationBase {
  public:
    struct Dependencies : MigrationBase::Dependencies {
        /// Whether this peer is the Raft leader.
        std::function<bool()> is_leader;
        /// The current consensus term.
        std::function<std::uint64_t()> term;
        /// See ReplicaControlLoop::lease_remaining().
        std::function<void(PeerId, std::uint64_t index, Reply<Duration>)> lease_remaining;
    };
    ReshardingJob(const Dependencies& dependencies, std::uint64_t uid, std::uint64_t incarnation);

    /// Runs until resharding has finished.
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
    /// Copies the points that the next part of the source's log changed, and returns their number.
    Result<std::size_t> follow(ShardId source);
    /// Follows every source up to its current end. Returns the number of changed points.
    Result<std::size_t> catch_up();
    Result<model::ScrollPage> read_points(const CurrentState& current, ShardId source,
                                          const model::ScrollRequest& request);
    Result<shard::ChangedPoints> changed_since(const CurrentState& current, ShardId source,
                                               OpSeq seq) const;
    Status recopy_points(const CurrentState& current, ShardId source,
                         const std::vector<model::PointId>& ids);
    Status put(const CurrentState& current, std::vector<model::Record> records);
    Status remove(const CurrentState& current, ShardId shard,
                  const std::vector<model::PointId>& ids);
    Status cut_over();
    Status copy_final_changes();
    /// Deletes the points that `ring` does not assign to the shard.
    Status clean(ShardId shard, const collection::HashRing& ring);

    /// Waits for the writes to these shards that were routed before the last stage change.
    Status wait_for_stale_writes(const std::vector<ShardId>& shards);
    /// Waits until every reachable peer routes new requests by the current stage. With kAll, it
    /// also waits for the requests that were routed by an older one.
    Status wait_for_peers(Requests scope);
    Result<bool> routes_by_current_step(const CurrentState& current, PeerId peer,
                                        Requests scope) const;
    /// A peer that is skipped may route by the previous step until its lease expires.
    void wait_for_lease_expiry(PeerId peer, std::uint64_t index) const;

    /// Like sync_wait(), but retries while shards or peers are unavailable.
    template <typename T, typename Call>
    Result<T> await_with_retry(Call call) const;
    /// Retries `attempt()` under the same conditions.
    template <typename T, typename Attempt>
    Result<T> retry(Attempt attempt) const;

    const Dependencies deps_;
    const std::uint64_t uid_;
    const std::uint64_t incarnation_;
    /// A run ends with its term. Without quorum, its writes and the log positions that it read may
    /// belong to a divergent log suffix, which the shard does not keep in that form.
    const std::uint64_t term_;
    MigrationCatchUp catch_up_;
    /// Distinguishes this job's stage changes from those of other jobs.
    const std::uint64_t token_;
    /// Set while writes are held.
    Deadline write_hold_deadline_ = Deadline::never();
    /// The targets have every point of a source as of this operation, or of a later one.
    std::map<ShardId, OpSeq> covered_;
    bool copied_ = false;  // the scan is complete; the rest comes from the logs
};

}  // namespace qdrantd::cluster
