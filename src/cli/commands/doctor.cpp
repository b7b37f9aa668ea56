// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/doctor.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/commands/diagnosis.hpp"
#include "cli/client/overview.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

std::string_view weight_name(Severity severity) {
    constexpr std::array<std::string_view, 3> kNames{"ok", "note", "problem"};
    return kNames[static_cast<std::size_t>(severity)];
}

void append(Diagnoses& all, Diagnoses more) {
    all.insert(all.end(), std::make_move_iterator(more.begin()),
               std::make_move_iterator(more.end()));
}

/// Whether it answers somebody without a key.
bool answers_strangers(ServerAddress address) {
    address.api_key.clear();
    return RestClient(std::move(address)).get("/collections").ok();
}

/// A look that the server does not take is told of, and the others go on.
void append_failure(Diagnoses& all, const char* what, const Error& error) {
    all.push_back(
        {Severity::kNote, fmt::format("{} could not be looked at: {}", what, error.message), ""});
}

void look_at_collections(RestClient& server, const std::vector<std::string>& names, Diagnoses& all) {
    const auto before = all.size();
    for (const auto& name : names) {
        const auto look = fetch_collection_summary(server, name);
        if (look.ok()) append(all, diagnose_collection(name, look->state, look->why));
        if (!look.ok() && look.error().code != ErrorCode::kNotFound)
            append_failure(all, name.c_str(), look.error());
    }
    if (all.size() == before && !names.empty())
        all.push_back({Severity::kGood, "all collections are green", ""});
}

void look_at_backups(RestClient& server, const DoctorOptions& options, WallTime now, Diagnoses& all) {
    const auto backups = server.get("/backups");
    if (backups.ok()) {
        append(all,
               diagnose_backups((*backups)["result"], std::chrono::hours(options.backup_age_hours_max), now));
    } else {
        all.push_back(
            {Severity::kNote, fmt::format("no backups: {}", backups.error().message),
             "Say where they go with backups.folder or backups.s3, as in docs/backups.md."});
    }
}

Result<Diagnoses> examine(const Context& context, const DoctorOptions& options) {
    RestClient server(context.server);
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    QD_ASSIGN(const auto about, server.get("/"));
    Diagnoses all{
        {Severity::kGood,
         fmt::format("{} answers, version {}", server.display_url(), about["version"].text()), ""}};
    QD_ASSIGN(const auto names, collection_names(server));
    const auto peers = fetch_peer_summaries(server, {});
    append(all, diagnose_access(server.display_url(), answers_strangers(context.server),
                             !context.server.api_key.empty(), peers.ok() ? peers->size() : 1));
    const auto health = fetch_health(server);
    if (!health.ok()) append_failure(all, "the cluster", health.error());
    if (health.ok() && health->given()) append(all, diagnose_health(*health, now));
    look_at_collections(server, names, all);
    const auto issues = server.get("/issues");
    if (issues.ok()) append(all, diagnose_issues((*issues)["result"]));
    if (!issues.ok()) append_failure(all, "slow filters", issues.error());
    const auto metrics = server.send("GET", "/metrics", {});
    if (metrics.ok() && metrics->status == 200) append(all, diagnose_limits(metrics->body));
    if (!names.empty()) look_at_backups(server, options, now, all);
    std::stable_sort(all.begin(), all.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return all;
}

}  // namespace

Result<int> run_doctor(const Context& context, const DoctorOptions& options) {
    QD_ASSIGN(const auto all, examine(context, options));
    const auto problems = static_cast<std::uint64_t>(std::count_if(
        all.begin(), all.end(), [](const auto& one) { return one.severity == Severity::kProblem; }));
    if (context.json) {
        std::vector<std::string> list;
        for (const auto& one : all) {
            list.push_back(JsonObjectBuilder()
                               .add("level", weight_name(one.severity))
                               .add("message", one.what)
                               .add("next", one.next)
                               .done());
        }
        print(JsonObjectBuilder().add("problems", problems).add_json("findings", json_array(list)).done() +
              "\n");
    } else {
        std::string text;
        for (const auto& one : all) {
            text += fmt::format("{:<8} {}\n", weight_name(one.severity), one.what);
            if (!one.next.empty()) text += fmt::format("{:8} → {}\n", "", one.next);
        }
        print(sanitize(text, true));
    }
    return problems == 0 ? kDone : kFailed;
}

}  // namespace qdrantd::cli
