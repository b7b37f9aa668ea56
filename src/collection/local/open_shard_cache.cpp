// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/open_shard_cache.hpp>

#include <algorithm>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::collection {

namespace {

constexpr Duration kEvictionInterval = std::chrono::seconds(10);
/// Shards do not signal when they become idle, so enter() polls.
constexpr Duration kRetryPause = std::chrono::milliseconds(20);
/// Memory pressure closes only shards below this fraction of the memory limit. Other shards would
/// grow into the space of a larger one, and reopening it could then exceed the limit.
constexpr std::uint64_t kSmallShardDivisor = 100;

Gauge& open_shards_gauge() {
    static auto& value = gauge("qdrantd_collection_open_shards", "Shards that are open.");
    return value;
}

Counter& evictions_counter() {
    static auto& value = counter("qdrantd_collection_idle_shards_closed_total",
                                 "Idle shards that were closed to free capacity for other shards.");
    return value;
}

}  // namespace

OpenShardCache::OpenShardCache(Limits limits, Executor& closers)
    : limits_(limits), eviction_(closers, kEvictionInterval, [this] { run_eviction(); }) {}

std::shared_ptr<OpenShardCache> OpenShardCache::make(Limits limits, Executor& closers) {
    const std::shared_ptr<OpenShardCache> shards(new OpenShardCache(limits, closers));
    shards->eviction_.run_within(kEvictionInterval);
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
    open_shards_gauge().add(1);
    Registration registration(shared_from_this(), number);
    if (!load().within(limits_in_eighths(7))) eviction_.run_within({});
    if (memory_budget().pressure() != MemoryPressure::kNone)
        evict_for_memory(count() - 1, UINT64_MAX, number);
    const auto deadline = Deadline::after(limits_.wait_timeout);
    while (true) {
        evict_down_to(limits_in_eighths(8), number);
        std::unique_lock lock(mutex_);
        if (files_ <= limits_.files_max || stopped_) return registration;
        if (deadline.passed()) break;
        capacity_freed_.wait_for(lock, kRetryPause);
    }
    return Error{ErrorCode::kUnavailable,
                 "cannot open another shard: the limit on open files is reached and all open "
                 "shards are busy",
                 1};
}

void OpenShardCache::leave(std::uint64_t number) {
    {
        const std::lock_guard lock(mutex_);
        const auto entry = find(number);
        files_ -= entry->files;
        entries_.erase(entry);
    }
    open_shards_gauge().add(-1);
    capacity_freed_.notify_all();
}

std::vector<OpenShardCache::Entry>::iterator OpenShardCache::find(std::uint64_t number) {
    const auto entry = std::lower_bound(
        entries_.begin(), entries_.end(), number,
        [](const Entry& candidate, std::uint64_t sought) { return candidate.number < sought; });
    return entry != entries_.end() && entry->number == number ? entry : entries_.end();
}

OpenShardCache::Load OpenShardCache::load() const {
    const std::lock_guard lock(mutex_);
    return {files_, entries_.size()};
}

std::size_t OpenShardCache::count() const { return load().shards; }

bool OpenShardCache::has_capacity() const {
    const auto current = load();
    return Load{current.files + kInitialFilesEstimate, current.shards + 1}.within(
        limits_in_eighths(6));
}

bool OpenShardCache::could_keep_open(std::size_t shards) const {
    auto files = shards * kInitialFilesEstimate;
    for (const auto& pinned : all()) {
        if (pinned.shard->is_pinned_open()) files += pinned.files;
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

void OpenShardCache::evict_down_to(const Load& limit, std::uint64_t spared,
                                   const std::function<bool(ClosableShard&)>& eligible) {
    if (load().within(limit) || stopped_) return;
    std::vector<std::pair<std::uint64_t, std::shared_ptr<ClosableShard>>> by_last_use;
    for (auto& pinned : all()) {
        if (pinned.number == spared) continue;
        const auto last_used = pinned.shard->last_used();
        by_last_use.emplace_back(last_used, std::move(pinned.shard));
    }
    std::stable_sort(by_last_use.begin(), by_last_use.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    for (auto& [last_used, shard] : by_last_use) {
        if ((!eligible || eligible(*shard)) && shard->close_if_idle()) evictions_counter().add();
        shard.reset();
        if (load().within(limit) || stopped_) return;
    }
}

void OpenShardCache::evict_for_memory(std::size_t kept, std::uint64_t used_before,
                                      std::uint64_t spared) {
    const auto bytes_max = memory_budget().usage().limit / kSmallShardDivisor;
    evict_down_to({SIZE_MAX, kept}, spared, [&](ClosableShard& shard) {
        return shard.last_used() < used_before && !shard.is_pinned_open() &&
               shard.memory_bytes() <= bytes_max;
    });
}

void OpenShardCache::run_eviction() {
    for (auto& pinned : all()) {
        const auto files = pinned.shard->open_files();
        pinned.shard.reset();
        if (files == 0) continue;
        const std::lock_guard lock(mutex_);
        const auto entry = find(pinned.number);
        if (entry == entries_.end()) continue;
        files_ += files - entry->files;
        entry->files = files;
    }
    if (!load().within(limits_in_eighths(7))) evict_down_to(limits_in_eighths(6), 0);
    // A shard counts as unused if it has not seen the tick that the previous eviction began.
    const bool pressed = memory_budget().pressure() != MemoryPressure::kNone;
    const auto previous = pressure_tick_.exchange(pressed ? ++tick_ : 0);
    if (pressed && previous != 0) evict_for_memory(0, previous, 0);
}

void OpenShardCache::stop() {
    stopped_ = true;
    eviction_.stop();
}

}  // namespace qdrantd::collection
