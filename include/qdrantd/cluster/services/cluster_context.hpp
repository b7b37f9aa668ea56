// SPDX-License-Identifier: Apache-2.0
// A peer's access to the rest of its cluster, which most components need.
// Thread safety: all methods; none blocks.
// Ownership: a value that borrows its members.
#pragma once

#include <map>
#include <vector>

#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class PeerCalls;

/// The status that each peer reported, or the reason why it did not.
using PeerReports = std::map<PeerId, Result<consensus::PeerReport>>;

struct ClusterContext {
    PeerId self;
    consensus::MetaLog* log = nullptr;
    // The rest is null in standalone mode.
    consensus::Consensus* consensus = nullptr;  // the same object as `log`
    consensus::Transport* transport = nullptr;
    PeerCalls* calls = nullptr;

    [[nodiscard]] bool is_standalone() const { return transport == nullptr; }
    /// The members except this peer, if calls can reach them.
    [[nodiscard]] std::vector<PeerId> other_members() const;
    /// True if every member understands the features of `version`.
    [[nodiscard]] bool supports(std::uint32_t version) const {
        return is_standalone() || version <= log->published()->state.feature_version();
    }

    // The next three methods require cluster mode.
    [[nodiscard]] bool is_leader() const { return consensus->status().role == raft::Role::kLeader; }
    /// True if the local metadata lists this peer as removed, or if members reject it because it
    /// was removed while offline.
    [[nodiscard]] bool is_removed() const {
        return log->published()->state.removed_peers().contains(self) ||
               transport->rejected_as_removed();
    }
    /// Requests the status of every member of `state` except this peer. Never fails.
    void request_reports(const meta::State& state, const Deadline& deadline,
                         Reply<PeerReports> reply) const;
};

}  // namespace qdrantd::cluster
