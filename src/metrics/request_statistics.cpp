// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/metrics/request_statistics.hpp>

#include <algorithm>
#include <atomic>
#include <functional>
#include <limits>
#include <map>
#include <mutex>
#include <tuple>
#include <unordered_map>

namespace qdrantd::metrics {

namespace {

constexpr std::size_t kAverageWindow = 128;
/// With more threads than this, some of them share a cache.
constexpr std::size_t kCacheSlots = 64;
/// A cache that reaches this size is cleared.
constexpr std::size_t kCachedSeriesMax = 4096;
/// How often idle collections are evicted while the series limit is reached.
constexpr Duration kSweepInterval = std::chrono::seconds(10);

std::uint32_t micros_of(Duration latency) {
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(latency).count();
    constexpr std::int64_t kMicrosMax = std::numeric_limits<std::uint32_t>::max();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(micros, 0, kMicrosMax));
}

std::size_t bucket_of(std::uint32_t micros) {
    const auto seconds = static_cast<double>(micros) / 1e6;
    const auto* found =
        std::lower_bound(kLatencyBucketBounds.begin(), kLatencyBucketBounds.end(), seconds);
    return static_cast<std::size_t>(found - kLatencyBucketBounds.begin());
}

/// The statistics of one series. The fields are updated without a lock, so a reader may see a
/// request in some of them but not yet in others.
class Series {
  public:
    void add(std::uint32_t micros, std::int64_t now) {
        buckets_[bucket_of(micros)].fetch_add(1, std::memory_order_relaxed);
        total_.fetch_add(micros, std::memory_order_relaxed);
        last_.store(now, std::memory_order_relaxed);
        const auto index = next_.fetch_add(1, std::memory_order_relaxed) % kAverageWindow;
        recent_[index].store(micros, std::memory_order_relaxed);
        auto shortest = shortest_.load(std::memory_order_relaxed);
        while (micros < shortest && !shortest_.compare_exchange_weak(shortest, micros)) {
        }
        auto longest = longest_.load(std::memory_order_relaxed);
        while (micros > longest && !longest_.compare_exchange_weak(longest, micros)) {
        }
    }

    [[nodiscard]] LatencyStatistics read() const {
        LatencyStatistics latency;
        for (std::size_t i = 0; i < buckets_.size(); ++i)
            latency.count += latency.buckets[i] = buckets_[i].load(std::memory_order_relaxed);
        latency.total = total_.load(std::memory_order_relaxed);
        latency.last = last_.load(std::memory_order_relaxed);
        latency.longest = longest_.load(std::memory_order_relaxed);
        latency.shortest =
            std::min<std::uint64_t>(latency.longest, shortest_.load(std::memory_order_relaxed));
        const auto samples = std::min<std::uint64_t>(next_.load(), kAverageWindow);
        std::uint64_t sum = 0;
        for (std::size_t i = 0; i < samples; ++i)
            sum += recent_[i].load(std::memory_order_relaxed);
        latency.average = samples > 0 ? sum / samples : 0;
        return latency;
    }

    [[nodiscard]] std::int64_t last() const { return last_.load(std::memory_order_relaxed); }

  private:
    std::array<std::atomic<std::uint64_t>, kLatencyBucketBounds.size() + 1> buckets_{};
    std::atomic<std::uint64_t> total_{0};
    std::atomic<std::uint64_t> next_{0};
    std::atomic<std::int64_t> last_{0};
    std::atomic<std::uint32_t> shortest_{std::numeric_limits<std::uint32_t>::max()};
    std::atomic<std::uint32_t> longest_{0};
    std::array<std::atomic<std::uint32_t>, kAverageWindow> recent_{};
};
using SeriesPtr = std::shared_ptr<Series>;

/// The order of the fields is the order in which series are reported.
struct SeriesKey {
    std::string_view endpoint, method;
    int status = 0;
    auto operator<=>(const SeriesKey&) const = default;
};
using SeriesMap = std::map<SeriesKey, SeriesPtr>;

/// The key of a per-thread cache. Endpoints and methods are static, so they compare by address.
template <typename Text>
struct CacheKey {
    const char* endpoint;
    const char* method;
    int status;
    Text collection;
};
using OwnedCacheKey = CacheKey<std::string>;
using CacheKeyView = CacheKey<std::string_view>;

struct CacheKeyHash {
    using is_transparent = void;
    std::size_t operator()(const auto& name) const {
        constexpr std::size_t kMultiplier = 0x9E3779B97F4A7C15;
        auto hash = std::hash<std::string_view>()(name.collection);
        hash = (hash ^ reinterpret_cast<std::uintptr_t>(name.endpoint)) * kMultiplier;
        hash = (hash ^ reinterpret_cast<std::uintptr_t>(name.method)) * kMultiplier;
        return (hash ^ static_cast<std::size_t>(name.status)) * kMultiplier;
    }
};
struct CacheKeyEqual {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const {
        return a.endpoint == b.endpoint && a.method == b.method && a.status == b.status &&
               std::string_view(a.collection) == std::string_view(b.collection);
    }
};

struct SeriesPair {
    SeriesPtr overall;
    SeriesPtr per_collection;  // null if the request names no collection
};

/// The series cache of one thread, or of a few. Its lock is almost never contended.
struct alignas(64) CacheSlot {
    std::mutex mutex;
    std::uint64_t generation = 0;
    std::unordered_map<OwnedCacheKey, SeriesPair, CacheKeyHash, CacheKeyEqual> entries;
};

std::size_t thread_cache_slot() {
    static std::atomic<std::size_t> threads{0};
    thread_local const std::size_t thread_index = threads.fetch_add(1, std::memory_order_relaxed);
    return thread_index % kCacheSlots;
}

std::vector<EndpointStatistics> to_statistics(std::string_view collection,
                                              const SeriesMap& series_map) {
    std::vector<EndpointStatistics> all;
    all.reserve(series_map.size());
    for (const auto& [key, series] : series_map) {
        all.push_back({std::string(key.method), std::string(key.endpoint), key.status,
                       std::string(collection), series->read()});
    }
    return all;
}

}  // namespace

