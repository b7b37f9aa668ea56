// SPDX-License-Identifier: Apache-2.0
// Makes what is on this peer match the metadata. Names and aliases show in the registry as soon as
// an entry is applied; opening, changing and removing shards follows on a lane of its own, always
// towards the newest state, so that missed steps and restarts need no care of their own.
// How to use: load(), start(), hand it to the MetaLog as observer, stop(). Requests that changed
// something wait by when_reconciled(). Thread safety: all methods. Ownership: owns the collections,
// shares them with the registry; borrows the executors. Invariants: shards of one collection are
// touched by the lane alone; a collection is removed from the metadata before its files are.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/collection/collection.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/catalog/collection_directories.hpp"

namespace qdrantd::cluster {

class Reconciler final : public consensus::MetaObserver {
  public:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;
    /// Serves a shard that this peer does not serve from its own disk.
    using RemoteClientFactory = std::function<std::shared_ptr<collection::ShardClient>(
        const std::string& collection, const meta::CollectionRecord& record,
        const meta::ShardPlacement& placement)>;
    struct Options {
        std::string storage_path;
        PeerId self;
        CollectionRegistry* registry = nullptr;
        Executor* strand = nullptr;  // one thread, for this alone
        Executor* searchers = nullptr;
        shard::ShardOptions shard;  // of every shard
        RemoteClientFactory make_remote_client;
        /// What the shards of a collection know of their copies elsewhere. Then `make_remote_client` is
        /// asked for every shard. Null in a process that stands alone.
        std::function<std::function<std::optional<shard::ReplicationOptions>(ShardId)>(
            const meta::CollectionRecord& record)>
            replication = nullptr;
        /// Of the process; null: shards stay open.
        std::shared_ptr<collection::OpenShardCache> open_shards = nullptr;
        /// In recovery mode: answers for a shard here, for collections that this peer had before
        /// stay closed. Null otherwise.
        std::function<std::shared_ptr<collection::ShardClient>(
            const meta::CollectionRecord& record, const meta::ShardPlacement& placement)>
            closed = nullptr;
        /// Called once, on the lane, when ready() turns true.
        std::function<void()> on_ready = nullptr;
        /// Who is told of the work of a collection's shards here. May be null.
        std::function<std::shared_ptr<collection::UsageObserver>(const std::string& name)> watch =
            nullptr;
        /// Beats what the collections say.
        model::OptimizersConfigDiff optimizers = {};
        std::size_t open_concurrency = 4;  // shards of one collection
    };
    explicit Reconciler(Options options);

    /// Shows the collections of `now` and tidies their folders. Nothing is opened yet. `joining`:
    /// a cluster took this peer in, and nothing of its metadata has come.
    Status load(MetaSnapshotPtr now, bool joining);
    /// Opens collections on the lane, as many as may stay open; ready() turns true at the end.
    void start();
    /// True once the collections of load() were opened, or failed to, or are left for their first
    /// use.
    [[nodiscard]] bool ready() const;

    void on_applied(MetaSnapshotPtr now, std::vector<meta::Delta> deltas) override;
    void on_replaced(MetaSnapshotPtr now) override;

    /// Replies once the shards here of collection `uid` are as of entry `index` or a later one,
    /// with the error that kept them from opening; also when the collection and its files are gone.
    /// One that is not known here yet is waited for. The deadline bounds how long that is kept, not
    /// the answer, which is kTimeout when somebody else is answered; where very many wait it is
    /// kUnavailable.
    void when_reconciled(std::uint64_t uid, std::uint64_t index, Deadline deadline, Reply<bool> reply);

    /// The time spent opening the shards of collection `uid` ahead of their first use.
    [[nodiscard]] Duration open_time(std::uint64_t uid) const;
    /// The index of the metadata whose names and aliases the registry shows.
    [[nodiscard]] std::uint64_t applied() const { return applied_.load(); }
    /// The index at which the shard keys or the hash ring of any collection last changed.
    [[nodiscard]] std::uint64_t sharding_changed_at() const { return sharding_changed_at_.load(); }
    /// Whether the collection, given by name or alias, has been told its newest sharding,
    /// configuration and payload schema. An empty name asks about all collections.
    [[nodiscard]] bool routes_current(std::string_view name) const;

