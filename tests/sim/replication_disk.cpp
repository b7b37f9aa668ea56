// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_disk.hpp"

#include "replication/state_hash.hpp"

namespace qdrantd::replication::sim {

std::uint64_t Content::hash() const {
    StateHash hash;
    for (const auto& [point, value] : points) {
        hash.add(static_cast<std::uint64_t>(point));
        hash.add(value);
    }
    return hash.low();
}

void Content::apply(const Mutation& mutation) {
    if (!mutation) return;
    const char point = mutation->at(1);
    if (mutation->front() == 'd') {
        points.erase(point);
    } else {
        points[point] = mutation->substr(3);
    }
}

Mutation Content::add_one(char point) const {
    const auto it = points.find(point);
    const auto before = it == points.end() ? 0 : std::strtoull(it->second.c_str(), nullptr, 10);
    return std::make_shared<const std::string>(std::string("s") + point + "=" +
                                               std::to_string(before + 1));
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

void Disk::write(const Write& write) {
    if (write.truncate_after) {
        if (*write.truncate_after < applied) throw Violation("3 an applied entry is truncated");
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
        log.push_back(entry);
    }
    if (write.hard_state) hard = *write.hard_state;
}

void Disk::apply_through(OpSeq seq) {
    for (auto at_seq = next(applied); at_seq <= seq; at_seq = next(at_seq))
        content.apply(at(at_seq).mutation);
    applied = std::max(applied, seq);
}

void Disk::compact_before(OpSeq seq) {
    // The last applied entry is always retained.
    seq = std::min(seq, applied);
    while (first < seq && !log.empty()) {
        log.erase(log.begin());
        first = next(first);
    }
}

void Disk::install(const SnapshotPosition& position, const Content& state,
                   const std::map<OperationId, OpSeq>& operation_ids) {
    log.clear();
    first = next(position.at.seq);
    history = EpochHistory(position.history);
    applied = position.at.seq;
    content = state;
    ids = operation_ids;
    hard.epoch = std::max(hard.epoch, position.at.epoch);
}

}  // namespace qdrantd::replication::sim
