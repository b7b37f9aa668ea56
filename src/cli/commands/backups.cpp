// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/backups.hpp"

#include <set>
#include <thread>

#include <fmt/format.h>

#include "cli/commands/collections.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kBackupPollInterval{200};

std::string backup_path(std::string_view name) { return "/backups/" + url_encode(name); }

/// Resolves `latest` to the newest complete backup.
Result<std::string> resolve_backup_name(RestClient& server, const std::string& requested) {
    if (requested != "latest") return requested;
    QD_ASSIGN(const auto response, server.get("/backups"));
    for (const auto& backup : response["result"]["backups"].items()) {
        if (backup["state"].text() == "complete") return backup["name"].text();
    }
    return Error{ErrorCode::kNotFound, "there is no complete backup"};
}

/// Resolves `latest` to the newest complete backup that has what the restore asks for. The newest
/// backup of all may be that of an empty replacement server, or hold other collections.
Result<std::string> name_to_restore(RestClient& server, const RestoreOptions& options) {
    if (options.name != "latest") return options.name;
    QD_ASSIGN(const auto response, server.get("/backups"));
    for (const auto& backup : response["result"]["backups"].items()) {
        // Older servers do not report the count.
        if (backup["state"].text() != "complete" || backup["collection_count"].integer(1) == 0)
            continue;
        const auto name = backup["name"].text();
        if (options.collections.empty()) {
            if (backup["partial"].boolean()) continue;
            return name;
        }
        QD_ASSIGN(const auto contents, server.get(backup_path(name)));
        std::set<std::string> missing(options.collections.begin(), options.collections.end());
        for (const auto& collection : contents["result"]["collections"].items())
            missing.erase(collection["name"].text());
        if (missing.empty()) return name;
    }
    return Error{ErrorCode::kNotFound,
                 "no complete backup contains the collections to restore; check their names and "
                 "`qdrantd backup list`"};
}

std::string contents_text(const Json& backup) {
    if (backup["state"].text() != "complete" || !backup["collection_count"].given()) return "";
    return fmt::format("{}{}{}{}", pluralize(backup["collection_count"].count(), "collection"),
                       backup["partial"].boolean() ? ", partial" : "",
                       backup["without_quorum"].boolean() ? ", without quorum" : "",
                       backup["this_cluster"].boolean() ? "" : ", other cluster");
}

/// Shows the progress of a job until it ends, then returns the backup. `kind` is the job's kind as
/// the API names it.
Result<Json> wait_for_job(RestClient& server, const std::string& name, std::string_view kind) {
    Progress progress("MiB");
    for (;;) {
        QD_ASSIGN(const auto response, server.get(backup_path(name)));
        const auto backup = response["result"];
        const auto job = backup["work"];
        const auto state = job["state"].text();
        if (state == "failed")
            return Error{ErrorCode::kInternal, fmt::format("{}: {}", name, job["error"].text())};
        const bool job_done = state == "done" && job["kind"].text() == kind;
        // Every peer sees that a backup is complete, but only the peer that ran a verification or a
        // restore knows its outcome.
        if (job_done || (kind == "make" && backup["state"].text() == "complete")) return backup;
        if (state != "running") {
            return Error{ErrorCode::kInternal,
                         fmt::format("{}: the outcome is unknown, because the server restarted or "
                                     "--url points to a load balancer",
                                     name)};
        }
        progress.show(job["done_bytes"].count() >> 20, job["all_bytes"].count() >> 20);
        std::this_thread::sleep_for(kBackupPollInterval);
    }
}

std::string backup_time(const Json& backup) { return backup["time"].text().substr(0, 16); }

std::string verified_text(const Json& verified) {
    if (!verified.given()) return "not yet";
    return verified["intact"].boolean() ? "intact" : "corrupt";
}

Result<int> print_result(const Context& context, const Json& backup, const std::string& text) {
    print(context.json ? backup.dump() + "\n" : sanitize(text) + "\n");
    return kDone;
}

}  // namespace

Result<int> create_backup(const Context& context, const std::vector<std::string>& collections) {
    RestClient server(context.server);
    JsonWriter body;
    body.begin_object();
    if (!collections.empty()) body.key("collections").array(collections);
    body.end_object();
    QD_ASSIGN(const auto started, server.post("/backups", body.text()));
    QD_ASSIGN(const auto backup, wait_for_job(server, started["result"]["name"].text(), "make"));
    return print_result(context, backup,
                        fmt::format("{}: {} in {}; {} uploaded", backup["name"].text(),
                                    format_bytes(backup["size"].count()),
                                    pluralize(backup["collections"].items().size(), "collection"),
                                    format_bytes(backup["new_bytes"].count())));
}

Result<int> list_backups(const Context& context) {
    RestClient server(context.server);
    QD_ASSIGN(const auto response, server.get("/backups"));
    const auto backups = response["result"]["backups"].items();
    if (context.json) {
        print(response["result"].dump() + "\n");
        return kDone;
    }
    Table table({"backup", "time (UTC)", ">size", ">new", "state", "verified", "contents"});
    for (const auto& backup : backups) {
        table.add({backup["name"].text(), backup_time(backup), format_bytes(backup["size"].count()),
                   format_bytes(backup["new_bytes"].count()), backup["state"].text(),
                   verified_text(backup["verified"]), contents_text(backup)});
    }
    print(table.empty() ? "no backups\n" : table.text(terminal_columns()));
    return kDone;
}

Result<int> verify_backup(const Context& context, const std::string& name) {
    RestClient server(context.server);
    QD_ASSIGN(const auto resolved, resolve_backup_name(server, name));
    QD_TRY(server.post(backup_path(resolved) + "/verify"));
    QD_ASSIGN(const auto backup, wait_for_job(server, resolved, "verify"));
    const auto corrupt = backup["verified"]["damaged_parts"].count();
    QD_TRY(print_result(context, backup,
                        corrupt == 0 ? fmt::format("{} is intact", resolved)
                                     : fmt::format("{} has {}; the next backup uploads them again",
                                                   resolved, pluralize(corrupt, "corrupt part"))));
    return corrupt == 0 ? kDone : kFailed;
}

Result<int> delete_backup(const Context& context, const std::string& name, bool yes) {
    RestClient server(context.server);
    QD_TRY(confirm(fmt::format("This deletes the backup {}", name), name, yes));
    QD_ASSIGN(const auto response, server.remove(backup_path(name)));
    return print_result(context, response, fmt::format("deleted {}", name));
}

Result<int> restore_backup(const Context& context, const RestoreOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto name, name_to_restore(server, options));
    JsonWriter request;
    request.begin_object({{"overwrite", options.overwrite}});
    if (!options.collections.empty()) request.key("collections").array(options.collections);
    request.key("rename").begin_object();
    for (const auto& pair : options.rename) {
        const auto equals = pair.find('=');
        if (equals == std::string::npos)
            return Error{ErrorCode::kBadInput, fmt::format("--rename {}: expected OLD=NEW", pair)};
        request.member(pair.substr(0, equals), pair.substr(equals + 1));
    }
    request.end_object();
    request.end_object();
    QD_TRY(server.post(backup_path(name) + "/restore", request.text()));
    QD_ASSIGN(const auto backup, wait_for_job(server, name, "restore"));
    return print_result(context, backup, fmt::format("restored from {}", name));
}

}  // namespace qdrantd::cli
