// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/cluster_clock.hpp>

#include <algorithm>

namespace qdrantd::cluster {

namespace {

std::int64_t to_micros(TimePoint time) {
    return std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
}

replication::WriteTime to_write_time(std::int64_t micros) {
    return replication::WriteTime(static_cast<std::uint64_t>(std::max<std::int64_t>(micros, 1)));
}

/// Larger values are implausible, and adding to them could overflow.
bool is_valid_time(replication::WriteTime time) {
    return time.value != 0 && time.value <= std::uint64_t{1} << 62U;
}

}  // namespace

void ClusterClock::restore(replication::WriteTime time, TimePoint monotonic) {
    if (!is_valid_time(time)) return;
    restored_offset_ = static_cast<std::int64_t>(time.value) - to_micros(monotonic);
}

void ClusterClock::observe(replication::WriteTime remote, TimePoint monotonic) {
    if (!is_valid_time(remote)) return;
    const auto offset = static_cast<std::int64_t>(remote.value) - to_micros(monotonic);
    auto current = offset_.load();
    while (current < offset && !offset_.compare_exchange_weak(current, offset)) {
    }
}

replication::WriteTime ClusterClock::now(TimePoint monotonic, std::int64_t wall) const {
    auto offset = offset_.load();
    if (offset == kUnset) offset = restored_offset_.load();
    return to_write_time(offset == kUnset ? wall : to_micros(monotonic) + offset);
}

replication::WriteTime ClusterClock::advertised(TimePoint monotonic) const {
    const auto offset = offset_.load();
    return offset == kUnset ? replication::WriteTime()
                            : to_write_time(to_micros(monotonic) + offset);
}

replication::WriteTime ClusterClock::now() const {
    return now(SystemClock::boot_now(), SystemClock::instance().wall_micros());
}

}  // namespace qdrantd::cluster
