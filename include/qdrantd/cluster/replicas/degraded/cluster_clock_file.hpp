// SPDX-License-Identifier: Apache-2.0
// Persists the cluster clock across restarts. The cluster clock ignores corrections of any wall
// clock, so a peer that restarts during a partition needs its stored offset to order its writes
// against those of the other side. The format is in docs/formats/collection-directories.md.
// How to use: load() at start-up, then tick() several times a second.
// Thread safety: one thread calls both. The file is written on the executor, which must stop before
// this object is destroyed.
// Errors: logged.
// Units: microseconds.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>

namespace qdrantd::cluster {

class ClusterClockFile {
  public:
    /// Both clocks of this machine at one moment.
    struct Clocks {
        TimePoint monotonic;
        std::int64_t wall = 0;
        static Clocks read();
    };

    /// `boot_id` identifies the running kernel; empty if unknown.
    ClusterClockFile(const std::string& storage_path, std::string boot_id, ClusterClock& time,
                     Executor& writer);

    void load(Clocks now = Clocks::read());
    /// Saves the offsets if they moved, and reports a large offset from the wall clock.
    void tick(Clocks now = Clocks::read());

  private:
    /// The cluster clock minus each local clock.
    struct Offsets {
        std::int64_t monotonic = 0;
        std::int64_t wall = 0;
    };
    void save(Offsets offsets);

    const std::string path_;
    const std::string boot_id_;
    ClusterClock& time_;
    Executor& writer_;
    std::optional<Offsets> saved_;
    std::optional<TimePoint> attempted_;
    bool large_offset_ = false;
    std::atomic<bool> saving_ = false;
    std::atomic<bool> failed_ = false;  // whether the last save failed
};

}  // namespace qdrantd::cluster
