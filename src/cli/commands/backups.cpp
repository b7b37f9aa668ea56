// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/backups.hpp"

#include <set>
#include <thread>

#include <fmt/format.h>

#include "cli/commands/collections.hpp"
#include "cli/io/text_format.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kBetweenLooks{200};

std::string backup_path(std::string_view name) { return "/backups/" + url_encode(name); }

std::uint64_t figure(const Json& value) { return static_cast<std::uint64_t>(value.integer()); }

/// Resolves `latest` to the newest complete backup.
Result<std::string> name_of(RestClient& server, const std::string& asked) {
    if (asked != "latest") return asked;
    QD_ASSIGN(const auto answer, server.get("/backups"));
    for (const auto& backup : answer["result"]["backups"].items()) {
        if (backup["state"].text() == "complete") return backup["name"].text();
    }
    return Error{ErrorCode::kNotFound, "there is no complete backup"};
}

/// Resolves `latest` to the newest complete backup that has what the restore asks for. The newest
/// backup of all may be that of an empty replacement server, or hold other collections.
Result<std::string> name_to_restore(RestClient& server, const RestoreOptions& options) {
    if (options.name != "latest") return options.name;
    QD_ASSIGN(const auto answer, server.get("/backups"));
    for (const auto& backup : answer["result"]["backups"].items()) {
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
                 "there is no complete backup of the collections to restore; name one of those "
                 "that `qdrantd backup list` shows"};
}

void add_collection_names(JsonObjectBuilder& body, const std::vector<std::string>& collections) {
    if (collections.empty()) return;
    std::vector<std::string> names;
    for (const auto& collection : collections)
        names.push_back(json_string(collection));
    body.add_json("collections", json_array(names));
}

std::string contents_text(const Json& backup) {
    if (backup["state"].text() != "complete" || !backup["collection_count"].given()) return "";
    return fmt::format("{}{}{}{}", pluralize(figure(backup["collection_count"]), "collection"),
                       backup["partial"].boolean() ? ", partial" : "",
                       backup["without_quorum"].boolean() ? ", without quorum" : "",
                       backup["this_cluster"].boolean() ? "" : ", other cluster");
}

/// Shows how far the work on a backup is until it has ended; gives the backup then. `kind`: of the
/// work, as the API names it.
Result<Json> follow(RestClient& server, const std::string& name, std::string_view kind) {
    Progress progress("MiB");
    for (;;) {
        QD_ASSIGN(const auto answer, server.get(backup_path(name)));
        const auto backup = answer["result"];
        const auto work = backup["work"];
        const auto state = work["state"].text();
        if (state == "failed")
            return Error{ErrorCode::kInternal, fmt::format("{}: {}", name, work["error"].text())};
        const bool told = state == "done" && work["kind"].text() == kind;
        // Any server knows that a backup is whole; other work is known where it was done.
        if (told || (kind == "make" && backup["state"].text() == "complete")) return backup;
        if (state != "running") {
            return Error{
                ErrorCode::kInternal,
                fmt::format("{}: it is not known how this ended: the server has restarted, "
                            "or --url leads to another one each time",
                            name)};
        }
        progress.show(figure(work["done_bytes"]) >> 20, figure(work["all_bytes"]) >> 20);
        std::this_thread::sleep_for(kBetweenLooks);
    }
}

std::string age_of(const Json& backup) { return backup["time"].text().substr(0, 16); }

std::string verified_text(const Json& verified) {
    if (!verified.given()) return "not yet";
    return verified["intact"].boolean() ? "intact" : "damaged";
}

Result<int> tell(const Context& context, const Json& backup, const std::string& text) {
    print(context.json ? backup.dump() + "\n" : sanitize(text) + "\n");
    return kDone;
}

}  // namespace

Result<int> create_backup(const Context& context, const std::vector<std::string>& collections) {
    RestClient server(context.server);
    JsonObjectBuilder body;
    add_collection_names(body, collections);
    QD_ASSIGN(const auto begun, server.post("/backups", body.done()));
    QD_ASSIGN(const auto backup, follow(server, begun["result"]["name"].text(), "make"));
    return tell(context, backup,
                fmt::format("{}: {} in {}, {} of them new", backup["name"].text(),
                            format_bytes(figure(backup["size"])),
                            pluralize(backup["collections"].items().size(), "collection"),
                            format_bytes(figure(backup["new_bytes"]))));
}

Result<int> list_backups(const Context& context) {
    RestClient server(context.server);
    QD_ASSIGN(const auto answer, server.get("/backups"));
    const auto backups = answer["result"]["backups"].items();
    if (context.json) {
        print(answer["result"].dump() + "\n");
        return kDone;
    }
    Table table({"backup", "time (UTC)", ">size", ">new", "state", "verified", "contents"});
    for (const auto& backup : backups) {
        table.add({backup["name"].text(), age_of(backup), format_bytes(figure(backup["size"])),
                   format_bytes(figure(backup["new_bytes"])), backup["state"].text(),
                   verified_text(backup["verified"]), contents_text(backup)});
    }
    print(table.empty() ? "no backups\n" : table.text(terminal_columns()));
    return kDone;
}

Result<int> verify_backup(const Context& context, const std::string& name) {
    RestClient server(context.server);
    QD_ASSIGN(const auto found, name_of(server, name));
    QD_TRY(server.post(backup_path(found) + "/verify"));
    QD_ASSIGN(const auto backup, follow(server, found, "verify"));
    const auto corrupt = figure(backup["verified"]["damaged_parts"]);
    QD_TRY(tell(context, backup,
                corrupt == 0 ? fmt::format("{} is intact", found)
                             : fmt::format("{} has {}: the next backup stores them anew", found,
                                           pluralize(corrupt, "damaged part"))));
    return corrupt == 0 ? kDone : kFailed;
}

Result<int> delete_backup(const Context& context, const std::string& name, bool yes) {
    RestClient server(context.server);
    QD_TRY(confirm(fmt::format("This deletes the backup {}", name), name, yes));
    QD_ASSIGN(const auto answer, server.remove(backup_path(name)));
    return tell(context, answer, fmt::format("deleted {}", name));
}

Result<int> restore_backup(const Context& context, const RestoreOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto name, name_to_restore(server, options));
    JsonObjectBuilder how;
    how.add("overwrite", options.overwrite);
    add_collection_names(how, options.collections);
    JsonObjectBuilder renamed;
    for (const auto& pair : options.rename) {
        const auto sign = pair.find('=');
        if (sign == std::string::npos)
            return Error{ErrorCode::kBadInput, fmt::format("--rename {}: write old=new", pair)};
        renamed.add(pair.substr(0, sign), pair.substr(sign + 1));
    }
    if (!options.rename.empty()) how.add_json("rename", renamed.done());
    QD_TRY(server.post(backup_path(name) + "/restore", how.done()));
    QD_ASSIGN(const auto backup, follow(server, name, "restore"));
    return tell(context, backup, fmt::format("restored from {}", name));
}

}  // namespace qdrantd::cli
