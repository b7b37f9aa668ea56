// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/datetime.hpp>

#include <algorithm>
#include <chrono>

#include <fmt/core.h>

namespace qdrantd::model {

namespace {

constexpr std::int64_t kMicrosPerSec = 1'000'000;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// Consumes tokens from the front of the text. A token that does not match is not consumed.
class Scanner {
  public:
    explicit Scanner(std::string_view text) : remaining_(text) {}

    [[nodiscard]] bool at_end() const { return remaining_.empty(); }

    bool take(char expected) {
        if (!remaining_.starts_with(expected)) return false;
        remaining_.remove_prefix(1);
        return true;
    }
    bool take(std::string_view expected) {
        if (!remaining_.starts_with(expected)) return false;
        remaining_.remove_prefix(expected.size());
        return true;
    }
    /// Reads between `digits_min` and `digits_max` digits.
    std::optional<int> number(std::size_t digits_min, std::size_t digits_max) {
        int value = 0;
        std::size_t count = 0;
        while (count < std::min(digits_max, remaining_.size()) && is_digit(remaining_[count]))
            value = value * 10 + (remaining_[count++] - '0');
        if (count < digits_min) return std::nullopt;
        remaining_.remove_prefix(count);
        return value;
    }
    /// Reads one component of a date or time, whose leading zero may be missing or be a space.
    std::optional<int> part() {
        take(' ');
        return number(1, 2);
    }
    /// Reads one or more digits after a decimal point, as microseconds.
    std::optional<std::int64_t> fraction() {
        if (remaining_.empty() || !is_digit(remaining_.front())) return std::nullopt;
        std::int64_t micros = 0;
        std::int64_t scale = kMicrosPerSec / 10;
        while (!remaining_.empty() && is_digit(remaining_.front())) {
            micros += scale * (remaining_.front() - '0');
            scale /= 10;
            remaining_.remove_prefix(1);
        }
        return micros;
    }

  private:
    std::string_view remaining_;
};

std::optional<std::int64_t> read_day(Scanner& in) {
    using namespace std::chrono;
    const auto y = in.number(4, 4);
    if (!y || !in.take('-')) return std::nullopt;
    const auto m = in.part();
    if (!m || !in.take('-')) return std::nullopt;
    const auto d = in.part();
    if (!d) return std::nullopt;
    const year_month_day date{year{*y}, month{static_cast<unsigned>(*m)},
                              day{static_cast<unsigned>(*d)}};
    if (!date.ok()) return std::nullopt;
    return sys_days{date}.time_since_epoch().count() * std::int64_t{86400} * kMicrosPerSec;
}

/// Returns the offset in seconds east of UTC. Accepts Z, +02:00, +0200, +02 and UTC, each with an
/// optional leading space.
std::optional<std::int64_t> read_offset(Scanner& in) {
    in.take(' ');
    if (in.take('Z') || in.take('z') || in.take(std::string_view("UTC"))) return 0;
    const bool east = in.take('+');
    if (!east && !in.take('-')) return std::nullopt;
    const auto hours = in.number(2, 2);
    if (!hours || *hours > 23) return std::nullopt;
    int minutes = 0;
    const bool colon = in.take(':');
    if (const auto read = in.number(2, 2)) {
        minutes = *read;
    } else if (colon) {
        return std::nullopt;
    }
    if (minutes > 59) return std::nullopt;
    const std::int64_t seconds = *hours * 3600 + minutes * 60;
    return east ? seconds : -seconds;
}

}  // namespace

std::optional<std::int64_t> parse_datetime(std::string_view text) {
    Scanner in(text);
    const auto day = read_day(in);
    if (!day || in.at_end()) return day;
    if (!in.take('T') && !in.take('t') && !in.take(' ')) return std::nullopt;
    const auto hours = in.part();
    if (!hours || *hours > 23 || !in.take(':')) return std::nullopt;
    const auto minutes = in.part();
    if (!minutes || *minutes > 59) return std::nullopt;
    std::int64_t micros = *day + (*hours * 3600 + *minutes * 60) * kMicrosPerSec;
    if (in.at_end()) return micros;
    if (!in.take(':')) return std::nullopt;
    const auto seconds = in.part();
    if (!seconds || *seconds > 60) return std::nullopt;
    micros += *seconds * kMicrosPerSec;
    if (in.take('.')) {
        const auto part = in.fraction();
        if (!part) return std::nullopt;
        micros += *part;
    }
    if (in.at_end()) return micros;
    const auto offset = read_offset(in);
    if (!offset || !in.at_end()) return std::nullopt;
    return micros - *offset * kMicrosPerSec;
}

Result<std::int64_t> parse_filter_datetime(std::string_view text) {
    if (const auto micros = parse_datetime(text)) return *micros;
    return Error{ErrorCode::kFormat,
                 fmt::format("'{}' does not match accepted datetime format (RFC3339). Example: "
                             "2014-01-01T00:00:00Z",
                             text)};
}

}  // namespace qdrantd::model
