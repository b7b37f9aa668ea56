// SPDX-License-Identifier: Apache-2.0
// Makes the local collections match the metadata. Names and aliases appear in the registry as soon
// as an entry is applied. Opening, changing and removing shards follows on a dedicated strand,
// which always works towards the newest state, so skipped entries and restarts need no special
// handling.
// How to use: call load() and start(), register it as the observer of the MetaLog, and finally call
// stop(). A request that changed the metadata waits with when_reconciled().
// Thread safety: all methods.
// Ownership: owns the collections and shares them with the registry; borrows the executors.
// Invariants: only the strand changes the shards of a collection. A collection is removed from the
// metadata before its files are.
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

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/collection/collection.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/catalog/collection_directories.hpp"

namespace qdrantd::cluster {

class ShardClientFactory;
class UsageTracker;

class Reconciler final : public consensus::MetaObserver {
  public:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;
    struct Options {
        std::string storage_path;
        PeerId self;
        CollectionRegistry* registry = nullptr;
        Executor* strand = nullptr;  // not shared with other components
        Executor* searchers = nullptr;
        shard::ShardOptions shard;                    // for every shard
        const ShardClientFactory* clients = nullptr;  // must be connected before load()
        /// The cache of the process. If null, shards stay open.
        std::shared_ptr<collection::OpenShardCache> open_shards = nullptr;
        /// Called once, on the strand, when ready() becomes true.
        std::function<void()> on_ready = nullptr;
        UsageTracker* usage = nullptr;  // may be null
        /// Overrides the settings of the collections.
        model::OptimizersConfigDiff optimizers = {};
        std::size_t open_concurrency = 4;  // shards per collection
    };
    explicit Reconciler(Options options);

    /// Publishes the collections of `metadata` and cleans up their directories, but opens nothing.
    /// `joining` is true if a cluster has admitted this peer and none of its metadata has arrived.
    Status load(MetaSnapshotPtr metadata, bool joining);
    /// Opens, on the strand, as many collections as may stay open. ready() then becomes true.
    void start();
    /// True once each collection of load() has opened, failed to open, or been left to open on
    /// first use.
    [[nodiscard]] bool ready() const;

    void on_applied(MetaSnapshotPtr metadata, std::vector<meta::Delta> deltas) override;
    void on_replaced(MetaSnapshotPtr metadata) override;

    /// Replies once the local shards of collection `uid` reflect entry `index` or a later one, or
    /// the collection and its files are gone. The reply carries the error if the shards failed to
    /// open. A collection that is not known yet is waited for.
    /// The deadline bounds only how long the waiter is kept: it gets kTimeout the next time that
    /// waiters are checked. Replies kUnavailable if there are too many waiters.
    void when_reconciled(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                         Reply<bool> reply);

    /// The time spent opening the shards of collection `uid` ahead of their first use.
    [[nodiscard]] Duration open_time(std::uint64_t uid) const;
    /// The index of the metadata whose names and aliases are in the registry.
    [[nodiscard]] std::uint64_t applied() const { return applied_.load(); }
    /// The index at which the shard keys or the hash ring of any collection last changed.
    [[nodiscard]] std::uint64_t sharding_changed_at() const { return sharding_changed_at_.load(); }
    /// True if the collection, given by name or alias, has received its newest sharding,
    /// configuration and payload schema. An empty name checks all collections.
    [[nodiscard]] bool routes_current(std::string_view name) const;

    /// Cancels long work on the strand and fails all waiters.
    void begin_shutdown();
    /// Closes all collections.
    /// REQUIRES: the strand has stopped.
    void stop();

  private:
    /// The local state of a collection. `mutex_` guards `record`, `reconciled` and `failure`; the
    /// other fields belong to the strand.
    struct LocalCollection {
        std::string name;
        CollectionRegistry::CollectionPtr target;
        meta::CollectionPtr record;
        std::uint64_t reconciled = 0;
        std::optional<Error> failure;
        std::atomic<Duration> open_time{};
        meta::CollectionPtr applied_record;  // the record that the shards reflect
        bool existed_at_startup = false;     // opened only when there is no other work
        bool opened = false;
        bool closed = false;   // kept closed by recovery mode
        bool retired = false;  // deleted and closed; its files are being removed
    };
    using LocalCollectionPtr = std::shared_ptr<LocalCollection>;
    struct Waiter {
        std::uint64_t uid = 0;
        std::uint64_t index = 0;
        Deadline expires_at;
        Reply<bool> reply;
    };

    void adopt(MetaSnapshotPtr metadata);
    /// REQUIRES: `mutex_` is held.
    void set_outdated(std::uint64_t uid, bool outdated);
    [[nodiscard]] LocalCollectionPtr make_local_collection(const std::string& name,
                                                           const meta::CollectionPtr& record,
                                                           const meta::State& state,
                                                           bool existed_at_startup) const;
    [[nodiscard]] bool must_have_shards(const meta::CollectionRecord& record,
                                        const meta::State& state) const;
    [[nodiscard]] bool stays_closed(const meta::CollectionRecord& record,
                                    bool existed_at_startup) const;
    /// If `member` is set, this peer is a member and keeps the files of lost shards. If `closed` is
    /// set, no local shard is opened.
    [[nodiscard]] collection::ShardLayout layout_of(const std::string& name,
                                                    const meta::CollectionRecord& record,
                                                    bool member, bool closed) const;
    [[nodiscard]] model::CollectionConfig config_of(const meta::CollectionRecord& record) const;
    void schedule();
    void run();
    /// Makes one pass over all collections. Returns true if newer metadata has arrived.
    bool reconcile_all();
    /// Closes a deleted collection. Its files are removed on another thread unless `synchronous` is
    /// set.
    void retire(std::uint64_t uid, LocalCollection& local, bool synchronous);
    void remove_files(std::uint64_t uid, const std::string& name,
                      const meta::CollectionRecord& record);
    /// Returns false if newer metadata interrupted the work.
    bool reconcile(LocalCollection& local, std::uint64_t index);
    void update_shards(LocalCollection& local, const meta::CollectionPtr& record, bool member);
    Status open(LocalCollection& local, std::uint64_t index);
    /// True if a collection that existed at startup is opened before its first use.
    [[nodiscard]] bool opens_eagerly(const LocalCollection& local) const;
    [[nodiscard]] bool is_newer(std::uint64_t index) const;
    [[nodiscard]] bool stopping() const;
    void notify_waiters();

    const Options options_;
    const CollectionDirectories directories_;
    mutable std::mutex mutex_;
    MetaSnapshotPtr metadata_;
    std::map<std::uint64_t, LocalCollectionPtr> local_collections_;  // by uid
    std::vector<Waiter> waiting_;
    std::set<std::uint64_t> outdated_;  // uids for which routes_current() is false
    // Requests read the next three without the lock.
    std::atomic<bool> any_outdated_ = false;
    std::atomic<std::uint64_t> applied_ = 0;
    std::atomic<std::uint64_t> sharding_changed_at_ = 0;
    bool started_ = false;
    bool posted_ = false;
    bool replaced_ = false;  // since the last pass
    bool ready_ = false;
    bool stopping_ = false;
    /// Removing the files of a large collection must not hold up the changes of the others.
    TaskQueue removals_{{.name = "collection removals"}};
};

}  // namespace qdrantd::cluster
