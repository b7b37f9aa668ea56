// SPDX-License-Identifier: Apache-2.0
// Copies points between shards while the sources receive writes; see decisions 0014 and 0027. It
// copies state, not operations: after a bulk copy, the log of each source names the points that
// changed, and their current state is copied until few are left. A write fence then holds new
// writes for a few round trips, during which the final changes are copied.
// How to use: scan() unless is_scanned(), then catch_up() and cut_over(). After an error, start
// again with the same object, which remembers its progress.
// Thread safety: one thread, which every method blocks; scanned_points() on any.
// Ownership: borrows the context.
// Errors: those of the context and of the shards. Transient ones are retried first.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/replicas/migration/migration_limits.hpp>
#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/model/point/write_batch.hpp>
#include <qdrantd/shard/changed_points.hpp>

namespace qdrantd::cluster {

/// Which points move, and where to.
struct MigrationPlan {
    /// The filter of each source matches the points that leave it.
    std::map<ShardId, model::Filter> sources;
    /// The owner of a point id before and after the migration.
    collection::HashRing before, after;
    /// If false, the targets keep their own points and receive only those that they lack.
    bool mirror = true;
};

/// The cluster as a migration sees it. Every method uses the latest metadata and may block.
class MigrationContext {
  public:
    using Client = std::shared_ptr<collection::ShardClient>;
    enum class Fence : std::uint8_t {
        kHoldWrites,
        kResumeOnSources,  // the final changes were not copied
        kSwitchToTargets,
    };
    virtual ~MigrationContext() = default;

    [[nodiscard]] virtual std::string collection_name() const = 0;
    /// Fails once the server stops.
    [[nodiscard]] virtual Status check_cancelled() const = 0;
    /// Changes whenever the points and log positions that were read so far become void. Fails if
    /// the migration must not continue.
    [[nodiscard]] virtual Result<std::uint64_t> generation() const = 0;
    /// The client that routes to the replicas of any shard.
    [[nodiscard]] virtual Result<Client> client_of(ShardId shard) const = 0;
    /// The client that reads the points of a source. It must see what changed_since() reports.
    [[nodiscard]] virtual Result<Client> reader_of(ShardId source) const = 0;
    /// kNotFound if the log does not contain `seq`.
    [[nodiscard]] virtual Result<shard::ChangedPoints> changed_since(ShardId source,
                                                                     OpSeq seq) const = 0;
    [[nodiscard]] virtual bool defers_points() const = 0;
    /// The id and the routing version for the next write.
    [[nodiscard]] virtual collection::WriteOptions write_options() const = 0;
    /// Fails unless every write of the collection that was acknowledged without quorum is merged.
    [[nodiscard]] virtual Status check_merged() const = 0;
    /// Whether the writes to the shard that were routed before the last fence have finished.
    [[nodiscard]] virtual Result<bool> stale_writes_drained(ShardId shard) const = 0;
    virtual Status set_fence(Fence fence) = 0;

    /// Blocks until `call(reply)` replies or the server stops.
    template <typename T, typename Call>
    Result<T> await(const Call& call) const {
        return sync_wait<T>(call, [this] { return check_cancelled(); });
    }
};

class PointMigration {
  public:
    struct Options {
        /// Whether reader_of() and changed_since() use one fixed replica. Its reads then need no
        /// read barrier, and its log cannot fall behind through a failover.
        bool fixed_source_replica = false;
        /// For how long one request is retried while a shard or a peer is unavailable.
        Duration retry_timeout = Duration::max();
    };
    PointMigration(MigrationContext& context, Options options)
        : context_(context), options_(options) {}

    /// Whether a bulk copy is complete and still valid, so that the rest comes from the logs.
    [[nodiscard]] Result<bool> is_scanned();
    /// Forgets the progress, before the targets are emptied for another scan.
    void reset() { phase_ = Phase::kIdle; }
    /// The bulk copy. REQUIRES: mirroring targets hold no points from an earlier attempt.
    Status scan(MigrationPlan plan);
    /// Copies changes until the targets lack little, or until following the logs no longer helps.
    /// Fails while writes that were acknowledged without quorum may be unmerged.
    Status catch_up();
    /// Holds writes, copies the final changes and switches to the targets. After a failure, writes
    /// resume on the sources.
    Status cut_over();

    Status wait_for_stale_writes(ShardId shard);
    /// Returns the number of deleted points.
    Result<std::size_t> delete_matching(ShardId shard, model::Filter filter);
    Result<std::uint64_t> count(ShardId source, const model::Filter& filter);
    [[nodiscard]] std::uint64_t scanned_points() const { return scanned_points_; }

  private:
    enum class Phase : std::uint8_t { kIdle, kScanning, kScanned };
    /// How a request reaches its shard.
    enum class Role : std::uint8_t {
        kReplicas,    // through client_of()
        kSource,      // through reader_of()
        kSourcePage,  // likewise, and a failure shrinks the page size
    };

    Status check_valid();
    Status scan_source(ShardId source);
    /// Copies one page of the points that `scroll` selects, and advances its offset.
    Result<std::vector<model::PointId>> copy_page(ShardId source, model::ScrollRequest& scroll);
    Result<OpSeq> applied_seq(ShardId source);
    /// Follows every source up to its current end. Returns the number of changed points.
    Result<std::size_t> follow_all();
    /// Copies the points that the next part of the source's log changed, and returns their number.
    Result<std::size_t> follow(ShardId source);
    Result<shard::ChangedPoints> next_changes(ShardId source);
    Status copy_changed(ShardId source, std::vector<model::PointId> ids);
    Status delete_existing(ShardId target, const std::vector<model::PointId>& ids);
    Status write(ShardId shard, const model::WriteBatch& batch);
    Status copy_final_changes();
    Status follow_to_barrier(ShardId source);
    Status wait_until_merged(Duration timeout);

    [[nodiscard]] Deadline request_deadline() const;
    /// Makes the request `call(client, read options, reply)` to a shard, with retries.
    template <typename T, typename Call>
    Result<T> request(ShardId shard, Role role, const Call& call);
    /// Waits before a retry, or returns false if `error` is final.
    [[nodiscard]] bool wait_for_retry(const Error& error, TimePoint first_attempt) const;

    MigrationContext& context_;
    const Options options_;
    Phase phase_ = Phase::kIdle;
    std::uint64_t generation_ = 0;
    std::optional<MigrationPlan> plan_;
    /// The targets have every point of a source as of this operation, or of a later one.
    std::map<ShardId, OpSeq> covered_;
    Deadline hold_deadline_ = Deadline::never();  // set while writes are held
    MigrationPageSize page_size_;
    MigrationCatchUp catch_up_;
    std::atomic<std::uint64_t> scanned_points_ = 0;
};

}  // namespace qdrantd::cluster
