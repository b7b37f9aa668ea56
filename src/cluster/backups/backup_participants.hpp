// SPDX-License-Identifier: Apache-2.0
// The parts of all peers in a backup, as the peer that leads it asks them. How to use: call_each()
// several at once; wait_for_work() after a step that begins what takes long. Thread safety: all
// methods; they block. Ownership: borrows what the constructor names. Errors: those of each peer.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/backup_participant.hpp"

namespace qdrantd::cluster {

class BackupParticipants {
  public:
    using Responses = std::map<PeerId, Result<BackupResponse>>;

    /// `calls`: null in a process that stands alone.
    BackupParticipants(PeerId self, PeerCalls* calls, BackupParticipant& own, const consensus::MetaLog& log)
        : self_(self), calls_(calls), local_(own), log_(log) {}

    [[nodiscard]] bool is_standalone() const { return calls_ == nullptr; }
    /// Those that are not known to be away.
    [[nodiscard]] std::vector<PeerId> members() const;
    /// Whether `reachable`, a result of members(), is a majority of the cluster.
    [[nodiscard]] bool is_quorum(const std::vector<PeerId>& reachable) const {
        return is_standalone() || 2 * reachable.size() > log_.published()->state.peers().size();
    }
    /// Its process is gone.
    [[nodiscard]] bool is_gone(PeerId peer) const {
        return peer != self_ && calls_ != nullptr && calls_->connection_refused(peer);
    }

    [[nodiscard]] Responses call_each(const std::map<PeerId, BackupRequest>& calls, Duration time) const;
    [[nodiscard]] Responses broadcast(const std::vector<PeerId>& peers, const BackupRequest& call,
                                  Duration time) const;
    /// They forget the run. One that does not hear it does so in time.
    void end(const std::vector<PeerId>& peers, std::uint64_t run) const;
    /// Until the work of each has ended. `on_progress` is told the sums so far, often, and may end it.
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
Status first_peer_error(const BackupParticipants::Responses& answers);

}  // namespace qdrantd::cluster
