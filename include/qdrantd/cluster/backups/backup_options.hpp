// SPDX-License-Identifier: Apache-2.0
// Where backups go and when they are made, as an operator sets it. Thread safety: values; pure
// functions. Errors: kBadInput for a schedule that does not read.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/cluster/backups/s3_target.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

/// Every so often, or once a day at a time of UTC.
struct BackupSchedule {
    std::chrono::seconds period{0};
    std::optional<std::chrono::seconds> at = {};  // since midnight; then `period` is a day
    bool operator==(const BackupSchedule&) const = default;
};

/// `30m`, `6h`, `2d`, or `02:30`.
Result<BackupSchedule> parse_schedule(std::string_view text);
/// When the next backup is due, if the last one began at `last`. Seconds since 1970.
std::int64_t next_backup_time(const BackupSchedule& schedule, std::int64_t last);

struct BackupOptions {
    std::string directory;  // that all peers see
    std::optional<S3Target> s3;
    std::optional<BackupSchedule> schedule;
    std::uint32_t keep = 0;  // newest backups; 0: all
    bool verify = false;     // read each new one back
    [[nodiscard]] bool has_target() const { return !directory.empty() || s3; }
};

}  // namespace qdrantd::cluster
