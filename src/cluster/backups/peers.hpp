// SPDX-License-Identifier: Apache-2.0
// The parts of all peers in a backup, as the peer that leads it asks them. How to use: ask()
// several at once; wait_for_work() after a step that begins what takes long. Thread safety: all
// methods; they block. Ownership: borrows what the constructor names. Errors: those of each peer.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/peer_part.hpp"

namespace qdrantd::cluster {

class BackupPeers {
  public:
    using Answers = std::map<PeerId, Result<BackupAnswer>>;

    /// `calls`: null in a process that stands alone.
    BackupPeers(PeerId self, PeerCalls* calls, PeerPart& own, const consensus::MetaLog& log)
        : self_(self), calls_(calls), own_(own), log_(log) {}

    [[nodiscard]] bool alone() const { return calls_ == nullptr; }
    /// Those that are not known to be away.
    [[nodiscard]] std::vector<PeerId> members() const;
    /// Whether `reachable`, a result of members(), is a majority of the cluster.
    [[nodiscard]] bool is_quorum(const std::vector<PeerId>& reachable) const {
        return alone() || 2 * reachable.size() > log_.published()->state.peers().size();
    }
    /// Its process is gone.
    [[nodiscard]] bool is_gone(PeerId peer) const {
        return peer != self_ && calls_ != nullptr && calls_->refuses(peer);
    }

    [[nodiscard]] Answers ask(const std::map<PeerId, BackupCall>& calls, Duration time) const;
    [[nodiscard]] Answers ask_all(const std::vector<PeerId>& peers, const BackupCall& call,
                                  Duration time) const;
    /// They forget the run. One that does not hear it does so in time.
    void end(const std::vector<PeerId>& peers, std::uint64_t run) const;
    /// Until the work of each has ended. `look` is told the sums so far, often, and may end it.
    [[nodiscard]] Result<std::map<PeerId, BackupAnswer>> wait_for_work(
        const std::vector<PeerId>& peers, std::uint64_t run,
        const std::function<Status(const BackupAnswer& sums)>& look) const;

  private:
    const PeerId self_;
    PeerCalls* const calls_;
    PeerPart& own_;
    const consensus::MetaLog& log_;
};

/// The first error, with the peer in front.
Status all_agree(const BackupPeers::Answers& answers);

}  // namespace qdrantd::cluster
