// SPDX-License-Identifier: Apache-2.0
// The common time of the peers, by which writes to one point on both sides of a split are told
// apart: the latest that this process heard, moved on by its monotonic clock. The wall clock is
// read only until somebody was heard or a time was restored, so peers differ by less than their
// clocks drift. How to use: observe() with what others tell; now() for what is logged here; advertised()
// for what others are to hear. Thread safety: all methods. Ownership: value. Errors: none. Units:
// microseconds, of the Unix epoch for who has the right time. Source: docs/replication.md, writes
// without a majority.
#pragma once

#include <atomic>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::cluster {

class ClusterClock {
  public:
    /// `monotonic` runs on while the machine is suspended.
    void observe(replication::WriteTime theirs, TimePoint monotonic);
    /// The time as an earlier process knew it. It is used only until a peer is heard.
    void restore(replication::WriteTime time, TimePoint monotonic);
    /// `wall`: microseconds since the Unix epoch.
    [[nodiscard]] replication::WriteTime now(TimePoint monotonic, std::int64_t wall) const;
    /// 0 where it comes from nobody but this process's own wall clock, which others do not follow.
    [[nodiscard]] replication::WriteTime advertised(TimePoint monotonic) const;

    [[nodiscard]] replication::WriteTime now() const;

  private:
    static constexpr std::int64_t kUnset = INT64_MIN;
    std::atomic<std::int64_t> offset_ = kUnset;  // of the monotonic clock
    std::atomic<std::int64_t> restored_offset_ = kUnset;
};

}  // namespace qdrantd::cluster
