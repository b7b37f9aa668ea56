// SPDX-License-Identifier: Apache-2.0
// Tracks where writes that were acknowledged without quorum wait for their merge: on this peer
// through the marker files of its shards, and on other peers by polling them. Operations that would
// strand such writes check here first. See docs/operations/consistency.md and
// docs/formats/replica-wire.md.
// How to use: register_handlers() during start-up, tick() several times a second on one thread,
// then stop().
// Thread safety: all methods; only scan() and remove() block.
// Ownership: borrows the dependencies until stop().
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

/// A shard directory on this peer that has a marker file.
struct UnmergedShard {
    GlobalShardId shard;
    std::string directory;
    bool quarantined = false;
    /// A forced promotion or a snapshot recovery replaced the writes, so they will not be merged.
    bool superseded = false;
    std::string failure;  // why the files cannot be merged; empty if no failure is known
};

class UnmergedTracker : public std::enable_shared_from_this<UnmergedTracker> {
  public:
    struct Dependencies {
        PeerId self;
        std::string storage_path;
        PeerCalls* calls = nullptr;
        const CollectionRegistry* registry = nullptr;
        const consensus::MetaLog* log = nullptr;
        bool writes_without_quorum = true;  // `cluster.replication.without_majority: stand_in`
    };
    static std::shared_ptr<UnmergedTracker> make(Dependencies dependencies) {
        return std::shared_ptr<UnmergedTracker>(new UnmergedTracker(std::move(dependencies)));
    }

    void register_handlers(CallTable& table);
    void tick();
    void stop() { strand_.stop(); }

    /// Blocks on disk I/O.
    [[nodiscard]] Result<std::vector<UnmergedShard>> scan() const;
    /// The quarantined replicas as of the last periodic scan.
    [[nodiscard]] std::vector<UnmergedShard> quarantined() const;
    /// The directory of the shard while it is placed on this peer.
    [[nodiscard]] std::string directory_of(const GlobalShardId& shard) const;
    /// Deletes a quarantined replica, if it still exists. Blocks on disk I/O.
    Status remove(const std::string& directory);
    /// Sets or clears UnmergedShard::failure. Returns whether the value changed.
    bool set_failure(const std::string& directory, const std::string& failure);

    /// Succeeds if no peer holds unmerged writes of the collection, and every peer that could
    /// accept some routes by `record`. Otherwise kUnavailable names the peer to wait for.
    void check_merged(const meta::CollectionPtr& record, Deadline deadline, Reply<bool> reply);
    /// kBadRequest if removing `peer` from the cluster could discard acknowledged writes; with
    /// `force` that is logged instead. A peer that still has replicas passes, because consensus
    /// rejects its removal without `force` anyway.
    [[nodiscard]] Status check_removal(PeerId peer, bool force) const;
    /// See shard::ReplicationPort::may_forget_times().
    [[nodiscard]] bool may_forget_times(std::uint64_t uid) const;
    /// Warnings for a collection whose resharding or point migration waits for a peer.
    [[nodiscard]] std::vector<std::string> warnings_of(std::uint64_t uid) const;

  private:
    struct PeerReport : replica_calls::UnmergedReport {
        bool supported = true;  // false if the peer is too old for this call
        TimePoint requested{};
    };

    explicit UnmergedTracker(Dependencies dependencies);

    /// Unless `record` is null, the peer responds only once it routes by that record.
    void request(PeerId peer, const meta::CollectionRecord* record, Deadline deadline,
                 Reply<PeerReport> reply);
    void respond(const replica_calls::UnmergedQuery& query,
                 Reply<replica_calls::UnmergedReport> reply);
    [[nodiscard]] bool is_unreachable(PeerId peer) const;
    void poll(const meta::State& state);
    void refresh_quarantined();
    /// The next two methods require the mutex. recent_report() returns null for an outdated report.
    [[nodiscard]] const PeerReport* recent_report(PeerId peer) const;
    [[nodiscard]] bool is_suspect(const meta::State& state, const meta::CollectionRecord& record,
                                  PeerId peer) const;

    const Dependencies deps_;
    TimePoint polled_{};        // used only by tick()
    mutable std::mutex mutex_;  // guards the rest, except the strand
    std::map<PeerId, PeerReport> reports_;
    std::vector<UnmergedShard> quarantined_;
    std::map<std::string, std::string> failures_;  // by directory
    std::set<std::uint64_t> times_needed_;         // uids of collections
    TimePoint times_checked_at_{};
    TaskQueue strand_;
};

}  // namespace qdrantd::cluster
