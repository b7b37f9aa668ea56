// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_inbox.hpp"

#include <qdrantd/base/random.hpp>

namespace qdrantd::shard {

namespace {

/// A random phase per process keeps peers on one machine from waking at the same instants.
Duration phase_of(Duration tick) {
    static const auto random_offset = Random::entropy();
    return Duration(
        static_cast<Duration::rep>(random_offset % static_cast<std::uint64_t>(tick.count())));
}

}  // namespace

ReplicatedInbox::ReplicatedInbox(Options options, replication::ReplicaSet set)
    : options_(std::move(options)),
      set_(std::move(set)),
      clock_(options_.tick, phase_of(options_.tick)) {}

bool ReplicatedInbox::wake_strand() {
    if (closed_ || waking_) return !closed_;
    // Call it under the lock, so that close() waits for it.
    waking_ = options_.wake().ok();
    return waking_;
}

void ReplicatedInbox::put(replication::Message message) {
    std::size_t bytes = sizeof(message);
    for (const auto& entry : message.entries)
        bytes += replication::entry_bytes(entry);
    const std::lock_guard lock(mutex_);
    const bool full = inputs_.messages.size() >= options_.messages_max ||
                      message_bytes_ + bytes > options_.message_bytes_max;
    if (closed_ || (full && !inputs_.messages.empty())) return;
    message_bytes_ += bytes;
    inputs_.messages.push_back(std::move(message));
    // If the strand cannot be scheduled now, the next tick picks the message up.
    wake_strand();
}

void ReplicatedInbox::put_set(const replication::ReplicaSet& set) {
    const std::lock_guard lock(mutex_);
    if (set.version <= set_.version) return;
    set_ = set;
    read_barrier_.invalidate();
    wake_strand();
}

void ReplicatedInbox::put_quorum(bool available) {
    const std::lock_guard lock(mutex_);
    if (quorum_ == available) return;
    quorum_ = inputs_.quorum = available;
    wake_strand();
}

void ReplicatedInbox::put_read(Reply<bool> reply) {
    ReplyGuard<bool> read(std::move(reply));
    {
        const std::lock_guard lock(mutex_);
        if (!closed_ && inputs_.reads.size() < options_.reads_max) {
            inputs_.reads.push_back(std::move(read));
            wake_strand();
            return;
        }
    }
    read.complete(false);
}

void ReplicatedInbox::put(ReplicaTask task) {
    // Declared before the lock, so that a rejected task is destroyed outside it.
    auto held = std::move(task);
    const std::lock_guard lock(mutex_);
    if (closed_ || inputs_.tasks.size() >= options_.tasks_max) return;
    inputs_.tasks.push_back(std::move(held));
    wake_strand();
}

void ReplicatedInbox::wake() {
    const std::lock_guard lock(mutex_);
    // A step that failed before take() would otherwise leave the flag set forever.
    waking_ = false;
    wake_strand();
}

void ReplicatedInbox::close() {
    ReplicaInputs pending;
    {
        const std::lock_guard lock(mutex_);
        closed_ = true;
        if (armed_) Timer::instance().cancel(armed_->ticket);
        read_barrier_.invalidate();
        std::swap(pending, inputs_);
    }
    for (auto& read : pending.reads)
        read.complete(false);
}

ReplicaInputs ReplicatedInbox::take() {
    const std::lock_guard lock(mutex_);
    waking_ = false;
    message_bytes_ = 0;
    auto inputs = std::exchange(inputs_, {});
    inputs.ticks = clock_.take(SystemClock::instance().now());
    return inputs;
}

std::optional<VersionedReplicaSet> ReplicatedInbox::newer_set(
    std::optional<std::uint64_t> generation) const {
    const std::lock_guard lock(mutex_);
    const auto current = read_barrier_.poll().generation;
    if (generation == current) return std::nullopt;
    return VersionedReplicaSet{set_, current};
}

void ReplicatedInbox::start() {
    const std::lock_guard lock(mutex_);
    const auto now = SystemClock::instance().now();
    clock_.start(now);
    arm(clock_.finish_step(now, 1));
}

void ReplicatedInbox::finish_step(std::uint32_t quiesce_ticks) {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
    const auto when = clock_.finish_step(SystemClock::instance().now(), quiesce_ticks);
    if (!armed_ || armed_->when != when) arm(when);
}

void ReplicatedInbox::arm(TimePoint when) {
    if (armed_) Timer::instance().cancel(armed_->ticket);
    const auto number = ++timer_generation_;
    const auto ticket = Timer::instance().at(when, [weak = weak_from_this(), number] {
        if (const auto self = weak.lock()) self->on_tick(number);
    });
    armed_ = Armed{when, ticket, number};
}

void ReplicatedInbox::on_tick(std::uint64_t number) {
    const std::lock_guard lock(mutex_);
    // The timer was rearmed after this callback had started.
    if (closed_ || !armed_ || armed_->number != number) return;
    armed_.reset();
    // The step arms the next tick. If no step could be scheduled, arm it here.
    if (!wake_strand()) arm(SystemClock::instance().now() + options_.tick);
}

}  // namespace qdrantd::shard
