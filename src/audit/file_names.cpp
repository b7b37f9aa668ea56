// SPDX-License-Identifier: Apache-2.0
#include "audit/file_names.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <tuple>

#include <fmt/format.h>

namespace qdrantd::audit {

namespace {

constexpr std::int64_t kHour = 3600;
constexpr std::int64_t kDay = 24 * kHour;
constexpr std::string_view kPrefix = "audit.";
constexpr std::string_view kSuffix = ".log";

std::string date_of(std::int64_t day) {
    const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day))};
    return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
}

std::optional<int> read_digits(std::string_view text) {
    int value = 0;
    const auto* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, value);
    if (read.ec != std::errc() || read.ptr != end || value < 0) return std::nullopt;
    return value;
}

}  // namespace

LogFile file_at(Rotation rotation, std::int64_t seconds) {
    const auto length = rotation == Rotation::kDaily ? kDay : kHour;
    const auto begin = seconds - seconds % length;
    auto name = std::string(kPrefix) + date_of(begin / kDay);
    if (rotation == Rotation::kHourly) name += fmt::format("-{:02}", begin % kDay / kHour);
    return {name + std::string(kSuffix), begin, begin + length};
}

std::optional<LogFile> read_file_name(std::string_view name) {
    constexpr std::size_t kDaily = 10;   // 2026-01-01
    constexpr std::size_t kHourly = 13;  // 2026-01-01-23
    if (!name.starts_with(kPrefix) || !name.ends_with(kSuffix)) return std::nullopt;
    if (name.size() < kPrefix.size() + kSuffix.size()) return std::nullopt;
    const auto text = name.substr(kPrefix.size(), name.size() - kPrefix.size() - kSuffix.size());
    if (text.size() != kDaily && text.size() != kHourly) return std::nullopt;
    const auto year = read_digits(text.substr(0, 4));
    const auto month = read_digits(text.substr(5, 2));
    const auto day = read_digits(text.substr(8, 2));
    const bool hourly = text.size() == kHourly;
    const auto hour = hourly ? read_digits(text.substr(11, 2)) : 0;
    if (!year || !month || !day || !hour) return std::nullopt;
    const std::chrono::year_month_day date{std::chrono::year(*year),
                                           std::chrono::month(static_cast<unsigned>(*month)),
                                           std::chrono::day(static_cast<unsigned>(*day))};
    if (!date.ok()) return std::nullopt;
    const auto days = std::chrono::sys_days(date).time_since_epoch().count();
    auto file = file_at(hourly ? Rotation::kHourly : Rotation::kDaily, days * kDay + *hour * kHour);
    // The round trip rejects signs, wrong separators and hours above 23.
    return file.name == name ? std::optional(std::move(file)) : std::nullopt;
}

void sort_files(std::vector<LogFile>& files) {
    std::sort(files.begin(), files.end(), [](const LogFile& a, const LogFile& b) {
        return std::tie(a.begin, a.end) > std::tie(b.begin, b.end);
    });
}

std::vector<LogFile> expired_files(const std::vector<LogFile>& files, std::size_t files_max) {
    if (files.size() <= files_max) return {};
    return {files.begin() + static_cast<std::ptrdiff_t>(files_max), files.end()};
}

Result<std::vector<LogFile>> find_files(const std::string& directory) {
    std::vector<LogFile> files;
    std::error_code error;
    std::filesystem::directory_iterator entry(directory, error);
    while (!error && entry != std::filesystem::directory_iterator()) {
        if (auto file = read_file_name(entry->path().filename().string()))
            files.push_back(*std::move(file));
        entry.increment(error);
    }
    if (error) {
        return Error{ErrorCode::kIo,
                     fmt::format("cannot read the directory {}: {}", directory, error.message())};
    }
    sort_files(files);
    return files;
}

}  // namespace qdrantd::audit
