// SPDX-License-Identifier: Apache-2.0
// Names the audit log files. There is one file per UTC day or hour.
// Units: seconds since the Unix epoch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/audit/audit_log.hpp>

namespace qdrantd::audit {

inline constexpr std::int64_t kSecond = 1'000'000;  // in microseconds, the unit of event times

/// A file holds the lines with a timestamp in [begin, end).
struct LogFile {
    std::string name;
    std::int64_t begin = 0;
    std::int64_t end = 0;
    bool operator==(const LogFile&) const = default;
};

LogFile file_at(Rotation rotation, std::int64_t seconds);
/// Returns nullopt if `name` is not the name of an audit log file.
std::optional<LogFile> read_file_name(std::string_view name);
/// Sorts newest first.
void sort_files(std::vector<LogFile>& files);
/// Returns all but the newest `files_max` files. REQUIRES: `files` is sorted.
std::vector<LogFile> expired_files(const std::vector<LogFile>& files, std::size_t files_max);

/// Lists the audit log files in `directory`, newest first.
Result<std::vector<LogFile>> find_files(const std::string& directory);

}  // namespace qdrantd::audit
