// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/event.hpp>

#include <chrono>

#include <fmt/format.h>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::audit {

namespace {

constexpr std::size_t kShortFieldBytesMax = 256;
constexpr std::size_t kLongFieldBytesMax = 1024;
constexpr std::string_view kLinePrefix = R"({"kind":"audit","timestamp":")";
constexpr std::size_t kTimeBytes = 27;  // 2026-01-01T12:00:00.123456Z

/// Truncates `text` at a UTF-8 character boundary.
void truncate_utf8(std::string& text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return;
    while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xC0U) == 0x80U)
        --bytes_max;
    text.resize(bytes_max);
}

std::string_view auth_type_name(access::AuthMethod auth_method) {
    switch (auth_method) {
        case access::AuthMethod::kJwt:
            return "Jwt";
        case access::AuthMethod::kApiKey:
            return "ApiKey";
        case access::AuthMethod::kNone:
            break;
    }
    return "None";
}

}  // namespace

void truncate_fields(Event& event) {
    for (auto* text : {&event.subject, &event.remote, &event.collection, &event.tracing_id})
        truncate_utf8(*text, kShortFieldBytesMax);
    for (auto* text : {&event.api, &event.error})
        truncate_utf8(*text, kLongFieldBytesMax);
}

std::string format_line(const Event& event) {
    using model::unless_empty;
    // The line must begin with kLinePrefix.
    return model::json_text({{"kind", "audit"},
                             {"timestamp", format_time(event.time)},
                             {"method", unless_empty(event.method)},
                             {"api", unless_empty(event.api)},
                             {"auth_type", auth_type_name(event.auth_method)},
                             {"subject", unless_empty(event.subject)},
                             {"remote", unless_empty(event.remote)},
                             {"collection", unless_empty(event.collection)},
                             {"tracing_id", unless_empty(event.tracing_id)},
                             {"result", event.denied ? "denied" : "ok"},
                             {"error", unless_empty(event.error)}});
}

std::string format_field(std::string_view name, std::string_view value) {
    return model::json_text(name) + ':' + model::json_text(value);
}

std::string format_time(std::int64_t micros) {
    using std::chrono::floor;
    const std::chrono::sys_time<std::chrono::microseconds> time{std::chrono::microseconds(micros)};
    const auto day = floor<std::chrono::days>(time);
    const std::chrono::year_month_day date(day);
    const std::chrono::hh_mm_ss clock(time - day);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                       clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                       clock.subseconds().count());
}

std::string_view line_timestamp(std::string_view line) {
    if (!line.starts_with(kLinePrefix) || line.size() < kLinePrefix.size() + kTimeBytes) return {};
    const auto time = line.substr(kLinePrefix.size(), kTimeBytes);
    return time.back() == 'Z' ? time : std::string_view();
}

}  // namespace qdrantd::audit
