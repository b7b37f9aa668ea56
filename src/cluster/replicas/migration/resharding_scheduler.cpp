// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/resharding_scheduler.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kLookForChanges = std::chrono::milliseconds(200);
constexpr Duration kFirstPause = std::chrono::milliseconds(200);
/// Writes may wait for what is tried again.
constexpr Duration kLongestPause = std::chrono::seconds(2);

TimePoint at_present() { return SystemClock::instance().now(); }

}  // namespace

/// One thread looks, and one answers other peers.
ReshardingScheduler::ReshardingScheduler(const ReshardingJob::Dependencies& parts)
    : deps_(parts), pool_({.name = "reshard", .threads = kRunsMax + 2, .queue_capacity = 256}) {
    deps_.stopping = [this] { return stopping_.load(); };
}

void ReshardingScheduler::register_handlers(CallTable& table) {
    table.serve(CallKind::kRoutingVersions,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    std::string_view bytes = body;
                    const auto asked = consume_address(bytes);
                    if (!asked.ok()) return reply(asked.error());
                    const auto found = deps_.registry->find(asked->uid, asked->incarnation);
                    if (!found)
                        return reply(Error{ErrorCode::kUnavailable, "no such collection here"});
                    reply(encode_routing_versions(found->routing_versions()));
                });
    table.serve(CallKind::kChangedSince,
                [this](PeerId, std::string body, Deadline, Reply<std::string> reply) {
                    auto held = std::make_shared<Reply<std::string>>(std::move(reply));
                    const auto posted = pool_.post([this, held, body = std::move(body)] {
                        std::string_view bytes = body;
                        const auto asked = consume_address(bytes);
                        if (!asked.ok()) return (*held)(asked.error());
                        const OpSeq since(ByteReader(bytes).varint());
                        const auto found = deps_.registry->find(asked->uid, asked->incarnation);
                        const auto copy = found ? found->replica(asked->shard) : nullptr;
                        if (!copy)
                            return (*held)(Error{ErrorCode::kUnavailable, "the shard is not here"});
                        const auto changed = copy->changed_since(since);
                        if (!changed.ok()) return (*held)(changed.error());
                        (*held)(encode_changed_points(*changed));
                    });
                    if (!posted.ok()) (*held)(posted.error());
                });
}

void ReshardingScheduler::stop() {
    if (stopping_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    gate_->close();
    pool_.stop();
}

void ReshardingScheduler::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    timer_ = Timer::instance().after(kLookForChanges, [this, gate = gate_] {
        const auto pass = gate->enter();
        if (!pass) return;
        // Threads are woken where there is something to do, which is on one peer and rarely.
        if (!deps_.is_leader() || !has_work()) return schedule();
        const auto posted = pool_.post([this] {
            poll();
            schedule();
        });
        if (!posted.ok()) schedule();
    });
}

bool ReshardingScheduler::has_work() const {
    const auto published = deps_.log->published();
    const auto& all = published->state.collections();
    return std::any_of(all.begin(), all.end(),
                       [](const auto& one) { return one.second->resharding.has_value(); });
}

void ReshardingScheduler::poll() {
    const auto published = deps_.log->published();
    const std::lock_guard lock(mutex_);
    auto running = std::count_if(runs_.begin(), runs_.end(),
                                 [](const auto& one) { return one.second.running; });
    for (const auto& [name, record] : published->state.collections()) {
        if (!record->resharding || record->resharding->over() || !deps_.is_leader()) continue;
        const CollectionKey collection_key(record->uid, record->incarnation);
        auto& one = runs_[collection_key];
        if (one.running || one.retry_at > at_present() ||
            running >= static_cast<std::ptrdiff_t>(kRunsMax))
            continue;
        if (!one.run) one.run = std::make_shared<ReshardingJob>(deps_, collection_key.first, collection_key.second);
        one.running = pool_.post([this, collection_key, run = one.run] { this->run(collection_key, run); }).ok();
        if (one.running) ++running;
    }
}

void ReshardingScheduler::run(const CollectionKey& collection_key, const std::shared_ptr<ReshardingJob>& run) {
    const auto done = run->run();
    const bool over = done.ok() || done.error().code == ErrorCode::kCancelled;
    if (!over && !stopping_)
        log_info("cluster", "resharding_waits", "error={:?}", describe(done.error()));
    const std::lock_guard lock(mutex_);
    if (over) {
        runs_.erase(collection_key);
        return;
    }
    auto& one = runs_[collection_key];
    one.running = false;
    one.pause = std::min(std::max(one.pause * 2, kFirstPause), kLongestPause);
    one.retry_at = at_present() + one.pause;
}

}  // namespace qdrantd::cluster
