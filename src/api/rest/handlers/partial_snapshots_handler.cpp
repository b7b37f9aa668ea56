// SPDX-License-Identifier: Apache-2.0
// Snapshots of a shard that hold only what another copy lacks (spec operations.md §3.7).
#include <array>

#include "api/rest/json/json_text.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/handlers/snapshots_request.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::size_t kManifestMax = std::size_t{2} << 20;

void manifest(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.reject(subject.error());
    services.snapshots->manifest(
        *subject, [responder = std::move(responder)](const Result<std::string>& made) mutable {
            if (!made.ok()) return responder.error(made.error());
            responder.ok([&](std::string& out) { out += *made; });
        });
}

/// Errors of this body are plain text (spec operations.md §7).
void create_partial(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    if (request.body.size() > kManifestMax) {
        auto refused = plain_error(
            {ErrorCode::kBadRequest,
             fmt::format("JSON payload ({} bytes) is larger than allowed (limit: {} bytes).",
                         request.body.size(), kManifestMax)});
        refused.status = 413;
        return responder.send(std::move(refused));
    }
    services.snapshots->create_partial(
        *subject, std::string(std::string_view(request.body)),
        [responder =
             std::move(responder)](Result<std::optional<cluster::StoredSnapshot>> made) mutable {
            if (!made.ok()) return responder.send(plain_error(made.error()));
            if (*made) return responder.send(temp_file_response(**made));
            Response same;
            same.status = 304;
            same.content_type = {};
            responder.send(std::move(same));
        });
}

Reply<cluster::PartialRecoveryOutcome> reply_partial(bool wait, Responder responder) {
    if (!wait) return accept<cluster::PartialRecoveryOutcome>(responder);
    return [responder = std::move(responder)](Result<cluster::PartialRecoveryOutcome> done) mutable {
        if (!done.ok()) return responder.error(done.error());
        if (*done == cluster::PartialRecoveryOutcome::kAlreadyRunning) {
            Response busy;
            busy.status = 503;
            busy.body = R"({"status":"already_in_progress","time":0.0})";
            return responder.send(std::move(busy));
        }
        responder.ok([&](std::string& out) {
            out += *done == cluster::PartialRecoveryOutcome::kDone ? "true" : "false";
        });
    };
}

void recover_partial(const Services& services, Request& request, Responder responder) {
    auto decoded = decode_upload(Scope::kShard, request);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto name = request.upload->name();
    services.snapshots->recover_partial(decoded->subject, {request.upload->take(), name},
                                           std::move(decoded->how),
                                           reply_partial(decoded->wait, std::move(responder)));
}

struct Source {
    std::string url, api_key;
};

Result<Source> decode_source(const JsonValue& root) {
    constexpr std::array<Field, 2> kNames{{{"peer_url"}, {"api_key"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kNames, "struct PartialSnapshotRecoverFrom"));
    Source source;
    if (fields[0] == nullptr) return missing_field(root, kNames[0].name);
    QD_ASSIGN(source.url, decode_string(*fields[0]));
    if (fields[1] != nullptr) {
        QD_ASSIGN(source.api_key, decode_string(*fields[1]));
    }
    return source;
}

void recover_partial_from(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    auto source = decode_body(request, decode_source);
    if (!source.ok()) return responder.reject(source.error());
    services.snapshots->recover_partial_from(*subject, std::move(source->url), std::move(source->api_key),
                                     reply_partial(*wait, std::move(responder)));
}

}  // namespace

void add_partial_snapshot_routes(Router& router, const Services& services) {
    const std::string prefix = "/collections/{collection_name}/shards/{shard_id}/snapshot/partial";
    add_route(router, services, Method::kGet, prefix + "/manifest", manifest);
    add_route(router, services, Method::kPost, prefix + "/create", create_partial);
    add_route(router, services, Method::kPost, prefix + "/recover_from", recover_partial_from);
    UploadTarget target;
    target.check = [](const Request& request) -> Status {
        QD_TRY(decode_upload(Scope::kShard, request));
        return {};
    };
    target.path = [&services] { return services.snapshots->new_upload_path(); };
    router.add_upload(prefix + "/recover", std::move(target),
                      [&services](Request& request, Responder responder) {
                          recover_partial(services, request, std::move(responder));
                      });
}

}  // namespace qdrantd::rest
