// SPDX-License-Identifier: Apache-2.0
// The cluster clock, which orders conflicting writes from both sides of a partition (last write
// wins); see docs/internals/replication.md. It is the latest time received from any peer, advanced
// by the local monotonic clock. The wall clock is used only until a time has been received or
// restored, so peers differ by no more than the drift of their clocks.
// How to use: observe() the times that peers send, stamp local writes with now(), and send
// advertised() to the other peers.
// Thread safety: all methods.
// Units: microseconds, since the Unix epoch if the source of the time was set correctly.
#pragma once

#include <atomic>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::cluster {

class ClusterClock {
  public:
    /// `monotonic` must keep running while the machine is suspended.
    void observe(replication::WriteTime remote, TimePoint monotonic);
    /// Restores the time that an earlier process saved. It is used only until observe() is called.
    void restore(replication::WriteTime time, TimePoint monotonic);
    /// `wall` is in microseconds since the Unix epoch.
    [[nodiscard]] replication::WriteTime now(TimePoint monotonic, std::int64_t wall) const;
    /// Returns 0 until a time has been observed, so that no peer follows an unconfirmed local
    /// clock.
    [[nodiscard]] replication::WriteTime advertised(TimePoint monotonic) const;

    [[nodiscard]] replication::WriteTime now() const;

  private:
    static constexpr std::int64_t kUnset = INT64_MIN;
    std::atomic<std::int64_t> offset_ = kUnset;  // from the monotonic clock
    std::atomic<std::int64_t> restored_offset_ = kUnset;
};

}  // namespace qdrantd::cluster
