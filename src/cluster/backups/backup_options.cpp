// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/backups/backup_options.hpp>

#include <charconv>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

constexpr std::int64_t kDay = 24L * 60 * 60;
constexpr std::int64_t kIntervalDaysMax = 366;
/// With a shorter interval, backups would run back to back.
constexpr std::chrono::seconds kIntervalMin{10};

std::optional<std::int64_t> parse_digits(std::string_view text) {
    std::int64_t number = 0;
    const auto* end = text.data() + text.size();
    const auto [at, failed] = std::from_chars(text.data(), end, number);
    if (text.empty() || text.size() > 9 || failed != std::errc() || at != end || number < 0)
        return std::nullopt;
    return number;
}

std::optional<BackupSchedule> parse_time_of_day(std::string_view text) {
    if (text.size() != 5 || text[2] != ':') return std::nullopt;
    const auto hours = parse_digits(text.substr(0, 2));
    const auto minutes = parse_digits(text.substr(3));
    if (!hours || !minutes || *hours > 23 || *minutes > 59) return std::nullopt;
    return BackupSchedule{std::chrono::seconds(kDay),
                          std::chrono::seconds((*hours * 60 + *minutes) * 60)};
}

std::optional<BackupSchedule> parse_interval(std::string_view text) {
    if (text.empty()) return std::nullopt;
    std::int64_t unit = 0;
    if (text.back() == 's') unit = 1;
    if (text.back() == 'm') unit = 60;
    if (text.back() == 'h') unit = 60L * 60;
    if (text.back() == 'd') unit = kDay;
    const auto count = parse_digits(text.substr(0, text.size() - 1));
    if (unit == 0 || !count || *count > kIntervalDaysMax * kDay / unit) return std::nullopt;
    const std::chrono::seconds period(*count * unit);
    if (period < kIntervalMin) return std::nullopt;
    return BackupSchedule{period, {}};
}

}  // namespace

Result<BackupSchedule> parse_schedule(std::string_view text) {
    if (const auto schedule = parse_time_of_day(text)) return *schedule;
    if (const auto schedule = parse_interval(text)) return *schedule;
    return Error{ErrorCode::kBadInput,
                 fmt::format("expected an interval of at least {} s, such as 30m, 6h or 2d, or a "
                             "time of day (UTC) such as 02:30, found '{}'",
                             kIntervalMin.count(), text)};
}

std::int64_t next_backup_time(const BackupSchedule& schedule, std::int64_t last) {
    if (!schedule.at) return last + schedule.period.count();
    const auto at = schedule.at->count();
    const auto today = last - last % kDay + at;
    return today > last ? today : today + kDay;
}

}  // namespace qdrantd::cluster
