// SPDX-License-Identifier: Apache-2.0
// Names of the files of the audit log: one for each day or hour, UTC. Thread safety: pure
// functions. Units: seconds since 1970.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/audit/audit_log.hpp>

namespace qdrantd::audit {

inline constexpr std::int64_t kSecond = 1'000'000;  // in microseconds, as lines have them

/// A file has the lines from `begin` until before `end`.
struct LogFile {
    std::string name;
    std::int64_t begin = 0;
    std::int64_t end = 0;
    bool operator==(const LogFile&) const = default;
};

LogFile file_at(Rotation rotation, std::int64_t seconds);
/// Nothing for files of others.
std::optional<LogFile> read_file_name(std::string_view name);
/// Newest first.
void sort_files(std::vector<LogFile>& files);
/// Those that are too many, the oldest ones. REQUIRES: sorted.
std::vector<LogFile> expired_files(const std::vector<LogFile>& files, std::size_t most);

/// What a folder has, newest first.
Result<std::vector<LogFile>> find_files(const std::string& directory);

}  // namespace qdrantd::audit
