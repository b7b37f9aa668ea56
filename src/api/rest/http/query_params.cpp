// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/query_params.hpp"

#include <charconv>

#include <fmt/core.h>

#include <qdrantd/model/json/utf8.hpp>

namespace qdrantd::rest {

namespace {

constexpr std::chrono::seconds kDefaultUpdateTimeout{60};
constexpr std::chrono::seconds kDefaultAdminTimeout{10};
/// Timeouts are capped at a year, so that they cannot overflow the clock.
constexpr std::uint64_t kTimeoutSecondsMax = 366ULL * 24 * 3600;

int hex_value(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    const char lower = static_cast<char>(c | 0x20);
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

Error query_param_error(std::string_view detail) {
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      fmt::format("Deserialize error in query parameters: {}", detail));
}

std::chrono::seconds seconds_of(std::uint64_t count) {
    return std::chrono::seconds(std::min(count, kTimeoutSecondsMax));
}

}  // namespace

std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space) {
    std::string out;
    out.reserve(text.size());
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '+' && plus_is_space) {
            out.push_back(' ');
        } else if (text[i] != '%') {
            out.push_back(text[i]);
        } else {
            if (i + 2 >= text.size()) return std::nullopt;
            const int high = hex_value(text[i + 1]);
            const int low = hex_value(text[i + 2]);
            if (high < 0 || low < 0) return std::nullopt;
            out.push_back(static_cast<char>(high * 16 + low));
            i += 2;
        }
    }
    if (!model::is_utf8(out)) return std::nullopt;
    return out;
}

std::string percent_encode(std::string_view text) {
    constexpr std::string_view kPlain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~";
    std::string out;
    for (const char c : text) {
        if (kPlain.find(c) != std::string_view::npos) {
            out.push_back(c);
        } else {
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return out;
}

Result<ShardId> parse_shard_id(const std::string& text) {
    std::uint32_t number = 0;
    const auto* end = text.data() + text.size();
    const auto [at, failed] = std::from_chars(text.data(), end, number);
    if (failed == std::errc() && at == end && !text.empty()) return ShardId(number);
    return make_error(
        ErrorCode::kFormat, ErrorReason::kPreformatted,
        fmt::format("Deserialize error in path parameters: can not parse `{}` to a u32", text));
}

Result<QueryParams> QueryParams::parse(std::string_view query) {
    QueryParams params;
    while (!query.empty()) {
        const auto end = std::min(query.find('&'), query.size());
        const auto pair = query.substr(0, end);
        query.remove_prefix(std::min(end + 1, query.size()));
        if (pair.empty()) continue;
        const auto equals = pair.find('=');
        auto name = percent_decode(pair.substr(0, equals), true);
        auto value = equals == std::string_view::npos
                         ? std::optional<std::string>(std::string())
                         : percent_decode(pair.substr(equals + 1), true);
        if (!name || !value) return query_param_error(fmt::format("malformed `{}`", pair));
        params.values_.emplace_back(*std::move(name), *std::move(value));
    }
    for (const std::string_view known : {"wait", "ordering", "timeout", "consistency"}) {
        const auto count = std::count_if(params.values_.begin(), params.values_.end(),
                                         [&](const auto& pair) { return pair.first == known; });
        if (count > 1) return query_param_error(fmt::format("duplicate field `{}`", known));
    }
    return params;
}

std::optional<std::string_view> QueryParams::find(std::string_view name) const {
    for (const auto& [key, value] : values_) {
        if (key == name) return value;
    }
    return std::nullopt;
}

Result<bool> QueryParams::flag(std::string_view name, bool fallback) const {
    const auto value = find(name);
    if (!value) return fallback;
    if (*value == "true") return true;
    if (*value == "false") return false;
    return query_param_error(
        fmt::format("{}: provided string was not `true` or `false`: `{}`", name, *value));
}

Result<std::optional<std::uint64_t>> QueryParams::number(std::string_view name) const {
    const auto value = find(name);
    if (!value) return std::optional<std::uint64_t>();
    std::uint64_t parsed = 0;
    const auto* end = value->data() + value->size();
    const auto result = std::from_chars(value->data(), end, parsed);
    if (result.ec != std::errc() || result.ptr != end) {
        return query_param_error(
            fmt::format("{}: invalid digit found in string `{}`", name, *value));
    }
    return std::optional<std::uint64_t>(parsed);
}

Result<cluster::ReadContext> QueryParams::read_context(std::chrono::milliseconds fallback) const {
    QD_ASSIGN(const auto timeout, number("timeout"));
    if (timeout && *timeout == 0) {
        return query_param_error("timeout: invalid value: integer `0`, expected a nonzero u64");
    }
    cluster::ReadContext context;
    context.deadline = Deadline::after(timeout ? seconds_of(*timeout) : fallback);
    context.timeout_sec = timeout;
    if (const auto word = find("consistency"); word && !word->empty()) {
        const bool named = *word == "majority" || *word == "quorum" || *word == "all";
        const auto factor =
            named ? Result<std::optional<std::uint64_t>>(std::nullopt) : number("consistency");
        if (!factor.ok() || *factor == 0U) {
            return query_param_error(
                fmt::format("consistency: `{}` is not a valid read consistency, "
                            "expected `majority`, `quorum`, `all` or an integer "
                            "greater than 0",
                            *word));
        }
        // Every in-sync replica has all acknowledged writes, so any consistency level needs only
        // one replica that can prove that it is current.
        context.stale_allowed = !named && *factor == 1U;
    }
    return context;
}

Result<cluster::WriteContext> QueryParams::write_context() const {
    cluster::WriteContext context;
    QD_ASSIGN(context.wait, flag("wait", false));
    if (const auto word = find("ordering");
        word && *word != "weak" && *word != "medium" && *word != "strong") {
        return query_param_error(fmt::format(
            "ordering: unknown variant `{}`, expected one of `weak`, `medium`, `strong`", *word));
    }
    QD_ASSIGN(const auto timeout, number("timeout"));
    // The timeout bounds the wait until the update is applied, so it matters only with `wait`.
    const bool bounded = timeout && context.wait;
    context.deadline = Deadline::after(bounded ? seconds_of(*timeout) : kDefaultUpdateTimeout);
    context.timeout_sec = timeout;
    return context;
}

Result<Deadline> QueryParams::admin_deadline() const {
    QD_ASSIGN(const auto timeout, number("timeout"));
    if (timeout && *timeout == 0) {
        return make_error(
            ErrorCode::kValidation, ErrorReason::kPreformatted,
            "Validation error in query parameters: [timeout: value 0 invalid, must be 1 "
            "or larger]");
    }
    return Deadline::after(timeout ? seconds_of(*timeout) : kDefaultAdminTimeout);
}

Result<std::uint64_t> QueryParams::details_level() const {
    constexpr std::uint64_t kHighest = 4;
    QD_ASSIGN(const auto level, number("details_level"));
    return std::min(level.value_or(0), kHighest);
}

}  // namespace qdrantd::rest
