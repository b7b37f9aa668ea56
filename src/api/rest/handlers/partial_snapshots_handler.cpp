// SPDX-License-Identifier: Apache-2.0
// Handlers for partial snapshots, which contain only what another replica of the shard lacks.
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
        *subject, [responder = std::move(responder)](const Result<std::string>& result) mutable {
            if (!result.ok()) return responder.error(result.error());
            responder.ok_with(RawJson{*result});
        });
}

/// Like Qdrant, this endpoint reports errors as plain text.
void create_partial(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    if (request.body.size() > kManifestMax) {
        auto too_large = plain_error(
            {ErrorCode::kBadRequest,
             fmt::format("JSON payload ({} bytes) is larger than allowed (limit: {} bytes).",
                         request.body.size(), kManifestMax)});
        too_large.status = 413;
        return responder.send(std::move(too_large));
    }
    services.snapshots->create_partial(
        *subject, std::string(std::string_view(request.body)),
        [responder =
             std::move(responder)](Result<std::optional<cluster::StoredSnapshot>> result) mutable {
            if (!result.ok()) return responder.send(plain_error(result.error()));
            if (*result) return responder.send(temp_file_response(**result));
            Response not_modified;
            not_modified.status = 304;
            not_modified.content_type = {};
            responder.send(std::move(not_modified));
        });
}

Reply<cluster::PartialRecoveryOutcome> reply_partial(bool wait, Responder responder) {
    if (!wait) return accept<cluster::PartialRecoveryOutcome>(responder);
    return [responder =
                std::move(responder)](Result<cluster::PartialRecoveryOutcome> outcome) mutable {
        if (!outcome.ok()) return responder.error(outcome.error());
        if (*outcome == cluster::PartialRecoveryOutcome::kAlreadyRunning) {
            Response busy;
            busy.status = 503;
            busy.body = R"({"status":"already_in_progress","time":0.0})";
            return responder.send(std::move(busy));
        }
        responder.ok_with(*outcome == cluster::PartialRecoveryOutcome::kDone);
    };
}

void recover_partial(const Services& services, Request& request, Responder responder) {
    auto decoded = decode_upload(Scope::kShard, request);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto name = request.upload->name();
    services.snapshots->recover_partial(decoded->subject, {request.upload->take(), name},
                                        std::move(decoded->options),
                                        reply_partial(decoded->wait, std::move(responder)));
}

struct Source {
    std::string url, api_key;
};

Result<Source> decode_source(const JsonValue& root) {
    Source source;
    QD_TRY(read_object(root, "struct PartialSnapshotRecoverFrom",
                       {{"peer_url", source.url, kRequired}, {"api_key", source.api_key}}));
    return source;
}

void recover_partial_from(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    auto source = decode_body(request, decode_source);
    if (!source.ok()) return responder.reject(source.error());
    services.snapshots->recover_partial_from(*subject, std::move(source->url),
                                             std::move(source->api_key),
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
