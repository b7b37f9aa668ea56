// SPDX-License-Identifier: Apache-2.0
#include "consensus/event_log.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/raft/describe.hpp>

namespace qdrantd::consensus {

namespace {

LogLevel level_of(raft::EventKind kind) {
    switch (kind) {
        case raft::EventKind::kBecameLeader:
        case raft::EventKind::kConfigRolledBack:
        case raft::EventKind::kQuorumLost:
        case raft::EventKind::kRemovedSelf:
        case raft::EventKind::kTransferAborted:
            return LogLevel::kInfo;
        case raft::EventKind::kSnapshotTimedOut:
        case raft::EventKind::kLogLost:
            return LogLevel::kWarn;
        default:
            return LogLevel::kDebug;
    }
}

}  // namespace

void EventLog::on_event(const raft::Event& event) {
    const auto level = level_of(event.kind);
    if (log_enabled(level)) log_at(level, "consensus", "raft", "{}", raft::describe(event));
}

}  // namespace qdrantd::consensus
