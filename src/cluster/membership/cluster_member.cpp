// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/cluster_member.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/services/peer_catch_up.hpp>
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

consensus::ConsensusStatus ClusterMember::status() const {
    auto status = cluster_.consensus->hashed_status();
    using ThreadState = consensus::ConsensusStatus::ThreadState;
    if (status.thread_state != ThreadState::kWorking || !cluster_.is_removed()) return status;
    status.thread_state = ThreadState::kStoppedWithError;
    status.thread_error = fmt::format("{}, as its members say; {}", kRemoved, kRemedy);
    status.leader = {};
    status.role.reset();
    status.is_voter = false;
    return status;
}

ClusterInfo ClusterMember::info() const {
    ClusterInfo info;
    info.enabled = true;
    info.consensus = status();
    const auto metadata = cluster_.log->published();
    // A removed peer no longer lists the other members.
    if (!cluster_.is_removed()) {
        for (const auto& [peer, uri] : metadata->state.peers())
            info.peers.emplace(peer, with_slash(uri));
    }
    // A joining peer has no members in its metadata yet.
    info.peers.emplace(cluster_.self, with_slash(info.consensus.identity.uri));
    info.send_failures = cluster_.transport->send_failures();
    return info;
}

void ClusterMember::peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) {
    const auto metadata = cluster_.log->published();
    cluster_.request_reports(
        metadata->state, deadline,
        [metadata, self = cluster_.self, own = consensus::make_report(status(), deps_.version),
         reply = std::move(reply)](Result<PeerReports> reports) mutable {
            reports->emplace(self, std::move(own));
            std::map<PeerId, PeerHealth> health;
            for (const auto& [peer, uri] : metadata->state.peers()) {
                const auto& report = reports->at(peer);
                health[peer] = {with_slash(uri), report.ok(),
                                report.ok() ? *report : consensus::PeerReport()};
            }
            reply(std::move(health));
        });
}

void ClusterMember::remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) {
    if (deps_.unmerged != nullptr) {
        if (auto safe = deps_.unmerged->check_removal(peer, force); !safe.ok())
            return reply(std::move(safe).error());
    }
    cluster_.consensus->remove_peer(peer, force, deadline,
                                    PeerCatchUp(cluster_).acknowledge(deadline, std::move(reply)));
}

void ClusterMember::recover(Reply<bool> reply) {
    cluster_.consensus->request_snapshot();
    reply(true);
}

void ClusterMember::list_keys(Reply<std::vector<std::string>> reply) {
    std::vector<std::string> keys;
    const auto metadata = cluster_.log->published();
    for (const auto& [key, value] : metadata->state.cluster_keys())
        if (!is_reserved_key(key)) keys.push_back(key);
    reply(std::move(keys));
}

void ClusterMember::get_key(std::string key, Reply<std::optional<std::string>> reply) {
    const auto metadata = cluster_.log->published();
    const auto found = metadata->state.cluster_keys().find(key);
    if (found == metadata->state.cluster_keys().end() || is_reserved_key(key)) {
        reply(std::optional<std::string>());
    } else {
        reply(std::optional<std::string>(found->second));
    }
}

Status ClusterMember::check_can_propose() const {
    if (cluster_.is_removed()) return Error{ErrorCode::kInternal, std::string(kRemoved)};
    const auto status = cluster_.consensus->status();
    if (status.thread_state == consensus::ConsensusStatus::ThreadState::kWorking) return {};
    return Error{ErrorCode::kInternal,
                 status.thread_error.empty() ? "consensus has stopped" : status.thread_error};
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
    if (wait) {
        return cluster_.log->propose(std::move(change), deadline,
                                     PeerCatchUp(cluster_).acknowledge(deadline, std::move(reply)));
    }
    // Check now, because a later rejection cannot be reported to the client.
    if (auto possible = check_can_propose(); !possible.ok())
        return reply(std::move(possible).error());
    cluster_.log->propose(std::move(change), deadline, [](const Result<bool>& set) {
        if (!set.ok())
            log_warn("cluster", "metadata_key_not_set", "error={:?}", describe(set.error()));
    });
    reply(true);
}

}  // namespace qdrantd::cluster
