// SPDX-License-Identifier: Apache-2.0
// What copying points from shard to shard rests on while they are written to: PointMigration does it
// for the tenants of a key, ReshardingJob for another number of shards. How to use: derive from it;
// everything blocks, on a thread of the copying's own. Thread safety: one thread. Ownership:
// borrows Parts. Errors: kCancelled once the server stops; those of the calls.
#pragma once

#include <functional>
#include <future>
#include <memory>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/cluster/replicas/migration/migration_limits.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/base/clock.hpp>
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
        /// Replies once the shards here of the collection are as of entry `index`.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline, Reply<bool>)>
            when_reconciled;
        std::function<bool()> stopping;
    };

  protected:
    explicit MigrationBase(const Dependencies& parts) : base_(parts) {}
    ~MigrationBase() = default;

    [[nodiscard]] Status check_cancelled() const;
    static void pause(Duration time);

    /// What `ask(reply)` is answered with.
    template <typename T, typename Ask>
    Result<T> await_reply(Ask ask) const {
        constexpr Duration kLookEvery = std::chrono::milliseconds(100);
        auto promise = std::make_shared<std::promise<Result<T>>>();
        auto answer = promise->get_future();
        ask(Reply<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
        while (answer.wait_for(kLookEvery) != std::future_status::ready)
            QD_TRY(check_cancelled());
        return answer.get();
    }

    /// Whether writes to the shard are over that were routed by keys older than those of `fence`.
    /// The copy that reigns refuses them once it has heard of it; who reigns after it has, too.
    [[nodiscard]] Result<bool> stale_writes_drained(const ShardAddress& shard, PeerId primary,
                                        const WritesDrainedRequest& fence, Deadline deadline) const;

    /// Fails unless every write of the collection that was acknowledged without quorum is merged,
    /// since one that arrived after the switch would be compared with a migrated point, whose time
    /// is lost. Tries until `deadline`, at least once.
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
