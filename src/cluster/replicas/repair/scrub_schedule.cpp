// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>

#include <algorithm>
#include <cmath>

namespace qdrantd::cluster {

namespace {

constexpr Duration kWriteRateWindow = std::chrono::seconds(1);

}  // namespace

void ScrubSchedule::poll(const std::map<GlobalShardId, State>& shards, TimePoint now) {
    std::erase_if(shards_, [&](const auto& entry) { return !shards.contains(entry.first); });
    for (const auto& [shard, state] : shards) {
        const auto [it, is_new] = shards_.try_emplace(shard);
        auto& entry = it->second;
        entry.state = state;
        if (is_new) {
            entry.since = entry.counted = now;
            entry.counted_from = state.applied;
        }
        if (now - entry.counted < kWriteRateWindow) continue;
        const auto seconds = std::chrono::duration<double>(now - entry.counted).count();
        const auto grown = state.applied.value - std::min(entry.counted_from, state.applied).value;
        entry.per_second = static_cast<double>(grown) / seconds;
        entry.counted = now;
        entry.counted_from = state.applied;
    }
}

TimePoint ScrubSchedule::due(const ShardEntry& entry) const {
    if (!entry.last) return entry.since + options_.first;
    if (*entry.last == ScrubVerdict::Kind::kDifferent) return entry.since + options_.retry_interval;
    if (*entry.last == ScrubVerdict::Kind::kNone) {
        auto delay = options_.retry_interval;
        for (std::uint32_t i = 1;
             i < entry.inconclusive_count && delay < options_.retry_interval_max; ++i)
            delay *= 2;
        return entry.since + std::min(delay, options_.retry_interval_max);
    }
    const auto share = [&](std::uint32_t times) {
        // Computed in floating-point seconds, because the product could overflow.
        const auto delay = std::chrono::duration<double>(entry.duration).count() *
                           static_cast<double>(times * shards_.size());
        const auto delay_max = std::chrono::duration<double>(options_.interval_max).count();
        return std::chrono::duration_cast<Duration>(
            std::chrono::duration<double>(std::min(delay, delay_max)));
    };
    const auto cost_delay = share(options_.changed_cost_factor);
    if (entry.state != entry.equal)
        return entry.since + std::max(options_.changed_interval, cost_delay);
    const auto idle_delay = std::min(share(options_.idle_cost_factor), options_.idle_interval_max);
    return entry.since + std::max({options_.idle_interval, idle_delay, cost_delay});
}

std::optional<ScrubSchedule::ScrubTarget> ScrubSchedule::next(TimePoint now) const {
    const std::pair<const GlobalShardId, ShardEntry>* chosen = nullptr;
    for (const auto& entry : shards_) {
        const auto at = due(entry.second);
        if (at <= now && (chosen == nullptr || at < due(chosen->second))) chosen = &entry;
    }
    if (chosen == nullptr) return std::nullopt;
    const auto& entry = chosen->second;
    const auto lead_time =
        std::ceil(entry.per_second * std::chrono::duration<double>(options_.lead_time).count());
    const OpSeq at(entry.state.applied.value + static_cast<std::uint64_t>(lead_time));
    return ScrubTarget{chosen->first, {entry.state.set, at}};
}

void ScrubSchedule::on_finished(const ScrubTarget& chosen, ScrubVerdict::Kind kind,
                                Duration duration, TimePoint now) {
    const auto it = shards_.find(chosen.shard);
    if (it == shards_.end()) return;
    auto& entry = it->second;
    entry.since = now;
    entry.duration = std::max(duration, Duration::zero());
    entry.last = kind;
    entry.inconclusive_count = kind == ScrubVerdict::Kind::kNone ? entry.inconclusive_count + 1 : 0;
    if (kind == ScrubVerdict::Kind::kEqual) entry.equal = chosen.at;
}

}  // namespace qdrantd::cluster
