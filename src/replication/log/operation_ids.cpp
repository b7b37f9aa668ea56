// SPDX-License-Identifier: Apache-2.0
#include "replication/log/operation_ids.hpp"

#include <algorithm>

namespace qdrantd::replication {

void OperationIds::add(OperationId id, OpSeq seq) {
    if (id.origin != 0) seqs_[id] = seq;
}

void OperationIds::remove(OperationId id, OpSeq seq) {
    const auto at = seqs_.find(id);
    if (at != seqs_.end() && at->second == seq) seqs_.erase(at);
}

std::optional<OpSeq> OperationIds::find(OperationId id) const {
    const auto at = seqs_.find(id);
    return at == seqs_.end() ? std::nullopt : std::optional(at->second);
}

void Waiters::add(Waiter waiter) {
    auto at = waiters_.end();
    while (at != waiters_.begin() && std::prev(at)->seq > waiter.seq)
        --at;
    waiters_.insert(at, waiter);
}

template <typename Match>
std::vector<Waiter> Waiters::take(Match match) {
    std::vector<Waiter> taken;
    const auto rest = std::stable_partition(waiters_.begin(), waiters_.end(),
                                            [&](const Waiter& waiter) { return !match(waiter); });
    taken.assign(rest, waiters_.end());
    waiters_.erase(rest, waiters_.end());
    return taken;
}

std::vector<Waiter> Waiters::take_done(OpSeq committed, OpSeq applied) {
    // They are sorted: nothing is done if the first one is not even confirmed.
    if (waiters_.empty() || waiters_.front().seq > committed) return {};
    return take(
        [&](const Waiter& waiter) { return waiter.seq <= (waiter.wait ? applied : committed); });
}

std::vector<Waiter> Waiters::take_since(std::uint64_t tick) {
    return take([&](const Waiter& waiter) { return waiter.since <= tick; });
}

std::vector<Waiter> Waiters::take_all() {
    return take([](const Waiter&) { return true; });
}

}  // namespace qdrantd::replication
