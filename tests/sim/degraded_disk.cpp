// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/degraded_disk.hpp"

#include <sstream>

#include <fmt/format.h>

#include <qdrantd/replication/merge.hpp>

#include "replication/mutant.hpp"
#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim::degraded {
namespace {
constexpr std::string_view kLetters = "scd";  // Indexed by ActionKind.
}

Mutation encode(const ClientOperation& client_op) {
    auto text = std::to_string(client_op.operation);
    for (const auto& action : client_op.actions)
        text += {' ', kLetters[static_cast<std::size_t>(action.kind)], action.point};
    return std::make_shared<const std::string>(std::move(text));
}

ClientOperation decode(const Mutation& mutation) {
    ClientOperation client_op;
    std::istringstream in(*mutation);
    in >> client_op.operation;
    for (std::string word; in >> word;)
        client_op.actions.push_back({static_cast<ActionKind>(kLetters.find(word[0])), word[1]});
    return client_op;
}

LogPosition Disk::last() const {
    if (!log.empty()) return log.back().position;
    const auto seq = previous(first);
    return {history.epoch_at(seq).value_or(Epoch(0)), seq};
}

const Entry& Disk::at(OpSeq seq) const {
    if (!has(seq)) throw Violation("0 the driver was asked for an entry that is not in the log");
    return log[static_cast<std::size_t>(seq.value - first.value)];
}

bool Disk::point_exists(char point) const {
    const auto row = rows.find(point);
    return row != rows.end() && !row->second.removed;
}

void Disk::write(const Write& write) {
    if (write.truncate_after) {
        if (*write.truncate_after < applied) throw Violation("0 an applied entry is truncated");
        while (!log.empty() && log.back().position.seq > *write.truncate_after) {
            ids.erase(log.back().id);
            log.pop_back();
        }
        history.truncate_after(*write.truncate_after);
    }
    for (const auto& entry : write.entries) {
        if (entry.position.seq != next(last().seq)) throw Violation("0 a gap in the log");
        history.add(entry.position);
        if (entry.id.origin != 0) ids[entry.id] = entry.position.seq;
        latest = std::max(latest, entry.time);
        log.push_back(entry);
    }
    if (write.hard_state) hard = *write.hard_state;
    if (write.apply_with_write) apply_through(last().seq);
}

void Disk::apply_through(OpSeq seq) {
    for (auto current = next(applied); current <= seq; current = next(current)) {
        const auto& entry = at(current);
        if (!entry.mutation) continue;
        const auto client_op = decode(entry.mutation);
        for (const auto& action : client_op.actions) {
            if (action.kind == ActionKind::kChange && !point_exists(action.point)) continue;
            auto& row = rows[action.point];
            // This catches a write that was merged twice or with the wrong time.
            if (row.operation != 0 && entry.time <= row.time)
                throw Violation(fmt::format("S2 point {}: operation {} of {} overwrites {} of {}",
                                            action.point, client_op.operation, entry.time.value,
                                            row.operation, row.time.value));
            row = {client_op.operation, entry.time, current, action.kind == ActionKind::kRemove};
        }
    }
    applied = std::max(applied, seq);
    if (mutant(Mutant::kRemovedForgotten)) forgotten = applied;
}

void Disk::compact_before(OpSeq seq) {
    seq = std::min(seq, applied);
    while (first < seq && !log.empty()) {
        log.erase(log.begin());
        first = next(first);
    }
}

void Disk::install(const SnapshotPosition& position, const Disk& source) {
    auto own = hard;
    *this = source;
    log.clear();
    first = next(position.at.seq);
    history = EpochHistory(position.history);
    std::erase_if(ids, [&](const auto& item) { return item.second > position.at.seq; });
    own.epoch = std::max(own.epoch, position.at.epoch);
    hard = own;
    latest = position.latest;
}

std::vector<MergedEntry> Disk::decide(const std::vector<Entry>& divergence) const {
    std::vector<MergedEntry> merged;
    auto after = rows;
    for (const auto& entry : divergence) {
        const bool is_local =
            log_contains(history.starts(), entry.position) && !mutant(Mutant::kCommonKnownByTime);
        if (!entry.mutation || is_local) continue;
        auto client_op = decode(entry.mutation);
        std::erase_if(client_op.actions, [&](const Action& action) {
            const auto row = after.find(action.point);
            const bool has_row = row != after.end();
            const bool expired = has_row && row->second.seq <= forgotten;
            const bool alive = has_row && !row->second.removed;
            std::optional<WriteTime> last;
            if (has_row && !expired) last = row->second.time;
            if (alive && expired) last = WriteTime(0);
            if (!last_write_wins(entry.time, last) ||
                (action.kind == ActionKind::kChange && !alive))
                return true;
            after[action.point] = {client_op.operation, entry.time, next(applied),
                                   action.kind == ActionKind::kRemove};
            return false;
        });
        if (client_op.actions.empty()) continue;
        merged.push_back(
            {encode(client_op), ids.contains(entry.id) ? OperationId() : entry.id, entry.time});
    }
    return merged;
}

}  // namespace qdrantd::replication::sim::degraded
