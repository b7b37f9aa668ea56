// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/describe.hpp>

#include <array>

#include <fmt/format.h>

#include "replication/core.hpp"

namespace qdrantd::replication {
namespace {

template <typename Enum, std::size_t count>
std::string name_of(Enum value, const std::array<const char*, count>& names) {
    const auto index = static_cast<std::size_t>(value);
    return index < count ? names[index] : fmt::format("{}", index);
}

std::string in_quotes(const Mutation& mutation) {
    if (!mutation) return "begin";
    std::string out = "\"";
    for (const char c : *mutation) {
        const bool plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
        out += plain
                   ? std::string(1, c)
                   : fmt::format("\\x{:02X}", static_cast<unsigned>(static_cast<unsigned char>(c)));
    }
    return out + "\"";
}

template <typename List>
std::string join(const List& list) {
    std::string out;
    for (const auto& item : list)
        out += (out.empty() ? "" : ", ") + describe(item);
    return "[" + out + "]";
}

std::string describe_progress(PeerId peer, const Progress& progress) {
    static constexpr std::array kStates = {"probe", "stream", "transfer"};
    auto out = fmt::format("{}:{} match={} next={}", peer.value, name_of(progress.state, kStates),
                           progress.match.value, progress.next.value);
    if (progress.rebuild) out += " rebuild";
    if (!progress.inflight.empty()) out += fmt::format(" inflight={}", progress.inflight.size());
    return out;
}

}  // namespace

std::string describe(LogPosition position) {
    return fmt::format("{}/{}", position.epoch.value, position.seq.value);
}

std::string describe(const Entry& entry) {
    auto out = describe(entry.position);
    if (entry.id.origin != 0) out += fmt::format(" {}.{}", entry.id.origin, entry.id.counter);
    return out + " " + in_quotes(entry.mutation);
}

std::string describe(const std::vector<EpochStart>& history) {
    std::string out;
    for (const auto& start : history)
        out += fmt::format("{}{}@{}", out.empty() ? "" : " ", start.epoch.value, start.first.value);
    return "(" + out + ")";
}

std::string describe(ReplicaState state) {
    static constexpr std::array kNames = {"Active", "CatchingUp", "Dead", "Dropped", "Listener"};
    return name_of(state, kNames);
}

std::string describe(MessageKind kind) {
    static constexpr std::array kNames = {"Append", "Appended", "Mismatch", "Failed",
                                          "Stale",  "Closed",   "Released", "ReleaseRequest"};
    return name_of(kind, kNames);
}

std::string describe(WriteStatus kind) {
    static constexpr std::array kNames = {"done",      "rejected",   "unknown",
                                          "no-quorum", "cannot-log", "nothing-to-log"};
    return name_of(kind, kNames);
}

std::string describe(Role role) {
    static constexpr std::array kNames = {"Follower", "Primary"};
    return name_of(role, kNames);
}

std::string describe(const ReplicaRecord& replica) {
    auto out = fmt::format("{}.{} {}", replica.peer.value, replica.incarnation.value,
                           replica.in_sync ? "in-sync" : describe(replica.state));
    if (replica.lease_ms != 0) out += fmt::format(" lease={}ms", replica.lease_ms);
    if (replica.unfenced_start != ProcessStart{})
        out += fmt::format(" unfenced={}", replica.unfenced_start.value);
    return out;
}

std::string describe(const ReplicaSet& set) {
    auto out = fmt::format("epoch={} primary={} start={} version={} factor={} replicas={}",
                           set.epoch.value, set.primary.value, set.primary_start.value,
                           set.version.value, set.write_consistency_factor, join(set.replicas));
    if (set.forced_promotions != 0) out += fmt::format(" forced={}", set.forced_promotions);
    return out;
}

std::string describe(const SetChange& change) {
    static constexpr std::array kNames = {"Admit", "Remove", "Promote", "ForcePromote", "SetState"};
    auto out = fmt::format("{} {} for={}/{}", name_of(change.kind, kNames), change.peer.value,
                           change.epoch.value, change.version.value);
    if (change.kind == ChangeKind::kAdmit)
        out += fmt::format(" incarnation={}", change.incarnation.value);
    if (change.kind == ChangeKind::kSetState || change.state == ReplicaState::kListener)
        out += " state=" + describe(change.state);
    if (change.start != ProcessStart{}) out += fmt::format(" start={}", change.start.value);
    if (change.removed != kNoPeer) out += fmt::format(" removed={}", change.removed.value);
    if (change.epoch_floor != Epoch(0))
        out += fmt::format(" epoch-floor={}", change.epoch_floor.value);
    if (change.lease_ms != 0) out += fmt::format(" lease={}ms", change.lease_ms);
    return out;
}

std::string describe(const Message& message) {
    auto out = fmt::format("{}->{} {} epoch={}", message.from.value, message.to.value,
                           describe(message.kind), message.epoch.value);
    switch (message.kind) {
        case MessageKind::kAppend:
            out += fmt::format(" previous={} committed={}", describe(message.previous),
                               message.committed.value);
            if (!message.entries.empty()) out += " entries=" + join(message.entries);
            if (message.fill_through.value != 0)
                out += fmt::format(" fill-through={}", message.fill_through.value);
            if (!message.history.empty()) out += " rebuild history=" + describe(message.history);
            return out;
        case MessageKind::kAppended:
            out += fmt::format(" incarnation={} match={}", message.incarnation.value,
                               message.match.value);
            return message.last.value == 0 ? out : out + " read";
        case MessageKind::kMismatch:
            return out + fmt::format(" incarnation={} rejected={} last={} applied={} history={}",
                                     message.incarnation.value, message.match.value,
                                     message.last.value, message.applied.value,
                                     describe(message.history));
        case MessageKind::kFailed:
        case MessageKind::kClosed:
        case MessageKind::kReleased:
            return out + fmt::format(" incarnation={}", message.incarnation.value);
        case MessageKind::kReleaseRequest:
        case MessageKind::kStale:
            return out;
    }
    return out;
}

std::string describe(const HardState& state) {
    auto out = fmt::format("epoch={}{}", state.epoch.value, state.fenced ? " fenced" : "");
    if (state.divergence) out += fmt::format(" diverged-after={}", state.divergence->applied.value);
    return out;
}

std::string describe(const Write& write) {
    std::string out = "write";
    if (write.truncate_after) out += fmt::format(" truncate-after={}", write.truncate_after->value);
    if (!write.entries.empty()) out += " entries=" + join(write.entries);
    if (write.hard_state) out += " hard=(" + describe(*write.hard_state) + ")";
    if (write.apply_with_write) out += " and-apply";
    return out;
}

std::string describe(const Apply& apply) {
    return fmt::format("apply {}..{}", apply.first.value, apply.last.value);
}

std::string describe(const WriteResponse& response) {
    auto out = fmt::format("response {} {}", response.ticket, describe(response.kind));
    if (response.kind == WriteStatus::kDone)
        return out + fmt::format(" seq={}", response.seq.value);
    return out + fmt::format(" primary={}", response.primary.value);
}

std::string describe(const ReadResult& read) {
    return fmt::format("read {} {}", read.ticket, read.caught_up ? "settled" : "unsettled");
}

std::string describe(const ResyncRequest& request) {
    return fmt::format("transfer to {}.{}{}", request.peer.value, request.incarnation.value,
                       request.rebuild ? " rebuild" : "");
}

std::string describe(const ReplicaReport& report) {
    return fmt::format("start={} epoch={} appended={} applied={}{}{}{}{}{}", report.start.value,
                       report.epoch.value, describe(report.appended), report.applied.value,
                       report.fenced ? " fenced" : "", report.resigning ? " resigning" : "",
                       report.full ? " full" : "", report.is_listener ? " listener" : "",
                       report.divergence ? " diverged" : "");
}

std::string describe(const Replica& replica) {
    const auto& core = replica.core();
    const auto& log = core.log();
    auto out =
        fmt::format("{} {} {} log={}..{} durable={} committed={} applied={} history={}",
                    core.config().self.value, describe(replica.role()), describe(core.hard_state()),
                    log.first().value, describe(log.last()), log.durable().value,
                    core.committed().value, core.applied().value, describe(log.history().starts()));
    for (const auto& lease_wait : core.lease_waits()) {
        if (lease_wait.until > core.ticks())
            out += fmt::format(" lease-wait={} appended={} ticks={}", lease_wait.peer.value,
                               lease_wait.appended.value, lease_wait.until - core.ticks());
    }
    if (core.installing()) out += " installing";
    if (!core.primary_term()) return out;
    for (const auto& [peer, progress] : core.primary_term()->replicas)
        out += "; " + describe_progress(peer, progress);
    for (const auto& pending : core.primary_term()->pending)
        out += "; proposed " + describe(pending.change);
    return out;
}

}  // namespace qdrantd::replication
