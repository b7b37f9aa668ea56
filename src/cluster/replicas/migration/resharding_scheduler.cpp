// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/resharding_scheduler.hpp>

#include <algorithm>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReshardingPollInterval = std::chrono::milliseconds(200);
constexpr Duration kReshardingBackoffMin = std::chrono::milliseconds(200);
/// Kept short, because writes may be held until the retry.
constexpr Duration kReshardingBackoffMax = std::chrono::seconds(2);

TimePoint resharding_now() { return SystemClock::instance().now(); }

}  // namespace

/// Besides the jobs, one thread polls and one serves other peers.
ReshardingScheduler::ReshardingScheduler(const ReshardingJob::Dependencies& dependencies)
    : deps_(dependencies),
      pool_({.name = "reshard", .threads = kRunsMax + 2, .queue_capacity = 256}) {
    deps_.stopping = [this] { return stopping_.load(); };
}

void ReshardingScheduler::register_handlers(CallTable& table) {
    table.serve(CallKind::kRoutingVersions, [this](PeerId, const std::string& body, Deadline,
                                                   Reply<std::string> reply) {
        std::string_view bytes = body;
        const auto address = consume_address(bytes);
        if (!address.ok()) return reply(address.error());
        const auto target = deps_.registry->find(address->uid, address->incarnation);
        if (!target)
            return reply(Error{ErrorCode::kUnavailable, "this peer does not know the collection"});
        reply(encode_routing_versions(target->routing_versions()));
    });
    table.serve(CallKind::kChangedSince, [this](PeerId, std::string body, Deadline,
                                                Reply<std::string> reply) {
        auto shared_reply = std::make_shared<Reply<std::string>>(std::move(reply));
        const auto posted = pool_.post([this, shared_reply, body = std::move(body)] {
            std::string_view bytes = body;
            const auto address = consume_address(bytes);
            if (!address.ok()) return (*shared_reply)(address.error());
            const OpSeq since(ByteReader(bytes).varint());
            const auto target = deps_.registry->find(address->uid, address->incarnation);
            const auto replica = target ? target->replica(address->shard) : nullptr;
            if (!replica)
                return (*shared_reply)(
                    Error{ErrorCode::kUnavailable,
                          fmt::format("shard {} is not open on this peer", address->shard.value)});
            const auto changed = replica->changed_since(since);
            if (!changed.ok()) return (*shared_reply)(changed.error());
            (*shared_reply)(encode_changed_points(*changed));
        });
        if (!posted.ok()) (*shared_reply)(posted.error());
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
    timer_ = Timer::instance().after(kReshardingPollInterval, [this, gate = gate_] {
        const auto pass = gate->enter();
        if (!pass) return;
        // Wake a pool thread only if there is work, which is rare and only on the leader.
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
    const auto& collections = published->state.collections();
    return std::any_of(collections.begin(), collections.end(),
                       [](const auto& entry) { return entry.second->resharding.has_value(); });
}

void ReshardingScheduler::poll() {
    const auto published = deps_.log->published();
    const std::lock_guard lock(mutex_);
    auto running = std::count_if(runs_.begin(), runs_.end(),
                                 [](const auto& entry) { return entry.second.running; });
    for (const auto& [name, record] : published->state.collections()) {
        if (!record->resharding || record->resharding->over() || !deps_.is_leader()) continue;
        const CollectionKey collection_key(record->uid, record->incarnation);
        auto& entry = runs_[collection_key];
        if (entry.running || entry.retry_at > resharding_now() ||
            running >= static_cast<std::ptrdiff_t>(kRunsMax))
            continue;
        if (!entry.job)
            entry.job =
                std::make_shared<ReshardingJob>(deps_, collection_key.first, collection_key.second);
        entry.running =
            pool_.post([this, collection_key, job = entry.job] { run(collection_key, job); }).ok();
        if (entry.running) ++running;
    }
}

void ReshardingScheduler::run(const CollectionKey& collection_key,
                              const std::shared_ptr<ReshardingJob>& job) {
    const auto done = job->run();
    const bool finished = done.ok() || done.error().code == ErrorCode::kCancelled;
    if (!finished && !stopping_)
        log_info("cluster", "resharding_retried", "uid={} error={:?}", collection_key.first,
                 describe(done.error()));
    const std::lock_guard lock(mutex_);
    if (finished) {
        runs_.erase(collection_key);
        return;
    }
    auto& entry = runs_[collection_key];
    entry.running = false;
    entry.pause = std::min(std::max(entry.pause * 2, kReshardingBackoffMin), kReshardingBackoffMax);
    entry.retry_at = resharding_now() + entry.pause;
}

}  // namespace qdrantd::cluster
