// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/diagnosis.hpp"

#include <array>
#include <charconv>
#include <cstdio>
#include <ctime>
#include <optional>

#include <fmt/format.h>

#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

/// RocksDB and client connections share the file descriptors.
constexpr double kOpenFilesRecommended = 65'535;
constexpr double kOpenFilesUsageMax = 0.8;
constexpr std::chrono::seconds kClockSkewMax{10};

/// Parses an RFC 3339 timestamp in UTC.
std::optional<WallTime> parse_timestamp(const std::string& text) {
    std::tm parts{};
    if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) == nullptr) return std::nullopt;
    return WallTime(std::chrono::seconds(timegm(&parts)));
}

/// Returns the value of a metric that has no labels.
std::optional<double> metric(std::string_view text, std::string_view name) {
    for (auto at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
        const auto end = at + name.size();
        if ((at > 0 && text[at - 1] != '\n') || end >= text.size() || text[end] != ' ') continue;
        double value = 0;
        const auto read = std::from_chars(text.data() + end + 1, text.data() + text.size(), value);
        if (read.ec == std::errc()) return value;
    }
    return std::nullopt;
}

std::string call_text(const Json& action) {
    return fmt::format("{} {} {}", action["method"].text(), action["uri"].text(),
                       action["body"].dump());
}

}  // namespace

bool is_local(std::string_view url) {
    auto host = url.substr(url.find("://") == std::string_view::npos ? 0 : url.find("://") + 3);
    if (host.starts_with("[::1]")) return true;
    host = host.substr(0, host.find_first_of(":/"));
    return host == "localhost" || host.starts_with("127.");
}

Diagnoses diagnose_access(const std::string& url, bool open, bool has_key, std::size_t members) {
    const std::string set_key =
        "Set service.api_key on every peer (docs/operations/security.md), or firewall its ports.";
    if (open && (!is_local(url) || members > 1)) {
        return {{Severity::kProblem, "anyone who can reach the server can read and delete all data",
                 set_key}};
    }
    if (open) {
        return {{Severity::kNote, "the server does not require an API key",
                 "That is safe only while other machines cannot reach it. " + set_key}};
    }
    if (has_key && !is_local(url) && url.starts_with("http://")) {
        return {{Severity::kProblem, "the API key is sent over the network unencrypted",
                 "Set service.enable_tls, configure a certificate under tls, and use https."}};
    }
    return {{Severity::kGood, "the server requires an API key", ""}};
}

Diagnoses diagnose_health(const Json& health, WallTime now) {
    Diagnoses findings;
    for (const auto& finding : health["findings"].items()) {
        const bool harmless = finding["severity"].text() == "info";
        auto remedy = finding["action"].text();
        if (remedy.empty()) remedy = finding["next"].text();
        // A finding with a next step but no action resolves itself.
        const bool self_healing = !finding["action"].given() && finding["next"].given();
        findings.push_back({harmless || self_healing ? Severity::kNote : Severity::kProblem,
                            finding["message"].text(), remedy});
    }
    if (findings.empty()) findings.push_back({Severity::kGood, health["summary"].text(), ""});
    const auto server_time = parse_timestamp(health["checked_at"].text());
    if (server_time && std::chrono::abs(*server_time - now) > kClockSkewMax) {
        findings.push_back(
            {Severity::kProblem,
             fmt::format("the server's clock is {} {} this machine's",
                         format_duration(std::chrono::abs(*server_time - now)),
                         *server_time > now ? "ahead of" : "behind"),
             "Synchronize both with NTP: tokens, backups and time filters depend on them."});
    }
    return findings;
}

Diagnoses diagnose_limits(std::string_view metrics) {
    const auto open = metric(metrics, "process_open_fds");
    const auto limit = metric(metrics, "process_max_fds");
    if (!open || !limit) return {};
    const auto text = fmt::format("{} of {} file descriptors are in use",
                                  format_count(static_cast<std::uint64_t>(*open)),
                                  format_count(static_cast<std::uint64_t>(*limit)));
    const std::string raise_limit =
        "Raise the limit: set LimitNOFILE=65535 in the systemd unit, or run `ulimit -n 65535` "
        "before starting the server.";
    if (*open > *limit * kOpenFilesUsageMax) return {{Severity::kProblem, text, raise_limit}};
    if (*limit < kOpenFilesRecommended) {
        return {{Severity::kNote,
                 fmt::format("the server is limited to {} file descriptors",
                             format_count(static_cast<std::uint64_t>(*limit))),
                 raise_limit}};
    }
    return {{Severity::kGood, text, ""}};
}

Diagnoses diagnose_issues(const Json& issues) {
    Diagnoses findings;
    for (const auto& issue : issues["issues"].items()) {
        const auto solution = issue["solution"];
        auto action = solution["immediate"]["action"];
        const auto choices = solution["immediate_choice"].items();
        if (!action.given() && !choices.empty()) action = choices.front()["action"];
        findings.push_back({Severity::kProblem, issue["description"].text(),
                            action.given() ? call_text(action) : ""});
    }
    if (findings.empty())
        findings.push_back({Severity::kGood, "no slow filters on unindexed fields", ""});
    return findings;
}

Diagnoses diagnose_backups(const Json& backups, std::chrono::hours age_max, WallTime now) {
    const std::string create_one =
        "Create one with `qdrantd backup`, and set backups.schedule (docs/operations/backups.md).";
    Diagnoses findings;
    for (const auto& backup : backups["backups"].items()) {
        if (backup["state"].text() != "complete" || backup["partial"].boolean()) continue;
        const auto time = parse_timestamp(backup["time"].text());
        if (!time) continue;
        if (*time - now > kClockSkewMax) {
            findings.push_back(
                {Severity::kProblem,
                 fmt::format("backup {} is dated {} in the future, so its age is unknown",
                             backup["name"].text(), format_duration(*time - now)),
                 "Check the clocks of all peers, then make a new backup."});
            continue;
        }
        const auto text = fmt::format("the newest backup is {} old", format_duration(now - *time));
        if (backup["verified"].given() && !backup["verified"]["intact"].boolean()) {
            findings.push_back({Severity::kProblem, text + ", and parts of it are corrupt",
                                "Create a new one with `qdrantd backup`."});
        } else if (now - *time <= age_max) {
            findings.push_back({Severity::kGood, text, ""});
        } else {
            findings.push_back({Severity::kProblem, text, create_one});
        }
        return findings;
    }
    if (findings.empty())
        findings.push_back({Severity::kProblem, "there is no backup yet", create_one});
    return findings;
}

Diagnoses diagnose_collection(const std::string& name, const std::string& state,
                              const std::string& detail) {
    const auto reason = detail.empty() ? "" : ": " + detail;
    if (state == "red")
        return {{Severity::kProblem, fmt::format("the collection {} is red{}", name, reason),
                 "See `qdrantd status` and the server log for details."}};
    if (state == "grey")
        return {{Severity::kNote, fmt::format("the collection {} has pending optimizations", name),
                 "Any update of the optimizer configuration starts them: PATCH /collections/" +
                     name + " {\"optimizers_config\": {}}"}};
    if (state == "yellow")
        return {{Severity::kNote, fmt::format("the collection {} is being indexed{}", name, reason),
                 "Until then, searches cover all points but are slower."}};
    return {};
}

}  // namespace qdrantd::cli
