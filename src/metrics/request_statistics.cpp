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

constexpr std::size_t kAveraged = 128;
/// Threads beyond these share a place with others.
constexpr std::size_t kPlaces = 64;
/// Of series that a thread remembers.
constexpr std::size_t kRememberedMax = 4096;
/// How often idle collections are looked for while there is no room.
constexpr Duration kSweepEvery = std::chrono::seconds(10);

std::uint32_t micros_of(Duration latency) {
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(latency).count();
    constexpr std::int64_t kMost = std::numeric_limits<std::uint32_t>::max();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(micros, 0, kMost));
}

std::size_t part_of(std::uint32_t micros) {
    const auto seconds = static_cast<double>(micros) / 1e6;
    const auto* found = std::lower_bound(kLatencyBucketBounds.begin(), kLatencyBucketBounds.end(), seconds);
    return static_cast<std::size_t>(found - kLatencyBucketBounds.begin());
}

/// The answers of one kind. Its numbers are written without a lock, so that a reader may see one of
/// a request that the others lack yet.
class Series {
  public:
    void add(std::uint32_t micros, std::int64_t now) {
        in_[part_of(micros)].fetch_add(1, std::memory_order_relaxed);
        total_.fetch_add(micros, std::memory_order_relaxed);
        last_.store(now, std::memory_order_relaxed);
        const auto place = next_.fetch_add(1, std::memory_order_relaxed) % kAveraged;
        recent_[place].store(micros, std::memory_order_relaxed);
        auto shortest = shortest_.load(std::memory_order_relaxed);
        while (micros < shortest && !shortest_.compare_exchange_weak(shortest, micros)) {
        }
        auto longest = longest_.load(std::memory_order_relaxed);
        while (micros > longest && !longest_.compare_exchange_weak(longest, micros)) {
        }
    }

    [[nodiscard]] LatencyStatistics read() const {
        LatencyStatistics latency;
        for (std::size_t i = 0; i < in_.size(); ++i)
            latency.count += latency.buckets[i] = in_[i].load(std::memory_order_relaxed);
        latency.total = total_.load(std::memory_order_relaxed);
        latency.last = last_.load(std::memory_order_relaxed);
        latency.longest = longest_.load(std::memory_order_relaxed);
        latency.shortest =
            std::min<std::uint64_t>(latency.longest, shortest_.load(std::memory_order_relaxed));
        const auto known = std::min<std::uint64_t>(next_.load(), kAveraged);
        std::uint64_t sum = 0;
        for (std::size_t i = 0; i < known; ++i)
            sum += recent_[i].load(std::memory_order_relaxed);
        latency.average = known > 0 ? sum / known : 0;
        return latency;
    }

    [[nodiscard]] std::int64_t last() const { return last_.load(std::memory_order_relaxed); }

  private:
    std::array<std::atomic<std::uint64_t>, kLatencyBucketBounds.size() + 1> in_{};
    std::atomic<std::uint64_t> total_{0};
    std::atomic<std::uint64_t> next_{0};
    std::atomic<std::int64_t> last_{0};
    std::atomic<std::uint32_t> shortest_{std::numeric_limits<std::uint32_t>::max()};
    std::atomic<std::uint32_t> longest_{0};
    std::array<std::atomic<std::uint32_t>, kAveraged> recent_{};
};
using SeriesPtr = std::shared_ptr<Series>;

/// Sorted as readers get them.
struct Kind {
    std::string_view endpoint, method;
    int status = 0;
    auto operator<=>(const Kind&) const = default;
};
using Kinds = std::map<Kind, SeriesPtr>;

/// What a thread knows a series by. The texts of a door's tables are told apart by their places.
template <typename Text>
struct Name {
    const char* endpoint;
    const char* method;
    int status;
    Text collection;
};
using KeptName = Name<std::string>;
using AskedName = Name<std::string_view>;

struct NameHash {
    using is_transparent = void;
    std::size_t operator()(const auto& name) const {
        constexpr std::size_t kOdd = 0x9E3779B97F4A7C15;
        auto hash = std::hash<std::string_view>()(name.collection);
        hash = (hash ^ reinterpret_cast<std::uintptr_t>(name.endpoint)) * kOdd;
        hash = (hash ^ reinterpret_cast<std::uintptr_t>(name.method)) * kOdd;
        return (hash ^ static_cast<std::size_t>(name.status)) * kOdd;
    }
};
struct NameEqual {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const {
        return a.endpoint == b.endpoint && a.method == b.method && a.status == b.status &&
               std::string_view(a.collection) == std::string_view(b.collection);
    }
};

struct Found {
    SeriesPtr of_all;
    SeriesPtr of_collection;  // null: the request named none
};

/// What one thread, or a few, remember. Its lock is free nearly always.
struct alignas(64) Place {
    std::mutex mutex;
    std::uint64_t round = 0;
    std::unordered_map<KeptName, Found, NameHash, NameEqual> known;
};

