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
    static constexpr std::array kNames = {"Active", "CatchingUp", "Dead", "Gone", "Listener"};
    return name_of(state, kNames);
}

std::string describe(MessageKind kind) {
    static constexpr std::array kNames = {"Append", "Logged", "Mismatch", "Failed",
                                          "Stale",  "Closed", "Released", "ReleaseWanted"};
    return name_of(kind, kNames);
}

std::string describe(WriteStatus kind) {
    static constexpr std::array kNames = {"done",        "refused",    "unknown",
                                          "no-majority", "cannot-log", "not-evaluated"};
    return name_of(kind, kNames);
}

std::string describe(Role role) {
    static constexpr std::array kNames = {"Follower", "Primary"};
    return name_of(role, kNames);
}

std::string describe(const ReplicaRecord& copy) {
    auto out = fmt::format("{}.{} {}", copy.peer.value, copy.incarnation.value,
                           copy.in_sync ? "in-sync" : describe(copy.state));
    if (copy.lease_ms != 0) out += fmt::format(" lease={}ms", copy.lease_ms);
    if (copy.unfenced_start != ProcessStart{}) out += fmt::format(" cleared={}", copy.unfenced_start.value);
    return out;
}

std::string describe(const ReplicaSet& set) {
    auto out = fmt::format("epoch={} primary={} start={} version={} factor={} copies={}",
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
    if (change.epoch_floor != Epoch(0)) out += fmt::format(" above={}", change.epoch_floor.value);
    if (change.lease_ms != 0) out += fmt::format(" lease={}ms", change.lease_ms);
    return out;
}

std::string describe(const Message& message) {
    auto out = fmt::format("{}->{} {} epoch={}", message.from.value, message.to.value,
                           describe(message.kind), message.epoch.value);
    switch (message.kind) {
        case MessageKind::kAppend:
            out += fmt::format(" previous={} confirmed={}", describe(message.previous),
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
            return out + fmt::format(" incarnation={} refused={} last={} applied={} history={}",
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
    auto out = fmt::format("epoch={}{}", state.epoch.value, state.fenced ? " doubt" : "");
    if (state.divergence) out += fmt::format(" branch-behind={}", state.divergence->applied.value);
    return out;
}

std::string describe(const Write& write) {
    std::string out = "write";
    if (write.truncate_after) out += fmt::format(" cut-after={}", write.truncate_after->value);
    if (!write.entries.empty()) out += " entries=" + join(write.entries);
    if (write.hard_state) out += " hard=(" + describe(*write.hard_state) + ")";
    if (write.apply_with_write) out += " and-apply";
    return out;
}

std::string describe(const Apply& apply) {
    return fmt::format("apply {}..{}", apply.first.value, apply.last.value);
}

std::string describe(const WriteResponse& answer) {
    auto out = fmt::format("answer {} {}", answer.ticket, describe(answer.kind));
    if (answer.kind == WriteStatus::kDone) return out + fmt::format(" seq={}", answer.seq.value);
    return out + fmt::format(" primary={}", answer.primary.value);
}

std::string describe(const ReadResult& read) {
    return fmt::format("read {} {}", read.ticket, read.settled ? "settled" : "unsettled");
}

std::string describe(const ResyncRequest& need) {
    return fmt::format("transfer to {}.{}{}", need.peer.value, need.incarnation.value,
                       need.rebuild ? " rebuild" : "");
}

std::string describe(const ReplicaReport& report) {
    return fmt::format("start={} epoch={} logged={} applied={}{}{}{}{}{}", report.start.value,
                       report.epoch.value, describe(report.appended), report.applied.value,
                       report.fenced ? " doubt" : "", report.resigning ? " resigns" : "",
                       report.full ? " full" : "", report.is_listener ? " listens" : "",
                       report.divergence ? " branch" : "");
}

std::string describe(const Replica& replica) {
    const auto& core = replica.core();
    const auto& log = core.log();
    auto out =
        fmt::format("{} {} {} log={}..{} durable={} confirmed={} applied={} history={}",
                    core.config().self.value, describe(replica.role()), describe(core.hard_state()),
                    log.first().value, describe(log.last()), log.durable().value,
                    core.committed().value, core.applied().value, describe(log.history().starts()));
    for (const auto& fence : core.lease_waits()) {
        if (fence.until > core.ticks())
            out += fmt::format(" fence={} logged={} ticks={}", fence.peer.value, fence.appended.value,
                               fence.until - core.ticks());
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
