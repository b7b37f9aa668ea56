// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/doctor.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/overview.hpp"
#include "cli/commands/diagnosis.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

std::string_view severity_name(Severity severity) {
    constexpr std::array<std::string_view, 3> kNames{"ok", "note", "problem"};
    return kNames[static_cast<std::size_t>(severity)];
}

void add_findings(Diagnoses& findings, Diagnoses more) {
    findings.insert(findings.end(), std::make_move_iterator(more.begin()),
                    std::make_move_iterator(more.end()));
}

bool allows_anonymous_access(ServerAddress address) {
    address.api_key.clear();
    return RestClient(std::move(address)).get("/collections").ok();
}

/// Reports a check that could not run. The other checks continue.
void append_failure(Diagnoses& findings, const char* subject, const Error& error) {
    findings.push_back(
        {Severity::kNote, fmt::format("could not check {}: {}", subject, error.message), ""});
}

void check_collections(RestClient& server, const std::vector<std::string>& names,
                       Diagnoses& findings) {
    const auto before = findings.size();
    for (const auto& name : names) {
        const auto summary = fetch_collection_summary(server, name);
        if (summary.ok())
            add_findings(findings, diagnose_collection(name, summary->state, summary->reason));
        if (!summary.ok() && summary.error().code != ErrorCode::kNotFound)
            append_failure(findings, name.c_str(), summary.error());
    }
    if (findings.size() == before && !names.empty())
        findings.push_back({Severity::kGood, "all collections are green", ""});
}

void check_backups(RestClient& server, const DoctorOptions& options, WallTime now,
                   Diagnoses& findings) {
    const auto backups = server.get("/backups");
    if (backups.ok()) {
        add_findings(findings,
                     diagnose_backups((*backups)["result"],
                                      std::chrono::hours(options.backup_age_hours_max), now));
    } else {
        findings.push_back(
            {Severity::kNote, fmt::format("no backups: {}", backups.error().message),
             "Configure backups.folder or backups.s3 (docs/operations/backups.md)."});
    }
}

Result<Diagnoses> run_checks(const Context& context, const DoctorOptions& options) {
    RestClient server(context.server);
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    QD_ASSIGN(const auto version_info, server.get("/"));
    Diagnoses findings{{Severity::kGood,
                        fmt::format("{} is reachable, version {}", server.display_url(),
                                    version_info["version"].text()),
                        ""}};
    QD_ASSIGN(const auto names, collection_names(server));
    const auto peers = fetch_peer_summaries(server, {});
    add_findings(findings,
                 diagnose_access(server.display_url(), allows_anonymous_access(context.server),
                                 !context.server.api_key.empty(), peers.ok() ? peers->size() : 1));
    const auto health = fetch_health(server);
    if (!health.ok()) append_failure(findings, "the cluster", health.error());
    if (health.ok() && health->given()) add_findings(findings, diagnose_health(*health, now));
    check_collections(server, names, findings);
    const auto issues = server.get("/issues");
    if (issues.ok()) add_findings(findings, diagnose_issues((*issues)["result"]));
    if (!issues.ok()) append_failure(findings, "slow filters", issues.error());
    const auto metrics = server.send("GET", "/metrics", {});
    if (metrics.ok() && metrics->status == 200)
        add_findings(findings, diagnose_limits(metrics->body));
    if (!names.empty()) check_backups(server, options, now, findings);
    std::stable_sort(findings.begin(), findings.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return findings;
}

}  // namespace

Result<int> run_doctor(const Context& context, const DoctorOptions& options) {
    QD_ASSIGN(const auto findings, run_checks(context, options));
    const auto problems = static_cast<std::uint64_t>(
        std::count_if(findings.begin(), findings.end(),
                      [](const auto& finding) { return finding.severity == Severity::kProblem; }));
    if (context.json) {
        std::vector<std::string> list;
        for (const auto& finding : findings) {
            list.push_back(json_text({{"level", severity_name(finding.severity)},
                                      {"message", finding.message},
                                      {"next", finding.remedy}}));
        }
        print(json_line({{"problems", problems}, {"findings", RawJson{json_array(list)}}}));
    } else {
        std::string text;
        for (const auto& finding : findings) {
            text += fmt::format("{:<8} {}\n", severity_name(finding.severity), finding.message);
            if (!finding.remedy.empty()) text += fmt::format("{:8} → {}\n", "", finding.remedy);
        }
        print(sanitize(text, true));
    }
    return problems == 0 ? kDone : kFailed;
}

}  // namespace qdrantd::cli