std::size_t place_of_thread() {
    static std::atomic<std::size_t> threads{0};
    thread_local const std::size_t mine = threads.fetch_add(1, std::memory_order_relaxed);
    return mine % kPlaces;
}

std::vector<EndpointStatistics> list(std::string_view collection, const Kinds& kinds) {
    std::vector<EndpointStatistics> all;
    all.reserve(kinds.size());
    for (const auto& [kind, series] : kinds) {
        all.push_back({std::string(kind.method), std::string(kind.endpoint), kind.status,
                       std::string(collection), series->read()});
    }
    return all;
}

}  // namespace

struct RequestStatistics::Impl {
    Impl(Limits given, const Clock& with) : limits(given), clock(with) {}

    /// REQUIRES: the lock is held, as in all that follow.
    SeriesPtr find(Kinds& kinds, const Kind& kind) {
        auto& series = kinds[kind];
        if (!series) series = std::make_shared<Series>();
        return series;
    }

    void forget_idle() {
        const auto now = clock.now();
        if (now < next_sweep) return;
        next_sweep = now + kSweepEvery;
        const auto oldest =
            clock.wall_micros() -
            std::chrono::duration_cast<std::chrono::microseconds>(limits.idle).count();
        for (auto it = collections.begin(); it != collections.end();) {
            const auto& kinds = it->second;
            const bool idle = std::all_of(kinds.begin(), kinds.end(), [&](const auto& one) {
                return one.second->last() < oldest;
            });
            if (!idle) {
                ++it;
                continue;
            }
            kept -= kinds.size();
            it = collections.erase(it);
            round.fetch_add(1);
        }
    }

    SeriesPtr find_of_collection(const RequestSample& answered, const Kind& kind) {
        auto known = collections.find(answered.collection);
        if (known != collections.end()) {
            const auto found = known->second.find(kind);
            if (found != known->second.end()) return found->second;
        }
        if (kept >= limits.series) {
            forget_idle();
            known = collections.find(answered.collection);
        }
        const bool is_new = known == collections.end();
        if (kept >= limits.series || (is_new && !answered.succeeded)) return find(others, kind);
        if (is_new) {
            known = collections.emplace(answered.collection, Kinds()).first;
            // Its failures are no longer counted with those of others.
            round.fetch_add(1);
        }
        ++kept;
        return find(known->second, kind);
    }

    Found find_both(const RequestSample& answered) {
        const Kind kind{answered.endpoint, answered.method, answered.status};
        const std::lock_guard lock(mutex);
        return {find(all, kind),
                answered.collection.empty() ? nullptr : find_of_collection(answered, kind)};
    }

    const Limits limits;
    const Clock& clock;
    std::array<Place, kPlaces> places;
    /// Goes up when places must not trust what they remember.
    std::atomic<std::uint64_t> round{0};

    mutable std::mutex mutex;  // guards what follows; never locks a place while it is held
    Kinds all;
    std::map<std::string, Kinds, std::less<>> collections;
    Kinds others;
    std::size_t kept = 0;  // series in `collections`
    TimePoint next_sweep{};
};

RequestStatistics::RequestStatistics(Limits limits, const Clock& clock)
    : impl_(std::make_unique<Impl>(limits, clock)) {}
RequestStatistics::~RequestStatistics() = default;

void RequestStatistics::record(const RequestSample& answered) {
    const auto micros = micros_of(answered.latency);
    const auto now = impl_->clock.wall_micros();
    const AskedName name{answered.endpoint.data(), answered.method.data(), answered.status,
                         answered.collection};
    auto& place = impl_->places[place_of_thread()];
    const std::lock_guard lock(place.mutex);
    const auto round = impl_->round.load(std::memory_order_acquire);
    if (place.round != round || place.known.size() >= kRememberedMax) {
        place.known.clear();
        place.round = round;
    }
    auto found = place.known.find(name);
    if (found == place.known.end()) {
        KeptName kept{name.endpoint, name.method, name.status, std::string(name.collection)};
        found = place.known.emplace(std::move(kept), impl_->find_both(answered)).first;
    }
    found->second.of_all->add(micros, now);
    if (found->second.of_collection) found->second.of_collection->add(micros, now);
}

std::vector<EndpointStatistics> RequestStatistics::read() const {
    const std::lock_guard lock(impl_->mutex);
    return list({}, impl_->all);
}

std::vector<EndpointStatistics> RequestStatistics::read_by_collection() const {
    const std::lock_guard lock(impl_->mutex);
    auto answers = list(kOtherCollections, impl_->others);
    for (const auto& [collection, kinds] : impl_->collections) {
        auto more = list(collection, kinds);
        std::move(more.begin(), more.end(), std::back_inserter(answers));
    }
    return answers;
}

}  // namespace qdrantd::metrics
