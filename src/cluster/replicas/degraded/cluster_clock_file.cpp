// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/cluster_clock_file.hpp>

#include <cstdlib>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kTimeFileVersion = 1;
constexpr std::size_t kTimeFileChecksumBytes = 8;
/// Smaller changes of an offset are not worth an fsync.
constexpr std::int64_t kOffsetToleranceMicros = 100'000;
constexpr std::int64_t kLargeOffsetMicros = 5'000'000;
constexpr Duration kTimeFileRetryInterval = std::chrono::seconds(10);

std::int64_t monotonic_micros(TimePoint time) {
    return std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
}

}  // namespace

ClusterClockFile::Clocks ClusterClockFile::Clocks::read() {
    return {SystemClock::boot_now(), SystemClock::instance().wall_micros()};
}

ClusterClockFile::ClusterClockFile(const std::string& storage_path, std::string boot_id,
                                   ClusterClock& time, Executor& writer)
    : path_(storage_path + "/common-time"),
      boot_id_(std::move(boot_id)),
      time_(time),
      writer_(writer) {}

void ClusterClockFile::load(Clocks now) {
    const auto bytes = storage::read_file(path_);
    if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) return;
    const std::string_view content = bytes.ok() ? std::string_view(*bytes) : std::string_view();
    ByteReader in(content);
    const auto version = in.u8();
    const std::string boot_id(in.str());
    const auto monotonic = in.u64();
    const auto wall = in.u64();
    const auto checksum = in.u64();
    if (!in.ok() || !in.at_end() || version != kTimeFileVersion ||
        checksum != checksum64(content.substr(0, content.size() - kTimeFileChecksumBytes))) {
        log_warn("cluster", "common_time_unreadable",
                 "file={} error={:?} effect=\"the wall clock is used until a leader responds\"",
                 path_, bytes.ok() ? "the file is corrupt" : describe(bytes.error()));
        return;
    }
    // Until the machine reboots, its monotonic clock is immune to corrections of the wall clock.
    const bool same_boot = !boot_id.empty() && boot_id == boot_id_;
    const auto base = same_boot ? monotonic_micros(now.monotonic) : now.wall;
    const auto restored = static_cast<std::uint64_t>(base) + (same_boot ? monotonic : wall);
    time_.restore(replication::WriteTime(restored), now.monotonic);
}

void ClusterClockFile::tick(Clocks now) {
    const auto cluster_time = static_cast<std::int64_t>(time_.now(now.monotonic, now.wall).value);
    const Offsets offsets{cluster_time - monotonic_micros(now.monotonic), cluster_time - now.wall};
    gauge("qdrantd_cluster_clock_offset_seconds",
          "The cluster clock minus the wall clock of this peer.")
        .set(offsets.wall / 1'000'000);
    const bool large = std::abs(offsets.wall) >= kLargeOffsetMicros;
    if (large && !large_offset_) {
        log_warn("cluster", "clock_offset",
                 "offset_ms={} reason=\"the cluster clock differs from this wall clock; "
                 "check the time synchronization of all peers\"",
                 offsets.wall / 1000);
    }
    large_offset_ = large;
    const bool moved = !saved_ || std::abs(offsets.wall - saved_->wall) >= kOffsetToleranceMicros ||
                       std::abs(offsets.monotonic - saved_->monotonic) >= kOffsetToleranceMicros;
    const bool due =
        failed_ && attempted_ ? now.monotonic - *attempted_ >= kTimeFileRetryInterval : moved;
    if (!due || saving_.exchange(true)) return;
    saved_ = offsets;
    attempted_ = now.monotonic;
    if (writer_.post([this, offsets] { save(offsets); }).ok()) return;
    saved_.reset();
    saving_ = false;
}

void ClusterClockFile::save(Offsets offsets) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kTimeFileVersion);
    out.str(boot_id_);
    out.u64(static_cast<std::uint64_t>(offsets.monotonic));
    out.u64(static_cast<std::uint64_t>(offsets.wall));
    out.u64(checksum64(bytes));
    const auto written = storage::write_file_durably(path_, bytes);
    if (!failed_.exchange(!written.ok()) && !written.ok())
        log_warn("cluster", "common_time_not_saved", "error={:?}", describe(written.error()));
    saving_ = false;
}

}  // namespace qdrantd::cluster