struct RequestStatistics::Impl {
    Impl(Limits initial_limits, const Clock& time_source)
        : limits(initial_limits), clock(time_source) {}

    /// REQUIRES: `mutex` is held, here and in the next two methods.
    SeriesPtr find(SeriesMap& series_map, const SeriesKey& key) {
        auto& series = series_map[key];
        if (!series) series = std::make_shared<Series>();
        return series;
    }

    void evict_idle() {
        const auto now = clock.now();
        if (now < next_sweep) return;
        next_sweep = now + kSweepInterval;
        const auto oldest =
            clock.wall_micros() -
            std::chrono::duration_cast<std::chrono::microseconds>(limits.idle).count();
        for (auto it = collections.begin(); it != collections.end();) {
            const auto& series_map = it->second;
            const bool idle =
                std::all_of(series_map.begin(), series_map.end(),
                            [&](const auto& entry) { return entry.second->last() < oldest; });
            if (!idle) {
                ++it;
                continue;
            }
            series_count -= series_map.size();
            it = collections.erase(it);
            generation.fetch_add(1);
        }
    }

    SeriesPtr find_collection_series(const RequestSample& sample, const SeriesKey& key) {
        auto collection = collections.find(sample.collection);
        if (collection != collections.end()) {
            const auto found = collection->second.find(key);
            if (found != collection->second.end()) return found->second;
        }
        if (series_count >= limits.series) {
            evict_idle();
            collection = collections.find(sample.collection);
        }
        const bool is_new = collection == collections.end();
        if (series_count >= limits.series || (is_new && !sample.succeeded))
            return find(others, key);
        if (is_new) {
            collection = collections.emplace(sample.collection, SeriesMap()).first;
            // Caches may still map this collection's failures to the overflow series.
            generation.fetch_add(1);
        }
        ++series_count;
        return find(collection->second, key);
    }

    SeriesPair find_both(const RequestSample& sample) {
        const SeriesKey key{sample.endpoint, sample.method, sample.status};
        const std::lock_guard lock(mutex);
        return {find(all, key),
                sample.collection.empty() ? nullptr : find_collection_series(sample, key)};
    }

    const Limits limits;
    const Clock& clock;
    std::array<CacheSlot, kCacheSlots> caches;
    /// Incremented to invalidate all caches.
    std::atomic<std::uint64_t> generation{0};

    // Guards the members below. Never lock a cache while holding it.
    mutable std::mutex mutex;
    SeriesMap all;
    std::map<std::string, SeriesMap, std::less<>> collections;
    SeriesMap others;
    std::size_t series_count = 0;  // in `collections`
    TimePoint next_sweep{};
};

RequestStatistics::RequestStatistics(Limits limits, const Clock& clock)
    : impl_(std::make_unique<Impl>(limits, clock)) {}
RequestStatistics::~RequestStatistics() = default;

void RequestStatistics::record(const RequestSample& sample) {
    const auto micros = micros_of(sample.latency);
    const auto now = impl_->clock.wall_micros();
    const CacheKeyView name{sample.endpoint.data(), sample.method.data(), sample.status,
                            sample.collection};
    auto& cache = impl_->caches[thread_cache_slot()];
    const std::lock_guard lock(cache.mutex);
    const auto generation = impl_->generation.load(std::memory_order_acquire);
    if (cache.generation != generation || cache.entries.size() >= kCachedSeriesMax) {
        cache.entries.clear();
        cache.generation = generation;
    }
    auto found = cache.entries.find(name);
    if (found == cache.entries.end()) {
        OwnedCacheKey owned{name.endpoint, name.method, name.status, std::string(name.collection)};
        found = cache.entries.emplace(std::move(owned), impl_->find_both(sample)).first;
    }
    found->second.overall->add(micros, now);
    if (found->second.per_collection) found->second.per_collection->add(micros, now);
}

std::vector<EndpointStatistics> RequestStatistics::read() const {
    const std::lock_guard lock(impl_->mutex);
    return to_statistics({}, impl_->all);
}

std::vector<EndpointStatistics> RequestStatistics::read_by_collection() const {
    const std::lock_guard lock(impl_->mutex);
    auto result = to_statistics(kOtherCollections, impl_->others);
    for (const auto& [collection, series_map] : impl_->collections) {
        auto more = to_statistics(collection, series_map);
        std::move(more.begin(), more.end(), std::back_inserter(result));
    }
    return result;
}

}  // namespace qdrantd::metrics
