// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>

#include <algorithm>
#include <cmath>

namespace qdrantd::cluster {

namespace {

constexpr Duration kRateOver = std::chrono::seconds(1);

}  // namespace

void ScrubSchedule::poll(const std::map<GlobalShardId, State>& shards, TimePoint now) {
    std::erase_if(shards_, [&](const auto& one) { return !shards.contains(one.first); });
    for (const auto& [shard, state] : shards) {
        const auto [at, is_new] = shards_.try_emplace(shard);
        auto& one = at->second;
        one.state = state;
        if (is_new) {
            one.since = one.counted = now;
            one.counted_from = state.applied;
        }
        if (now - one.counted < kRateOver) continue;
        const auto seconds = std::chrono::duration<double>(now - one.counted).count();
        const auto grown = state.applied.value - std::min(one.counted_from, state.applied).value;
        one.per_second = static_cast<double>(grown) / seconds;
        one.counted = now;
        one.counted_from = state.applied;
    }
}

TimePoint ScrubSchedule::due(const ShardEntry& one) const {
    if (!one.last) return one.since + options_.first;
    if (*one.last == ScrubVerdict::Kind::kDifferent) return one.since + options_.retry_interval;
    if (*one.last == ScrubVerdict::Kind::kNone) {
        auto rest = options_.retry_interval;
        for (std::uint32_t i = 1; i < one.inconclusive_count && rest < options_.retry_interval_max; ++i)
            rest *= 2;
        return one.since + std::min(rest, options_.retry_interval_max);
    }
    const auto share = [&](std::uint32_t times) {
        // In seconds, for the product may be long.
        const auto rest = std::chrono::duration<double>(one.duration).count() *
                          static_cast<double>(times * shards_.size());
        const auto most = std::chrono::duration<double>(options_.interval_max).count();
        return std::chrono::duration_cast<Duration>(
            std::chrono::duration<double>(std::min(rest, most)));
    };
    const auto least = share(options_.changed_cost_factor);
    if (one.state != one.equal) return one.since + std::max(options_.changed_interval, least);
    const auto seldom = std::min(share(options_.idle_cost_factor), options_.idle_interval_max);
    return one.since + std::max({options_.idle_interval, seldom, least});
}

std::optional<ScrubSchedule::ScrubTarget> ScrubSchedule::next(TimePoint now) const {
    const std::pair<const GlobalShardId, ShardEntry>* chosen = nullptr;
    for (const auto& one : shards_) {
        const auto at = due(one.second);
        if (at <= now && (chosen == nullptr || at < due(chosen->second))) chosen = &one;
    }
    if (chosen == nullptr) return std::nullopt;
    const auto& one = chosen->second;
    const auto lead_time =
        std::ceil(one.per_second * std::chrono::duration<double>(options_.lead_time).count());
    const OpSeq at(one.state.applied.value + static_cast<std::uint64_t>(lead_time));
    return ScrubTarget{chosen->first, {one.state.set, at}};
}

void ScrubSchedule::on_finished(const ScrubTarget& chosen, ScrubVerdict::Kind kind, Duration duration,
                           TimePoint now) {
    const auto at = shards_.find(chosen.shard);
    if (at == shards_.end()) return;
    auto& one = at->second;
    one.since = now;
    one.duration = std::max(duration, Duration::zero());
    one.last = kind;
    one.inconclusive_count = kind == ScrubVerdict::Kind::kNone ? one.inconclusive_count + 1 : 0;
    if (kind == ScrubVerdict::Kind::kEqual) one.equal = chosen.at;
}

}  // namespace qdrantd::cluster
