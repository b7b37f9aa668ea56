// SPDX-License-Identifier: Apache-2.0
#include "replication/log/operation_ids.hpp"

#include <algorithm>

namespace qdrantd::replication {

void OperationIds::add(OperationId id, OpSeq seq) {
    if (id.origin != 0) seqs_[id] = seq;
}

void OperationIds::remove(OperationId id, OpSeq seq) {
    const auto it = seqs_.find(id);
    if (it != seqs_.end() && it->second == seq) seqs_.erase(it);
}

std::optional<OpSeq> OperationIds::find(OperationId id) const {
    const auto it = seqs_.find(id);
    return it == seqs_.end() ? std::nullopt : std::optional(it->second);
}

void Waiters::add(Waiter waiter) {
    auto it = waiters_.end();
    while (it != waiters_.begin() && std::prev(it)->seq > waiter.seq)
        --it;
    waiters_.insert(it, waiter);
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
    // The waiters are sorted, so none is complete if the first one is not even committed.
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
