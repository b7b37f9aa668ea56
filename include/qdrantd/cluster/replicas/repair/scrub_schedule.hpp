// SPDX-License-Identifier: Apache-2.0
// When the copies of which shard are compared next: soon after the shard or its set changed, seldom
// while it rests, and so that all walks together take a fixed share of one processor. How to use:
// poll() with all shards that reign here, then next(); on_finished() with the outcome. Pure: time is
// handed in. Thread safety: none. Errors: none.
// Source: docs/decisions/0015-copies-compared-in-the-background.md.
#pragma once

#include <map>
#include <optional>

#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

class ScrubSchedule {
  public:
    struct Options {
        /// After a shard was seen first: it may be filled just now.
        Duration first = std::chrono::seconds(15);
        /// Of a shard that changed since its copies were equal, and of one that did not: at least
        /// so long, and so many times what all walks took, between two comparisons.
        Duration changed_interval = std::chrono::seconds(10);
        std::uint32_t changed_cost_factor = 50;
        Duration idle_interval = std::chrono::seconds(30);
        std::uint32_t idle_cost_factor = 1000;
        /// A difference is to be found and mended within a minute, where `changed_cost_factor` allow it.
        Duration idle_interval_max = std::chrono::seconds(40);
        Duration retry_interval = std::chrono::seconds(2);  // without a verdict, or to confirm one
        Duration retry_interval_max = std::chrono::minutes(1);
        Duration interval_max = std::chrono::hours(24 * 7);
        Duration lead_time = std::chrono::milliseconds(500);  // for all copies to hear of the operation
    };
    /// What a shard is known by.
    struct State {
        replication::SetVersion set;
        OpSeq applied;
        bool operator==(const State&) const = default;
    };
    struct ScrubTarget {
        GlobalShardId shard;
        State at;  // its operation is the one after which the copies are compared
    };

    ScrubSchedule() : ScrubSchedule(Options{}) {}
    explicit ScrubSchedule(const Options& options) : options_(options) {}

    /// All shards that are to be compared, as they are now.
    void poll(const std::map<GlobalShardId, State>& shards, TimePoint now);
    [[nodiscard]] std::optional<ScrubTarget> next(TimePoint now) const;
    /// `duration`: the longest walk.
    void on_finished(const ScrubTarget& chosen, ScrubVerdict::Kind kind, Duration duration, TimePoint now);

  private:
    struct ShardEntry {
        State state;
        State equal;  // at the last comparison that found the copies equal
        OpSeq counted_from;
        TimePoint counted{};
        double per_second = 0;  // operations, of the last second
        TimePoint since{};      // of the end of the last comparison, or seen first
        Duration duration{};
        std::optional<ScrubVerdict::Kind> last;
        std::uint32_t inconclusive_count = 0;  // comparisons without a verdict in a row
    };
    [[nodiscard]] TimePoint due(const ShardEntry& one) const;

    const Options options_;
    std::map<GlobalShardId, ShardEntry> shards_;
};

}  // namespace qdrantd::cluster