    /// Ends work on the lane that takes long; answers all who wait.
    void begin_shutdown();
    /// Closes all collections. REQUIRES: the lane has ended.
    void stop();

  private:
    /// A collection as it is here. `record`, `reconciled` and `failure` under the lock, the rest on
    /// the lane.
    struct LocalCollection {
        std::string name;
        CollectionRegistry::CollectionPtr target;
        meta::CollectionPtr record;
        std::uint64_t reconciled = 0;
        std::optional<Error> failure;
        std::atomic<Duration> open_time{};
        meta::CollectionPtr applied_record;  // what the shards know of
        bool existed_at_startup = false;   // opened when nothing else is to do
        bool opened = false;
        bool closed = false;   // stays so: recovery mode
        bool retired = false;  // deleted and closed; its files are being removed
    };
    using LocalCollectionPtr = std::shared_ptr<LocalCollection>;
    struct Waiter {
        std::uint64_t uid = 0;
        std::uint64_t index = 0;
        Deadline over;
        Reply<bool> reply;
    };

    void adopt(MetaSnapshotPtr now);
    /// REQUIRES: the lock is held.
    void set_outdated(std::uint64_t uid, bool outdated);
    [[nodiscard]] LocalCollectionPtr make_local_collection(const std::string& name, const meta::CollectionPtr& record,
                                      const meta::State& state, bool existed_at_startup) const;
    [[nodiscard]] bool must_have_shards(const meta::CollectionRecord& record,
                                        const meta::State& state) const;
    [[nodiscard]] bool stays_closed(const meta::CollectionRecord& record, bool existed_at_startup) const;
    /// `member`: this peer is one, and keeps what it has of shards that are lost. `closed`: and
    /// opens nothing.
    [[nodiscard]] collection::ShardLayout layout_of(const std::string& name,
                                                 const meta::CollectionRecord& record, bool member,
                                                 bool closed) const;
    [[nodiscard]] model::CollectionConfig config_of(const meta::CollectionRecord& record) const;
    void schedule();
    void run();
    /// One walk over all collections; true when there is a newer state to walk towards.
    bool reconcile_all();
    /// Closes a deleted collection. Its files go on another thread unless `at_once`.
    void retire(std::uint64_t uid, LocalCollection& local, bool at_once);
    void remove_files(std::uint64_t uid, const std::string& name,
                      const meta::CollectionRecord& record);
    /// False when something newer came up on the way.
    bool reconcile(LocalCollection& local, std::uint64_t index);
    void update_shards(LocalCollection& local, const meta::CollectionPtr& record, bool member);
    Status open(LocalCollection& local, std::uint64_t index);
    /// Whether a collection of the start is opened ahead of its first use.
    [[nodiscard]] bool opens_eagerly(const LocalCollection& local) const;
    [[nodiscard]] bool is_newer(std::uint64_t index) const;
    [[nodiscard]] bool stopping() const;
    void notify_waiters();

    const Options options_;
    const CollectionDirectories directories_;
    mutable std::mutex mutex_;
    MetaSnapshotPtr now_;
    std::map<std::uint64_t, LocalCollectionPtr> local_collections_;  // by uid
    std::vector<Waiter> waiting_;
    std::set<std::uint64_t> outdated_;  // uids for which routes_current() is false
    // Requests read the next three without the lock.
    std::atomic<bool> any_outdated_ = false;
    std::atomic<std::uint64_t> applied_ = 0;
    std::atomic<std::uint64_t> sharding_changed_at_ = 0;
    bool started_ = false;
    bool posted_ = false;
    bool replaced_ = false;  // since the last walk
    bool ready_ = false;
    bool stopping_ = false;
    /// Removing the files of a large collection must not hold up the changes of the others.
    ThreadPool removals_{{.name = "remove", .threads = 1}};
};

}  // namespace qdrantd::cluster
