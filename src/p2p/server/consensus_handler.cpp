// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/consensus_handler.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::p2p {

namespace {

/// How long a member has to respond before another process may claim its id or change its address.
constexpr auto kLivenessProbeTimeout = std::chrono::seconds(2);
/// Long enough for the cluster to elect a leader before it commits the new address.
constexpr auto kAddressUpdateTimeout = std::chrono::seconds(60);

class ConsensusHandler final : public PeerHandler {
  public:
    ConsensusHandler(consensus::Consensus& consensus, Channels& channels, std::string version)
        : consensus_(consensus), channels_(channels), version_(std::move(version)) {}

    [[nodiscard]] MembershipStatus membership_status(PeerId peer) const override {
        const auto metadata = consensus_.published();
        if (metadata->state.removed_peers().contains(peer)) return MembershipStatus::kRemoved;
        return metadata->state.peers().contains(peer) ? MembershipStatus::kMember
                                                      : MembershipStatus::kUnknown;
    }
    void on_unknown_peer(PeerId peer, std::string uri) override { channels_.introduce(peer, uri); }
    void on_peer_heard(PeerId peer) override { channels_.reconnect_now(peer); }
    bool receive(raft::Message message) override { return consensus_.receive(std::move(message)); }
    void admit(consensus::JoinRequest request, Deadline deadline,
               Reply<consensus::JoinResult> reply) override {
        const auto peer = request.peer;
        const auto in_use = [peer] {
            return Error{ErrorCode::kPreconditionFailed,
                         fmt::format("peer {} is already running: two peers cannot have one id; "
                                     "was its storage copied?",
                                     peer.value)};
        };
        if (peer == consensus_.status().identity.peer) return reply(in_use());
        if (request.feature_version < consensus_.published()->state.feature_version()) {
            return reply(Error{ErrorCode::kPreconditionFailed,
                               "this cluster is of a newer version than the joining peer, which "
                               "could not read its metadata: start the peer with that version"});
        }
        if (membership_status(peer) != MembershipStatus::kMember)
            return consensus_.admit(std::move(request), deadline, std::move(reply));
        // A member that lost its disk and is rejoining has no server running yet.
        const auto until =
            Deadline::at(std::min(deadline.when(), Deadline::after(kLivenessProbeTimeout).when()));
        channels_.request_report(
            peer, until,
            [this, in_use, request = std::move(request), deadline,
             reply = std::move(reply)](const Result<consensus::PeerReport>& report) mutable {
                if (report.ok()) return reply(in_use());
                consensus_.admit(std::move(request), deadline, std::move(reply));
            });
    }
    void announce(PeerId peer, std::string uri, Deadline deadline, Reply<bool> reply) override {
        // Dial the new address right away, because the member may be needed for the quorum that
        // commits the change.
        channels_.redirect(peer, uri);
        consensus_.admit({peer, std::move(uri), true}, deadline,
                         [reply = std::move(reply)](Result<consensus::JoinResult> result) mutable {
                             if (!result.ok()) {
                                 reply(std::move(result).error());
                             } else {
                                 reply(true);
                             }
                         });
    }
    /// A leader that has moved cannot replicate its new address to a follower that responds to the
    /// old one. The address is updated only if the old one is unresponsive, because a peer may call
    /// from any of its network interfaces, and the caller may run on a copy of a member's storage.
    void on_member_connected(PeerId peer, std::string uri) override {
        const auto metadata = consensus_.published();
        const auto known = metadata->state.peers().find(peer);
        if (known == metadata->state.peers().end() || known->second == uri) return;
        channels_.request_report(
            peer, Deadline::after(kLivenessProbeTimeout),
            [this, peer, uri = std::move(uri)](const Result<consensus::PeerReport>& report) {
                if (report.ok()) return;
                log_info("p2p", "peer_moved", "peer={} uri={}", peer.value, uri);
                announce(peer, uri, Deadline::after(kAddressUpdateTimeout),
                         [peer](const Result<bool>& updated) {
                             if (updated.ok()) return;
                             log_warn("p2p", "peer_address_not_updated", "peer={} error={:?}",
                                      peer.value, describe(updated.error()));
                         });
            });
    }
    void report(Deadline /*deadline*/, Reply<consensus::PeerReport> reply) override {
        reply(consensus::make_report(consensus_.hashed_status(), version_));
    }
    void wait_applied(std::uint64_t index, Deadline deadline, Reply<std::uint64_t> reply) override {
        consensus_.wait_applied(index, deadline, std::move(reply));
    }

  private:
    consensus::Consensus& consensus_;
    Channels& channels_;
    const std::string version_;
};

}  // namespace

std::unique_ptr<PeerHandler> make_consensus_handler(consensus::Consensus& consensus,
                                                    Channels& channels, std::string version) {
    return std::make_unique<ConsensusHandler>(consensus, channels, std::move(version));
}

}  // namespace qdrantd::p2p
