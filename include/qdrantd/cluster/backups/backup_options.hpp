// SPDX-License-Identifier: Apache-2.0
// The configured target and schedule of backups.
// Errors: kBadInput for a malformed schedule.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/transfer/s3_target.hpp>

namespace qdrantd::cluster {

/// Either a fixed interval, or a time of day in UTC.
struct BackupSchedule {
    std::chrono::seconds period{0};
    std::optional<std::chrono::seconds> at = {};  // since midnight; `period` is then a day
    bool operator==(const BackupSchedule&) const = default;
};

/// Accepts an interval such as `30m`, `6h` or `2d`, or a time of day such as `02:30`.
Result<BackupSchedule> parse_schedule(std::string_view text);
/// Returns when the next backup is due if the last one began at `last`, in Unix seconds.
std::int64_t next_backup_time(const BackupSchedule& schedule, std::int64_t last);

struct BackupOptions {
    std::string directory;  // must be shared by all peers
    std::optional<S3Target> s3;
    std::optional<BackupSchedule> schedule;
    std::uint32_t keep = 0;  // the number of newest backups to retain; 0 retains all
    bool verify = false;     // read each new backup back to verify it
    [[nodiscard]] bool has_target() const { return !directory.empty() || s3; }
};

}  // namespace qdrantd::cluster
