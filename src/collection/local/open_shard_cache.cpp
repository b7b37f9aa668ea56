// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/open_shard_cache.hpp>

#include <algorithm>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::collection {

namespace {

constexpr Duration kLookEvery = std::chrono::seconds(10);
/// A shard at work may be idle soon, of which nobody tells.
constexpr Duration kRetryPause = std::chrono::milliseconds(20);

Gauge& open_now() {
    static auto& value = gauge("qdrantd_collection_open_shards", "Shards that are open.");
    return value;
}

Counter& closed_idle() {
    static auto& value = counter("qdrantd_collection_idle_shards_closed_total",
                                 "Idle shards closed to make room for others.");
    return value;
}

}  // namespace

std::shared_ptr<OpenShardCache> OpenShardCache::make(Limits limits, Executor& closers) {
    const std::shared_ptr<OpenShardCache> shards(new OpenShardCache(limits, closers));
    shards->schedule_eviction();
    return shards;
}

Result<OpenShardCache::Registration> OpenShardCache::enter(std::weak_ptr<ClosableShard> shard) {
    tick_.fetch_add(1, std::memory_order_relaxed);
    std::uint64_t number = 0;
    {
        const std::lock_guard lock(mutex_);
        number = next_++;
        entries_.push_back({number, std::move(shard)});
        files_ += kInitialFilesEstimate;
    }
    open_now().add(1);
    Registration place(shared_from_this(), number);
    if (!load().within(limits_in_eighths(7))) evict_soon();
    const auto deadline = Deadline::after(limits_.wait_timeout);
    while (true) {
        evict_down_to(limits_in_eighths(8), number);
        std::unique_lock lock(mutex_);
        if (files_ <= limits_.files_max || stopped_) return place;
        if (deadline.passed()) break;
        capacity_freed_.wait_for(lock, kRetryPause);
    }
    return Error{ErrorCode::kUnavailable, "no further shard can be open: all that are have work",
                 1};
}

void OpenShardCache::leave(std::uint64_t number) {
    {
        const std::lock_guard lock(mutex_);
        const auto entry = find(number);
        files_ -= entry->files;
        entries_.erase(entry);
    }
    open_now().add(-1);
    capacity_freed_.notify_all();
}

std::vector<OpenShardCache::Entry>::iterator OpenShardCache::find(std::uint64_t number) {
    const auto entry = std::lower_bound(
        entries_.begin(), entries_.end(), number,
        [](const Entry& one, std::uint64_t wanted) { return one.number < wanted; });
    return entry != entries_.end() && entry->number == number ? entry : entries_.end();
}

OpenShardCache::Load OpenShardCache::load() const {
    const std::lock_guard lock(mutex_);
    return {files_, entries_.size()};
}

std::size_t OpenShardCache::count() const { return load().shards; }

bool OpenShardCache::has_room() const {
    const auto now = load();
    return Load{now.files + kInitialFilesEstimate, now.shards + 1}.within(limits_in_eighths(6));
}

bool OpenShardCache::could_keep_open(std::size_t shards) const {
    auto files = shards * kInitialFilesEstimate;
    for (const auto& one : all()) {
        if (one.shard->is_pinned_open()) files += one.files;
    }
    return files <= limits_.files_max;
}

std::vector<OpenShardCache::PinnedEntry> OpenShardCache::all() const {
    const std::lock_guard lock(mutex_);
    std::vector<PinnedEntry> shards;
    shards.reserve(entries_.size());
    for (const auto& entry : entries_) {
        if (auto shard = entry.shard.lock())
            shards.push_back({entry.number, std::move(shard), entry.files});
    }
    return shards;
}

void OpenShardCache::evict_down_to(const Load& most, std::uint64_t spared) {
    if (load().within(most) || stopped()) return;
    std::vector<std::pair<std::uint64_t, std::shared_ptr<ClosableShard>>> by_last_use;
    for (auto& one : all()) {
        if (one.number == spared) continue;
        const auto last_used = one.shard->last_used();
        by_last_use.emplace_back(last_used, std::move(one.shard));
    }
    std::stable_sort(by_last_use.begin(), by_last_use.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    for (auto& [last_used, shard] : by_last_use) {
        if (shard->close_if_idle()) closed_idle().add();
        shard.reset();
        if (load().within(most) || stopped()) return;
    }
}

void OpenShardCache::run_eviction() {
    for (auto& one : all()) {
        const auto files = one.shard->open_files();
        one.shard.reset();
        if (files == 0) continue;
        const std::lock_guard lock(mutex_);
        const auto entry = find(one.number);
        if (entry == entries_.end()) continue;
        files_ += files - entry->files;
        entry->files = files;
    }
    if (!load().within(limits_in_eighths(7))) evict_down_to(limits_in_eighths(6), 0);
}

void OpenShardCache::evict_soon() {
    {
        const std::lock_guard lock(mutex_);
        if (eviction_scheduled_ || stopped_) return;
        eviction_scheduled_ = true;
    }
    const auto posted = closers_.post([weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        self->run_eviction();
        const std::lock_guard lock(self->mutex_);
        self->eviction_scheduled_ = false;
    });
    if (posted.ok()) return;
    const std::lock_guard lock(mutex_);
    eviction_scheduled_ = false;
}

void OpenShardCache::schedule_eviction() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    timer_ = Timer::instance().after(kLookEvery, [weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        self->evict_soon();
        self->schedule_eviction();
    });
}

bool OpenShardCache::stopped() const {
    const std::lock_guard lock(mutex_);
    return stopped_;
}

void OpenShardCache::stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    Timer::instance().cancel(timer_);
}

}  // namespace qdrantd::collection
