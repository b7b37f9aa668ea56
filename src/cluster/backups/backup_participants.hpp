// SPDX-License-Identifier: Apache-2.0
// The coordinator's client for the participants of a backup.
// How to use: call_each() calls several peers in parallel. After a step that starts long-running
// work, call wait_for_work().
// Thread safety: all methods; they block.
// Ownership: borrows the constructor's arguments.
// Errors: those of each peer.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_participant.hpp"
#include "cluster/backups/backup_wire.hpp"

namespace qdrantd::cluster {

class BackupParticipants {
  public:
    using Responses = std::map<PeerId, Result<BackupResponse>>;

    /// `calls` is null on a single node.
    BackupParticipants(PeerId self, PeerCalls* calls, BackupParticipant& local,
                       const consensus::MetaLog& log)
        : self_(self), calls_(calls), local_(local), log_(log) {}

    [[nodiscard]] bool is_standalone() const { return calls_ == nullptr; }
    /// The members that are not known to be down, including this peer.
    [[nodiscard]] std::vector<PeerId> members() const;
    /// Whether `reachable`, a result of members(), is a majority of the cluster.
    [[nodiscard]] bool is_quorum(const std::vector<PeerId>& reachable) const {
        return is_standalone() || 2 * reachable.size() > log_.published()->state.peers().size();
    }
    /// Whether the peer's port refuses connections.
    [[nodiscard]] bool is_down(PeerId peer) const {
        return peer != self_ && calls_ != nullptr && calls_->connection_refused(peer);
    }

    [[nodiscard]] Responses call_each(const std::map<PeerId, BackupRequest>& calls,
                                      Duration timeout) const;
    [[nodiscard]] Responses broadcast(const std::vector<PeerId>& peers,
                                      const BackupRequest& request, Duration timeout) const;
    /// Ends the run on the peers. A peer that misses this call expires the session later.
    void end(const std::vector<PeerId>& peers, std::uint64_t run) const;
    /// Polls until all peers have finished. `on_progress` receives the totals, and its error ends
    /// the wait.
    [[nodiscard]] Result<std::map<PeerId, BackupResponse>> wait_for_work(
        const std::vector<PeerId>& peers, std::uint64_t run,
        const std::function<Status(const BackupResponse& sums)>& on_progress) const;

  private:
    const PeerId self_;
    PeerCalls* const calls_;
    BackupParticipant& local_;
    const consensus::MetaLog& log_;
};

/// The first error, with the peer in front.
Status first_peer_error(const BackupParticipants::Responses& responses);

}  // namespace qdrantd::cluster
