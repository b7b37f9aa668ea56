// SPDX-License-Identifier: Apache-2.0
// Schedules anti-entropy checks; see decision 0015. A shard is checked soon after its data or its
// replica set changed and rarely while it is idle, and all scans together use a fixed share of one
// CPU core.
// How to use: poll() with all shards whose primary is local, then next(), and on_finished() with
// the outcome. The schedule is pure: time is an argument.
// Thread safety: none.
#pragma once

#include <map>
#include <optional>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>

namespace qdrantd::cluster {

class ScrubSchedule {
  public:
    struct Options {
        /// The delay before the first check of a shard, which may still be resyncing.
        Duration first = std::chrono::seconds(15);
        /// The time between two checks, for a shard that has changed since its replicas were equal
        /// and for one that has not: at least the interval, and at least the cost factor times the
        /// estimated duration of scanning all shards.
        Duration changed_interval = std::chrono::seconds(10);
        std::uint32_t changed_cost_factor = 50;
        Duration idle_interval = std::chrono::seconds(30);
        std::uint32_t idle_cost_factor = 1000;
        /// Lets a mismatch be found and repaired within a minute, if `changed_cost_factor` allows.
        Duration idle_interval_max = std::chrono::seconds(40);
        /// After a check without a verdict, or to confirm a mismatch.
        Duration retry_interval = std::chrono::seconds(2);
        Duration retry_interval_max = std::chrono::minutes(1);
        Duration interval_max = std::chrono::hours(24 * 7);
        /// How far ahead the checked operation is chosen, so that all replicas get the request in
        /// time.
        Duration lead_time = std::chrono::milliseconds(500);
    };
    /// What identifies the content of a shard.
    struct State {
        replication::SetVersion set;
        OpSeq applied;
        bool operator==(const State&) const = default;
    };
    struct ScrubTarget {
        GlobalShardId shard;
        State at;  // the replicas are compared after this operation
    };

    ScrubSchedule() : ScrubSchedule(Options{}) {}
    explicit ScrubSchedule(const Options& options) : options_(options) {}

    /// Updates the current state of all shards that are to be checked.
    void poll(const std::map<GlobalShardId, State>& shards, TimePoint now);
    [[nodiscard]] std::optional<ScrubTarget> next(TimePoint now) const;
    /// `duration` is that of the longest scan.
    void on_finished(const ScrubTarget& chosen, ScrubVerdict::Kind kind, Duration duration,
                     TimePoint now);

  private:
    struct ShardEntry {
        State state;
        State equal;  // at the last check that found the replicas equal
        OpSeq counted_from;
        TimePoint counted{};
        double per_second = 0;  // the recent rate of operations
        TimePoint since{};      // when the last check ended, or the shard first appeared
        Duration duration{};
        std::optional<ScrubVerdict::Kind> last;
        std::uint32_t inconclusive_count = 0;  // consecutive checks without a verdict
    };
    [[nodiscard]] TimePoint due(const ShardEntry& entry) const;

    const Options options_;
    std::map<GlobalShardId, ShardEntry> shards_;
};

}  // namespace qdrantd::cluster
