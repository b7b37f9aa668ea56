// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/degraded_checker.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim::degraded {

void Checker::on_issued(const ClientOperation& client_op) {
    for (const auto& action : client_op.actions)
        if (action.kind == ActionKind::kRemove) removed_.insert(action.point);
}

void Checker::on_done(const ClientOperation& client_op, WriteTime time) {
    done_.push_back({client_op, time});
}

void Checker::on_primary_elected(Epoch epoch, PeerId peer, ProcessStart start) {
    const auto [it, inserted] = primaries_.try_emplace(epoch, peer, start);
    if (!inserted && it->second != std::pair(peer, start))
        throw Violation(fmt::format("S4 epoch {} has two primaries, {} and {}", epoch.value,
                                    it->second.first.value, peer.value));
}

bool Checker::knows(std::uint64_t operation) const {
    return std::any_of(done_.begin(), done_.end(),
                       [&](const Done& done) { return done.client_op.operation == operation; });
}

void Checker::check(const Rows& rows, std::size_t count, const char* invariant) const {
    for (std::size_t i = 0; i < std::min(count, done_.size()); ++i) {
        const auto& done = done_[i];
        for (const auto& action : done.client_op.actions) {
            // An update is dropped if the other side deleted the point, no matter how early.
            if (action.kind == ActionKind::kChange && removed_.contains(action.point)) continue;
            const auto row = rows.find(action.point);
            const bool held =
                row != rows.end() && (row->second.operation == done.client_op.operation ||
                                      row->second.time >= done.time);
            if (held) continue;
            throw Violation(fmt::format(
                "{} operation {} of {} on point {} was acknowledged but is lost: {} of {}",
                invariant, done.client_op.operation, done.time.value, action.point,
                row == rows.end() ? 0 : row->second.operation,
                row == rows.end() ? 0 : row->second.time.value));
        }
    }
}

}  // namespace qdrantd::replication::sim::degraded
