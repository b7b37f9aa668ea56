// SPDX-License-Identifier: Apache-2.0
// Handlers for cluster backups, a qdrantd extension (docs/operations/backups.md).
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

using cluster::BackupDescription;
using cluster::BackupJobStatus;

constexpr std::int64_t kMicros = 1'000'000;

void append_job(JsonWriter& out, const BackupJobStatus& job) {
    constexpr std::array<std::string_view, 3> kKinds{"make", "verify", "restore"};
    constexpr std::array<std::string_view, 3> kStates{"running", "done", "failed"};
    out.value({{"kind", kKinds[static_cast<std::size_t>(job.kind)]},
               {"state", kStates[static_cast<std::size_t>(job.state)]},
               {"done_bytes", job.done},
               {"all_bytes", job.total},
               {"error", unless_empty(job.error)}});
}

std::string_view state_of(const BackupDescription& backup) {
    if (backup.complete) return "complete";
    return backup.work && backup.work->state == BackupJobStatus::State::kRunning ? "running"
                                                                                 : "failed";
}

/// Leaves the object open.
void begin_backup(JsonWriter& out, const BackupDescription& backup) {
    out.begin_object({{"name", backup.name},
                      {"time", JsonTimestamp{backup.time_sec * kMicros}},
                      {"state", state_of(backup)},
                      {"size", backup.bytes},
                      {"new_bytes", backup.new_bytes},
                      {"write_pause_ms", backup.pause_ms},
                      {"collection_count", backup.collection_count},
                      {"partial", backup.partial},
                      {"without_quorum", backup.without_quorum},
                      {"this_cluster", backup.this_cluster}});
    if (const auto& verified = backup.verified) {
        out.member("verified", {{"time", JsonTimestamp{verified->time_sec * kMicros}},
                                {"intact", verified->corrupt == 0},
                                {"damaged_parts", verified->corrupt}});
    } else {
        out.member("verified", nullptr);
    }
    if (!backup.work) return out.member("work", nullptr);
    append_job(out.key("work"), *backup.work);
}

void append_backup_list(JsonWriter& out, const std::vector<BackupDescription>& backups) {
    out.begin_list_object("backups");
    for (const auto& backup : backups) {
        begin_backup(out, backup);
        out.end_object();
    }
    out.end_list_object();
}

void append_backup(JsonWriter& out, const BackupDescription& backup) {
    begin_backup(out, backup);
    out.key("collections").begin_array();
    for (const auto& collection : backup.collections)
        out.value(
            {{"name", collection.name}, {"shards", collection.shards}, {"size", collection.bytes}});
    out.end_array();
    out.key("aliases").begin_object();
    for (const auto& [alias, collection] : backup.aliases)
        out.member(alias, collection);
    out.end_object();
    out.end_object();
}

/// Backup jobs take long, so `wait` defaults to false.
Result<bool> backup_wait_param(const Request& request) {
    return query_flag(request, "wait", false);
}

Result<std::set<std::string>> decode_collection_names(const JsonValue& value) {
    QD_ASSIGN(const auto names, decode_list(value, "a sequence", decode_value<std::string>));
    if (names.empty()) return value.fail("expected at least one name");
    return std::set<std::string>(names.begin(), names.end());
}

Result<std::map<std::string, std::string>> decode_new_names(const JsonValue& value) {
    return decode_map(value, "a map", decode_value<std::string>);
}

Result<std::set<std::string>> decode_create_backup(const JsonValue& root) {
    std::set<std::string> collections;
    QD_TRY(read_object(root, "struct CreateBackup",
                       {{"collections", collections, decode_collection_names}},
                       UnknownFields::kReject));
    return collections;
}

Result<cluster::BackupRestoreOptions> decode_restore(const JsonValue& root) {
    cluster::BackupRestoreOptions options;
    // Unknown fields are rejected, because a misspelled one could restore more than intended.
    QD_TRY(read_object(root, "struct RestoreBackup",
                       {{"collections", options.collections, decode_collection_names},
                        {"rename", options.renamed, decode_new_names},
                        {"overwrite", options.overwrite}},
                       UnknownFields::kReject));
    return options;
}

Status create_backup(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const bool wait, backup_wait_param(request));
    if (request.body.empty()) request.body = "{}";
    QD_ASSIGN(auto collections, decode_body(request, decode_create_backup));
    services.backups->make(std::move(collections), wait,
                           reply_with(std::move(responder), append_backup));
    return {};
}

void list_backups(const Services& services, Request& /*request*/, Responder responder) {
    services.backups->list(reply_with(std::move(responder), append_backup_list));
}

void find_backup(const Services& services, Request& request, Responder responder) {
    services.backups->find(request.params.back(), reply_with(std::move(responder), append_backup));
}

void remove_backup(const Services& services, Request& request, Responder responder) {
    services.backups->remove(request.params.back(), reply_bool(std::move(responder)));
}

Status verify_backup(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const bool wait, backup_wait_param(request));
    services.backups->verify(request.params.back(), wait,
                             reply_with(std::move(responder), append_backup));
    return {};
}

Status restore_backup(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const bool wait, backup_wait_param(request));
    if (request.body.empty()) request.body = "{}";
    QD_ASSIGN(auto options, decode_body(request, decode_restore));
    services.backups->restore(request.params.back(), std::move(options), wait,
                              reply_with(std::move(responder), append_backup));
    return {};
}

}  // namespace

void add_backup_routes(Router& router, const Services& services) {
    const std::string named = "/backups/{backup_name}";
    add_route(router, services, Method::kPost, "/backups", create_backup);
    add_route(router, services, Method::kGet, "/backups", list_backups);
    add_route(router, services, Method::kGet, named, find_backup);
    add_route(router, services, Method::kDelete, named, remove_backup);
    add_route(router, services, Method::kPost, named + "/verify", verify_backup);
    add_route(router, services, Method::kPost, named + "/restore", restore_backup);
}

}  // namespace qdrantd::rest
