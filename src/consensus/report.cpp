// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/report.hpp>

#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::consensus {

std::string_view role_name(raft::Role role) {
    switch (role) {
        case raft::Role::kFollower:
            return "Follower";
        case raft::Role::kPreCandidate:
            return "PreCandidate";
        case raft::Role::kCandidate:
            return "Candidate";
        case raft::Role::kLeader:
            return "Leader";
    }
    return "Follower";
}

std::string_view thread_state_name(ConsensusStatus::ThreadState state) {
    switch (state) {
        case ConsensusStatus::ThreadState::kWorking:
            return "working";
        case ConsensusStatus::ThreadState::kStopped:
            return "stopped";
        case ConsensusStatus::ThreadState::kStoppedWithError:
            return "stopped_with_err";
    }
    return "stopped";
}

PeerReport make_report(const ConsensusStatus& status, std::string version) {
    PeerReport report;
    report.id = status.identity.peer;
    report.version = std::move(version);
    report.term = status.term;
    report.commit = status.commit;
    report.applied = status.applied;
    if (status.role) report.role = role_name(*status.role);
    report.is_voter = status.is_voter;
    report.thread_state = thread_state_name(status.thread_state);
    report.thread_error = status.thread_error;
    report.last_update_unix_ms = status.last_update_unix_ms;
    report.state_hash = status.state_hash;
    report.feature_version = meta::kCurrentFeatureVersion;
    return report;
}

}  // namespace qdrantd::consensus
