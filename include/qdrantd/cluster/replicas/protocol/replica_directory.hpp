// SPDX-License-Identifier: Apache-2.0
// The shards with copies that this peer knows of: the newest applied set of each, for routers, and
// the port by which a copy here speaks. How to use: let it observe the metadata in front of the
// reconciler; give options_of() to collections; hand it messages of other peers; ask reports().
// Thread safety: all methods; none blocks. Ownership: ports live as long as what options_of() gave,
// and longer than the shards; borrows Parts. Invariants: a set is told to the copy here before the
// metadata that holds it counts as applied for the serving lease. Errors: messages that do not read
// are dropped and counted.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::cluster {

class ReplicaDirectory final : public consensus::MetaObserver {
  public:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;
    using SetPtr = std::shared_ptr<const replication::ReplicaSet>;
    struct Dependencies {
        PeerId self;
        replication::ProcessStart start;
        std::string boot_id;
        PeerCalls* calls = nullptr;
        const CollectionRegistry* registry = nullptr;
        /// Told everything after this.
        consensus::MetaObserver* next = nullptr;
        bool is_listener = false;  // the copies here are to take updates and to serve nothing
    };
    explicit ReplicaDirectory(Dependencies parts);
    ~ReplicaDirectory() override;

    /// Where proposals of copies go, and what the newest metadata is. Before anything is opened.
    void connect(std::function<void(ShardChange)> propose, std::function<MetaSnapshotPtr()> published);
    /// Who hears that a copy needs a whole state from the one here.
    void on_resync_needed(std::function<void(const GlobalShardId&, const replication::ResyncRequest&)> needed) {
        resync_needed_ = std::move(needed);
    }
    /// Who hears that a copy of some shard begins to catch up, or came into its set. Must not
    /// block.
    void on_catch_up_change(std::function<void()> moved) { catch_up_changed_ = std::move(moved); }
    /// Whether a whole state is on its way to the copy here.
    void set_is_resyncing(std::function<bool(const GlobalShardId&)> filling) {
        is_resyncing_ = std::move(filling);
    }
    /// Decides shard::ReplicationPort::may_forget_times() by the uid of the collection.
    void set_may_forget_times(std::function<bool(std::uint64_t)> allowed) {
        may_forget_times_ = std::move(allowed);
    }
    /// The metadata as it is at the start.
    void load(const MetaSnapshotPtr& now) {
        set_feature_version(now->state.feature_version());
        adopt(now);
    }

    void on_applied(MetaSnapshotPtr now, std::vector<meta::Delta> deltas) override;
    void on_replaced(MetaSnapshotPtr now) override;

    /// For CollectionOptions::replication.
    std::function<std::optional<shard::ReplicationOptions>(ShardId)> options_of(
        const meta::CollectionRecord& record);
    /// By whom a shard is served; never null. For routers. It is the newest applied set, but where
    /// a copy took over without a majority.
    std::function<SetPtr()> set_of(const GlobalShardId& shard);
    /// A copy takes writes alone in `epoch`: requests go to its peer from now on, until the set
    /// that is applied here, of `version`, changes.
    void route_to_degraded_primary(const GlobalShardId& shard, replication::SetVersion version, PeerId peer,
                  Epoch epoch);
    /// A leader is there again: what other peers took over is theirs to tell.
    void clear_remote_degraded_routes();
    /// The name of its collection; empty where the shard is not known.
    [[nodiscard]] std::string collection_of(const GlobalShardId& shard) const;
    /// As its collection has it; 1 where the shard is not known.
    [[nodiscard]] std::uint32_t replication_factor(const GlobalShardId& shard) const;

    /// The shards that have a copy here, and their newest applied sets.
    [[nodiscard]] std::vector<std::pair<GlobalShardId, SetPtr>> local_shards() const;
    /// The same now; null for a shard that is not known.
    [[nodiscard]] SetPtr find_set(const GlobalShardId& shard) const;

    /// A message of another peer's copy.
    void take(PeerId from, std::string_view bytes);
    void set_quorum_available(bool seen);
    /// Of the copies here that are open.
    [[nodiscard]] std::vector<ShardReport> reports() const;
    /// The consensus index up to which the copies here know their sets.
    [[nodiscard]] std::uint64_t applied() const;
    [[nodiscard]] LeaseClient& lease() { return lease_; }
    [[nodiscard]] ClusterClock& time() { return time_; }
    [[nodiscard]] bool is_listener() const { return deps_.is_listener; }
    /// Of the metadata; from some level on every peer reads times.
    void set_feature_version(std::uint32_t feature_version);
    [[nodiscard]] bool has_timestamps() const { return has_timestamps_.load(std::memory_order_relaxed); }
    /// Begins to hand over every shard that this peer reigns over and another member could take;
    /// how many there are.
    std::size_t transfer_leadership();
    /// Begins to hand over the shards of these changes, each to the peer that it names.
    void transfer_leadership(const std::vector<ShardChange>& wanted);
    [[nodiscard]] std::shared_ptr<collection::ShardReplica> local_replica(const GlobalShardId& shard) const;

  private:
    class Port;
    struct CollectionReplicas;
    struct CollectionEntry {
        std::string name;
        meta::CollectionPtr record;
        std::shared_ptr<CollectionReplicas> replicas;
    };

    void adopt(const MetaSnapshotPtr& now);
    void respond_for_closed_replica(const ShardMessage& asked) const;
    void handle_release_request(const ShardMessage& asked) const;
    [[nodiscard]] std::shared_ptr<CollectionReplicas> replicas_of(std::uint64_t uid, std::uint64_t incarnation);

    const Dependencies deps_;
    LeaseClient lease_;
    ClusterClock time_;
    std::atomic<bool> has_timestamps_ = false;
    std::function<void(ShardChange)> propose_;
    std::function<MetaSnapshotPtr()> published_;
    std::function<void(const GlobalShardId&, const replication::ResyncRequest&)> resync_needed_;
    std::function<void()> catch_up_changed_ = [] {};
    std::function<bool(const GlobalShardId&)> is_resyncing_ = [](const GlobalShardId&) { return false; };
    std::function<bool(std::uint64_t)> may_forget_times_ = [](std::uint64_t) { return true; };
    mutable std::mutex mutex_;
    std::map<std::uint64_t, CollectionEntry> collections_;  // by uid
    MetaSnapshotPtr adopted_;
};

}  // namespace qdrantd::cluster
