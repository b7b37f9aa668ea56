// SPDX-License-Identifier: Apache-2.0
// Handlers for cluster backups, a qdrantd extension (docs/operations/backups.md).
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/error_response.hpp"
#include "api/rest/http/query_params.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

using cluster::BackupDescription;
using cluster::BackupJobStatus;

constexpr std::int64_t kMicros = 1'000'000;

void append_number(std::string& out, std::string_view name, std::uint64_t value) {
    out += fmt::format(",\"{}\":{}", name, value);
}

void append_job(std::string& out, const BackupJobStatus& job) {
    constexpr std::array<std::string_view, 3> kKinds{"make", "verify", "restore"};
    constexpr std::array<std::string_view, 3> kStates{"running", "done", "failed"};
    out += fmt::format(R"({{"kind":"{}","state":"{}")", kKinds[static_cast<std::size_t>(job.kind)],
                       kStates[static_cast<std::size_t>(job.state)]);
    append_number(out, "done_bytes", job.done);
    append_number(out, "all_bytes", job.total);
    if (!job.error.empty()) {
        out += R"(,"error":)";
        append_json_string(out, job.error);
    }
    out.push_back('}');
}

std::string_view state_of(const BackupDescription& backup) {
    if (backup.complete) return "complete";
    return backup.work && backup.work->state == BackupJobStatus::State::kRunning ? "running"
                                                                                 : "failed";
}

void append_backup(std::string& out, const BackupDescription& backup) {
    out += R"({"name":)";
    append_json_string(out, backup.name);
    out += R"(,"time":)";
    append_timestamp(out, backup.time_sec * kMicros);
    out += fmt::format(R"(,"state":"{}")", state_of(backup));
    append_number(out, "size", backup.bytes);
    append_number(out, "new_bytes", backup.new_bytes);
    append_number(out, "write_pause_ms", backup.pause_ms);
    append_number(out, "collection_count", backup.collection_count);
    out += fmt::format(R"(,"partial":{},"without_quorum":{},"this_cluster":{})", backup.partial,
                       backup.without_quorum, backup.this_cluster);
    out += R"(,"verified":)";
    if (backup.verified) {
        out += R"({"time":)";
        append_timestamp(out, backup.verified->time_sec * kMicros);
        out += fmt::format(R"(,"intact":{})", backup.verified->corrupt == 0);
        append_number(out, "damaged_parts", backup.verified->corrupt);
        out.push_back('}');
    } else {
        out += "null";
    }
    out += R"(,"work":)";
    if (backup.work) {
        append_job(out, *backup.work);
    } else {
        out += "null";
    }
}

void append_summary(std::string& out, const BackupDescription& backup) {
    append_backup(out, backup);
    out.push_back('}');
}

void append_contents(std::string& out, const BackupDescription& backup) {
    append_backup(out, backup);
    out += R"(,"collections":[)";
    for (std::size_t i = 0; i < backup.collections.size(); ++i) {
        const auto& collection = backup.collections[i];
        out += i == 0 ? R"({"name":)" : R"(,{"name":)";
        append_json_string(out, collection.name);
        append_number(out, "shards", collection.shards);
        append_number(out, "size", collection.bytes);
        out.push_back('}');
    }
    out += R"(],"aliases":{)";
    bool first = true;
    for (const auto& [alias, collection] : backup.aliases) {
        if (!std::exchange(first, false)) out.push_back(',');
        append_json_string(out, alias);
        out.push_back(':');
        append_json_string(out, collection);
    }
    out += "}}";
}

Reply<BackupDescription> reply_backup(Responder responder) {
    return [responder = std::move(responder)](Result<BackupDescription> backup) mutable {
        if (!backup.ok()) return responder.error(backup.error());
        responder.ok([&](std::string& out) { append_contents(out, *backup); });
    };
}

/// Backup jobs take long, so `wait` defaults to false.
Result<bool> backup_wait_param(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.flag("wait", false);
}

Result<std::set<std::string>> decode_collection_names(const JsonValue& value) {
    if (!value.is(JsonValue::Kind::kArray)) return value.wrong_type("a sequence");
    if (value.size() == 0) return value.fail("expected at least one name");
    std::set<std::string> collections;
    JsonArray names(value);
    for (JsonValue name; names.next(name);) {
        QD_ASSIGN(auto text, decode_string(name));
        collections.insert(std::move(text));
    }
    return collections;
}

Result<std::set<std::string>> decode_create_backup(const JsonValue& root) {
    constexpr std::array<Field, 1> kNames{{{"collections"}}};
    QD_ASSIGN(const auto fields,
              read_fields(root, kNames, "struct CreateBackup", UnknownFields::kReject));
    if (fields[0] == nullptr) return std::set<std::string>();
    return decode_collection_names(*fields[0]);
}

Result<cluster::BackupRestoreOptions> decode_restore(const JsonValue& root) {
    constexpr std::array<Field, 3> kNames{{{"collections"}, {"rename"}, {"overwrite"}}};
    // Unknown fields are rejected, because a misspelled one could restore more than intended.
    QD_ASSIGN(const auto fields,
              read_fields(root, kNames, "struct RestoreBackup", UnknownFields::kReject));
    cluster::BackupRestoreOptions options;
    if (fields[0] != nullptr) {
        QD_ASSIGN(options.collections, decode_collection_names(*fields[0]));
    }
    if (fields[1] != nullptr) {
        if (!fields[1]->is(JsonValue::Kind::kObject)) return fields[1]->wrong_type("a map");
        JsonObject names(*fields[1], true);
        std::string_view from;
        for (JsonValue to; names.next(from, to);) {
            QD_ASSIGN(options.renamed[std::string(from)], decode_string(to));
        }
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(options.overwrite, fields[2]->boolean());
    }
    return options;
}

void create_backup(const Services& services, Request& request, Responder responder) {
    const auto wait = backup_wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    std::set<std::string> collections;
    if (!request.body.empty()) {
        auto decoded = decode_body(request, decode_create_backup);
        if (!decoded.ok()) return responder.reject(decoded.error());
        collections = *std::move(decoded);
    }
    services.backups->make(std::move(collections), *wait, reply_backup(std::move(responder)));
}

void list_backups(const Services& services, Request& /*request*/, Responder responder) {
    services.backups->list(
        [responder = std::move(responder)](Result<std::vector<BackupDescription>> backups) mutable {
            if (!backups.ok()) return responder.error(backups.error());
            responder.ok([&](std::string& out) {
                out += R"({"backups":[)";
                for (std::size_t i = 0; i < backups->size(); ++i) {
                    if (i > 0) out.push_back(',');
                    append_summary(out, (*backups)[i]);
                }
                out += "]}";
            });
        });
}

void find_backup(const Services& services, Request& request, Responder responder) {
    services.backups->find(request.params.back(), reply_backup(std::move(responder)));
}

void remove_backup(const Services& services, Request& request, Responder responder) {
    services.backups->remove(request.params.back(), reply_bool(std::move(responder)));
}

void verify_backup(const Services& services, Request& request, Responder responder) {
    const auto wait = backup_wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    services.backups->verify(request.params.back(), *wait, reply_backup(std::move(responder)));
}

void restore_backup(const Services& services, Request& request, Responder responder) {
    const auto wait = backup_wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    cluster::BackupRestoreOptions options;
    if (!request.body.empty()) {
        auto decoded = decode_body(request, decode_restore);
        if (!decoded.ok()) return responder.reject(decoded.error());
        options = *std::move(decoded);
    }
    services.backups->restore(request.params.back(), std::move(options), *wait,
                              reply_backup(std::move(responder)));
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
