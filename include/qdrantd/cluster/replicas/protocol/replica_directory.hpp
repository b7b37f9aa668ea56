// SPDX-License-Identifier: Apache-2.0
// Tracks the replicated shards that this peer knows: the latest applied replica set of each, for
// routers, and the port through which a local replica communicates.
// How to use: register it as a metadata observer ahead of the reconciler, pass options_of() to the
// collections, deliver messages from other peers with receive(), and poll reports().
// Thread safety: all methods; none blocks.
// Ownership: a port lives as long as the result of options_of(), and so outlives its shard. Borrows
// the Dependencies.
// Invariants: a local replica receives its new replica set before that metadata counts as applied
// for the serving lease.
// Errors: malformed messages are dropped and counted.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>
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
        /// The observer that is notified after this one.
        consensus::MetaObserver* next = nullptr;
        bool is_listener = false;  // local replicas take updates but serve no reads
    };
    explicit ReplicaDirectory(Dependencies dependencies);
    ~ReplicaDirectory() override;

    /// Sets the sink for the replicas' proposals and the source of the latest metadata. Call it
    /// before any shard is opened.
    void connect(std::function<void(ShardChange)> propose,
                 std::function<MetaSnapshotPtr()> published);
    /// Sets the callback for a replica that needs a snapshot transfer from the local primary.
    void on_resync_needed(
        std::function<void(const GlobalShardId&, const replication::ResyncRequest&)> callback) {
        resync_needed_ = std::move(callback);
    }
    /// Sets the callback for a replica of any shard that starts to catch up or joins its in-sync
    /// set. The callback must not block.
    void on_catch_up_change(std::function<void()> callback) {
        catch_up_changed_ = std::move(callback);
    }
    /// Sets the predicate for whether a snapshot transfer to the local replica is running.
    void set_is_resyncing(std::function<bool(const GlobalShardId&)> is_resyncing) {
        is_resyncing_ = std::move(is_resyncing);
    }
    /// Decides shard::ReplicationPort::may_forget_times() by the uid of the collection.
    void set_may_forget_times(std::function<bool(std::uint64_t)> allowed) {
        may_forget_times_ = std::move(allowed);
    }
    /// Loads the metadata at start-up.
    void load(const MetaSnapshotPtr& snapshot) {
        set_feature_version(snapshot->state.feature_version());
        adopt(snapshot);
    }

    void on_applied(MetaSnapshotPtr snapshot, std::vector<meta::Delta> deltas) override;
    void on_replaced(MetaSnapshotPtr snapshot) override;

    /// For CollectionOptions::replication.
    std::function<std::optional<shard::ReplicationOptions>(ShardId)> options_of(
        const meta::CollectionRecord& record);
    /// Returns a getter for the replica set that routers use, which never yields null. That is the
    /// latest applied set, unless the shard has a degraded primary.
    std::function<SetPtr()> set_of(const GlobalShardId& shard);
    /// Routes requests to the degraded primary on `peer`, in `epoch`, until the locally applied
    /// replica set changes from `version`.
    void route_to_degraded_primary(const GlobalShardId& shard, replication::SetVersion version,
                                   PeerId peer, Epoch epoch);
    /// Forgets the degraded primaries on other peers, once a leader is known again.
    void clear_remote_degraded_routes();
    /// The name of the shard's collection; empty if it is unknown.
    [[nodiscard]] std::string collection_of(const GlobalShardId& shard) const;
    /// The replication factor of the shard's collection; 1 if it is unknown.
    [[nodiscard]] std::uint32_t replication_factor(const GlobalShardId& shard) const;

    /// The shards that have a local replica, with their latest applied replica sets.
    [[nodiscard]] std::vector<std::pair<GlobalShardId, SetPtr>> local_shards() const;
    /// The latest applied replica set; null for an unknown shard.
    [[nodiscard]] SetPtr find_set(const GlobalShardId& shard) const;

    /// Delivers a message from a replica on another peer.
    void receive(PeerId from, std::string_view bytes);
    void set_quorum_available(bool available);
    /// The reports of the open local replicas.
    [[nodiscard]] std::vector<ShardReport> reports() const;
    /// The Raft index up to which the local replicas know their replica sets.
    [[nodiscard]] std::uint64_t applied() const;
    [[nodiscard]] LeaseClient& lease() { return lease_; }
    [[nodiscard]] ClusterClock& time() { return time_; }
    [[nodiscard]] bool is_listener() const { return deps_.is_listener; }
    /// Sets the cluster feature version, which determines whether all peers understand timestamps.
    void set_feature_version(std::uint32_t feature_version);
    [[nodiscard]] bool has_timestamps() const {
        return has_timestamps_.load(std::memory_order_relaxed);
    }
    /// Starts a leadership transfer for every local primary that another in-sync replica could
    /// replace, and returns their number.
    std::size_t transfer_leadership();
    /// Starts a leadership transfer for the shard of each change, to the peer that it names.
    void transfer_leadership(const std::vector<ShardChange>& changes);
    [[nodiscard]] std::shared_ptr<collection::ShardReplica> local_replica(
        const GlobalShardId& shard) const;
    /// Returns nullopt unless a local replica is open.
    [[nodiscard]] std::optional<replication::ReplicaReport> local_report(
        const GlobalShardId& shard) const;
    /// The error for a request to a local replica that does not exist.
    [[nodiscard]] Error not_open_error(ErrorCode code, const GlobalShardId& shard) const;

  private:
    class Port;
    struct CollectionReplicas;
    struct CollectionEntry {
        std::string name;
        meta::CollectionPtr record;
        std::shared_ptr<CollectionReplicas> replicas;
    };

    void adopt(const MetaSnapshotPtr& snapshot);
    void send(const GlobalShardId& shard, replication::Message message,
              bool has_timestamps = false) const;
    void respond_for_closed_replica(const ShardMessage& request) const;
    void handle_release_request(const ShardMessage& request) const;
    [[nodiscard]] std::shared_ptr<CollectionReplicas> replicas_of(std::uint64_t uid);

    const Dependencies deps_;
    LeaseClient lease_;
    ClusterClock time_;
    std::atomic<bool> has_timestamps_ = false;
    std::function<void(ShardChange)> propose_;
    std::function<MetaSnapshotPtr()> published_;
    std::function<void(const GlobalShardId&, const replication::ResyncRequest&)> resync_needed_;
    std::function<void()> catch_up_changed_ = [] {};
    std::function<bool(const GlobalShardId&)> is_resyncing_ = [](const GlobalShardId&) {
        return false;
    };
    std::function<bool(std::uint64_t)> may_forget_times_ = [](std::uint64_t) { return true; };
    mutable std::mutex mutex_;
    std::map<std::uint64_t, CollectionEntry> collections_;  // by uid
    MetaSnapshotPtr adopted_;
};

}  // namespace qdrantd::cluster
