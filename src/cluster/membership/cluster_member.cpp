// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/cluster_member.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::string_view kRemoved = "this peer was removed from the cluster";
constexpr std::string_view kRemedy =
    "start it with --reinit and --bootstrap to join again, or with an empty storage directory";

std::string with_slash(std::string uri) {
    if (!uri.empty() && uri.back() != '/') uri.push_back('/');
    return uri;
}

}  // namespace

ClusterMember::ClusterMember(const Dependencies& deps)
    : self_(deps.self),
      version_(deps.version),
      consensus_(*deps.consensus),
      transport_(*deps.transport),
      readiness_(std::make_shared<Readiness>(Readiness::Dependencies{
          deps.self, deps.consensus, deps.transport, deps.opened, deps.joining, deps.replicas})),
      others_(std::make_shared<PeerCatchUp>(deps.transport, deps.self)),
      placement_(deps.placement),
      quotas_(deps.quotas),
      unmerged_(deps.unmerged) {}

consensus::ConsensusStatus ClusterMember::status() const {
    auto status = consensus_.hashed_status();
    using ThreadState = consensus::ConsensusStatus::ThreadState;
    if (status.lane != ThreadState::kWorking || !readiness_->removed()) return status;
    status.lane = ThreadState::kStoppedWithError;
    status.lane_error = fmt::format("{}, as its members say; {}", kRemoved, kRemedy);
    status.leader = {};
    status.role.reset();
    status.is_voter = false;
    return status;
}

ClusterInfo ClusterMember::info() const {
    ClusterInfo info;
    info.enabled = true;
    info.consensus = status();
    const auto metadata = consensus_.published();
    // A removed peer no longer lists the other members.
    if (!readiness_->removed()) {
        for (const auto& [peer, uri] : metadata->state.peers())
            info.peers.emplace(peer, with_slash(uri));
    }
    // A joining peer has no members in its metadata yet.
    info.peers.emplace(self_, with_slash(info.consensus.identity.uri));
    info.send_failures = transport_.send_failures();
    return info;
}

void ClusterMember::peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) {
    const auto metadata = consensus_.published();
    std::vector<PeerId> peers;
    for (const auto& [peer, uri] : metadata->state.peers())
        peers.push_back(peer);
    auto gather = Gather<PeerHealth>::make(
        peers.size(),
        [peers, reply = std::move(reply)](Result<std::vector<PeerHealth>> health) mutable {
            std::map<PeerId, PeerHealth> by_peer;
            for (std::size_t i = 0; i < peers.size(); ++i)
                by_peer.emplace(peers[i], std::move((*health)[i]));
            reply(std::move(by_peer));
        });
    for (std::size_t i = 0; i < peers.size(); ++i) {
        auto peer_health = PeerHealth{with_slash(metadata->state.peers().at(peers[i]))};
        if (peers[i] == self_) {
            peer_health.responsive = true;
            peer_health.report = consensus::make_report(status(), version_);
            gather->part(i)(std::move(peer_health));
            continue;
        }
        transport_.request_report(peers[i], deadline,
                                  [peer_health = std::move(peer_health), part = gather->part(i)](
                                      Result<consensus::PeerReport> report) mutable {
                                      peer_health.responsive = report.ok();
                                      if (report.ok()) peer_health.report = std::move(*report);
                                      part(std::move(peer_health));
                                  });
    }
}

void ClusterMember::remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) {
    if (unmerged_ != nullptr) {
        if (auto safe = unmerged_->check_removal(peer, force); !safe.ok())
            return reply(std::move(safe).error());
    }
    consensus_.remove_peer(
        peer, force, deadline,
        [this, others = others_, deadline, reply = std::move(reply)](Result<bool> removed) mutable {
            if (!removed.ok()) {
                reply(std::move(removed));
                return;
            }
            // Removing an unknown peer is not an error.
            others->wait(*consensus_.published(), deadline,
                         [reply = std::move(reply)]() mutable { reply(true); });
        });
}

void ClusterMember::recover(Reply<bool> reply) {
    consensus_.request_snapshot();
    reply(true);
}

void ClusterMember::list_keys(Reply<std::vector<std::string>> reply) {
    std::vector<std::string> keys;
    const auto metadata = consensus_.published();
    for (const auto& [key, value] : metadata->state.cluster_keys())
        if (!is_reserved_key(key)) keys.push_back(key);
    reply(std::move(keys));
}

void ClusterMember::get_key(std::string key, Reply<std::optional<std::string>> reply) {
    const auto metadata = consensus_.published();
    const auto found = metadata->state.cluster_keys().find(key);
    if (found == metadata->state.cluster_keys().end() || is_reserved_key(key)) {
        reply(std::optional<std::string>());
    } else {
        reply(std::optional<std::string>(found->second));
    }
}

std::optional<Error> ClusterMember::change_rejection() const {
    if (readiness_->removed()) return Error{ErrorCode::kInternal, std::string(kRemoved)};
    const auto status = consensus_.status();
    if (status.lane == consensus::ConsensusStatus::ThreadState::kWorking) return std::nullopt;
    return Error{ErrorCode::kInternal,
                 status.lane_error.empty() ? "consensus has stopped" : status.lane_error};
}

void ClusterMember::set_key(std::string key, std::optional<std::string> value_json, bool wait,
                            Deadline deadline, Reply<bool> reply) {
    if (is_reserved_key(key)) {
        return reply(Error{ErrorCode::kBadRequest,
                           fmt::format("keys that begin with `{}` are reserved for the cluster",
                                       kReservedKeyPrefix)});
    }
    if (value_json && *value_json == "null") value_json.reset();
    meta::SetClusterKey change{std::move(key), std::move(value_json)};
    if (!wait) {
        // Check now, because a later rejection cannot be reported to the client.
        const auto rejection = change_rejection();
        if (rejection) {
            reply(*rejection);
            return;
        }
        consensus_.propose(std::move(change), deadline, [](const Result<bool>& set) {
            if (!set.ok())
                log_warn("cluster", "metadata_key_not_set", "error={:?}", describe(set.error()));
        });
        reply(true);
        return;
    }
    consensus_.propose(
        std::move(change), deadline,
        [this, others = others_, deadline, reply = std::move(reply)](Result<bool> set) mutable {
            if (!set.ok()) {
                reply(std::move(set));
                return;
            }
            others->wait(*consensus_.published(), deadline,
                         [reply = std::move(reply)]() mutable { reply(true); });
        });
}

void ClusterMember::ready(Deadline deadline, Reply<bool> reply) {
    readiness_->check_ready(deadline, std::move(reply));
}

void ClusterMember::barrier(Deadline deadline, Reply<std::uint64_t> reply) {
    consensus_.barrier(deadline, std::move(reply));
}

}  // namespace qdrantd::cluster
