// SPDX-License-Identifier: Apache-2.0
// Shared machinery for copying points between shards while they receive writes. PointMigration uses
// it to move tenants between shard keys, and ReshardingJob to change the number of shards.
// How to use: derive from it. Every method blocks, so run the migration on its own thread.
// Thread safety: one thread.
// Ownership: borrows the Dependencies.
// Errors: kCancelled once the server stops; otherwise those of the calls.
#pragma once

#include <functional>
#include <future>
#include <memory>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/replicas/migration/migration_limits.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

class MigrationBase {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        const CollectionRegistry* registry = nullptr;
        PeerCalls* calls = nullptr;
        UnmergedTracker* unmerged = nullptr;
        /// Replies once the collection's local shards are reconciled with metadata entry `index`.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline, Reply<bool>)>
            when_reconciled;
        std::function<bool()> stopping;
    };

  protected:
    explicit MigrationBase(const Dependencies& dependencies) : base_(dependencies) {}
    ~MigrationBase() = default;

    [[nodiscard]] Status check_cancelled() const;
    static void pause(Duration time);

    /// Blocks until `call(reply)` replies or the server stops.
    template <typename T, typename Call>
    Result<T> sync_wait(Call call) const {
        constexpr Duration kCancelCheckInterval = std::chrono::milliseconds(100);
        auto promise = std::make_shared<std::promise<Result<T>>>();
        auto future = promise->get_future();
        call(Reply<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
        while (future.wait_for(kCancelCheckInterval) != std::future_status::ready)
            QD_TRY(check_cancelled());
        return future.get();
    }

    /// Whether all writes to the shard that were routed by keys older than those of `fence` have
    /// finished. A primary that has applied the fence rejects such writes, and so does every later
    /// one.
    [[nodiscard]] Result<bool> stale_writes_drained(const ShardAddress& shard, PeerId primary,
                                                    const WritesDrainedRequest& fence,
                                                    Deadline deadline) const;

    /// Fails unless every write of the collection that was acknowledged without quorum is merged. A
    /// write merged after the switch would be compared with a migrated point, which has lost its
    /// timestamp. Tries until `deadline`, at least once.
    [[nodiscard]] Status wait_until_merged(const meta::CollectionPtr& record,
                                           Deadline deadline) const;

    /// Reads at most `request.limit` points, and fewer if they are large.
    Result<model::ScrollPage> read_page(collection::ShardClient& source,
                                        model::ScrollRequest request,
                                        const collection::ReadOptions& options);

    /// Whether the error comes from a peer or a shard that is unavailable or overloaded.
    static bool is_transient(const Error& error);

  private:
    const Dependencies base_;
    MigrationPageSize page_size_;
};

}  // namespace qdrantd::cluster
