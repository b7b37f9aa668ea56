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

/// What the original asks for; RocksDB and connections share them.
constexpr double kFilesWanted = 65'535;
constexpr double kFilesFull = 0.8;
constexpr std::chrono::seconds kClockDifference{10};

/// Of an instant as RFC 3339 has it, in UTC.
std::optional<WallTime> time_of(const std::string& text) {
    std::tm parts{};
    if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) == nullptr) return std::nullopt;
    return WallTime(std::chrono::seconds(timegm(&parts)));
}

/// The value of a metric without labels.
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
        "Set service.api_key on every peer, as in docs/security.md, or keep others off its ports.";
    if (open && (!is_local(url) || members > 1)) {
        return {{Severity::kProblem, "whoever reaches the server may read and delete everything",
                 set_key}};
    }
    if (open) {
        return {{Severity::kNote, "the server asks for no key",
                 "That is fine while only this machine reaches it. " + set_key}};
    }
    if (has_key && !is_local(url) && url.starts_with("http://")) {
        return {{Severity::kProblem, "the key crosses the network unencrypted",
                 "Set service.enable_tls and the certificate in tls, and use https."}};
    }
    return {{Severity::kGood, "the server asks for a key", ""}};
}

Diagnoses diagnose_health(const Json& health, WallTime now) {
    Diagnoses all;
    for (const auto& finding : health["findings"].items()) {
        const bool harmless = finding["severity"].text() == "info";
        auto next = finding["action"].text();
        if (next.empty()) next = finding["next"].text();
        // Where it mends itself nobody is needed.
        const bool mends = !finding["action"].given() && finding["next"].given();
        all.push_back({harmless || mends ? Severity::kNote : Severity::kProblem,
                       finding["message"].text(), next});
    }
    if (all.empty()) all.push_back({Severity::kGood, health["summary"].text(), ""});
    const auto there = time_of(health["checked_at"].text());
    if (there && std::chrono::abs(*there - now) > kClockDifference) {
        all.push_back({Severity::kProblem,
                       fmt::format("the server's clock is {} {} this one's",
                                   format_duration(std::chrono::abs(*there - now)),
                                   *there > now ? "before" : "behind"),
                       "Set both by NTP: tokens, backups and time filters go by them."});
    }
    return all;
}

Diagnoses diagnose_limits(std::string_view metrics) {
    const auto open = metric(metrics, "process_open_fds");
    const auto most = metric(metrics, "process_max_fds");
    if (!open || !most) return {};
    const auto text = fmt::format("{} of {} files and connections are open",
                                  format_count(static_cast<std::uint64_t>(*open)),
                                  format_count(static_cast<std::uint64_t>(*most)));
    const std::string raise =
        "Raise the limit: LimitNOFILE=65535 in its systemd unit, or `ulimit -n 65535` before "
        "start.";
    if (*open > *most * kFilesFull) return {{Severity::kProblem, text, raise}};
    if (*most < kFilesWanted) {
        return {{Severity::kNote,
                 fmt::format("the server may open no more than {} files and connections",
                             format_count(static_cast<std::uint64_t>(*most))),
                 raise}};
    }
    return {{Severity::kGood, text, ""}};
}

Diagnoses diagnose_issues(const Json& issues) {
    Diagnoses all;
    for (const auto& issue : issues["issues"].items()) {
        const auto solution = issue["solution"];
        auto action = solution["immediate"]["action"];
        const auto choices = solution["immediate_choice"].items();
        if (!action.given() && !choices.empty()) action = choices.front()["action"];
        all.push_back({Severity::kProblem, issue["description"].text(),
                       action.given() ? call_text(action) : ""});
    }
    if (all.empty()) all.push_back({Severity::kGood, "no filter was slow for want of an index", ""});
    return all;
}

Diagnoses diagnose_backups(const Json& backups, std::chrono::hours oldest, WallTime now) {
    const std::string make_one =
        "Make one with `qdrantd backup`, and set backups.schedule, as in docs/backups.md.";
    Diagnoses all;
    for (const auto& backup : backups["backups"].items()) {
        if (backup["state"].text() != "complete" || backup["partial"].boolean()) continue;
        const auto time = time_of(backup["time"].text());
        if (!time) continue;
        if (*time - now > kClockDifference) {
            all.push_back({Severity::kProblem,
                           fmt::format("backup {} is dated {} in the future, so its age is unknown",
                                       backup["name"].text(), format_duration(*time - now)),
                           "Check the clocks of all peers, then make a new backup."});
            continue;
        }
        const auto text = fmt::format("the newest backup is of {} ago", format_duration(now - *time));
        if (backup["verified"].given() && !backup["verified"]["intact"].boolean()) {
            all.push_back({Severity::kProblem, text + ", and parts of it are damaged",
                           "Make another one: qdrantd backup"});
        } else if (now - *time <= oldest) {
            all.push_back({Severity::kGood, text, ""});
        } else {
            all.push_back({Severity::kProblem, text, make_one});
        }
        return all;
    }
    if (all.empty()) all.push_back({Severity::kProblem, "there is no backup yet", make_one});
    return all;
}

Diagnoses diagnose_collection(const std::string& name, const std::string& state,
                           const std::string& why) {
    const auto reason = why.empty() ? "" : ": " + why;
    if (state == "red")
        return {{Severity::kProblem, fmt::format("the collection {} is red{}", name, reason),
                 "The findings of the cluster and the server's log say more."}};
    if (state == "grey")
        return {{Severity::kNote, fmt::format("the index of {} waits for a change", name),
                 "Any update of the collection's optimizers begins it: PATCH /collections/" + name +
                     " {\"optimizers_config\": {}}"}};
    if (state == "yellow")
        return {{Severity::kNote, fmt::format("the collection {} is being indexed{}", name, reason),
                 "Searches are complete and slower until then."}};
    return {};
}

}  // namespace qdrantd::cli
