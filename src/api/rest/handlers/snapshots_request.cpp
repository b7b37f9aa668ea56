// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/snapshots_request.hpp"

#include <fmt/core.h>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/error_response.hpp"
#include "api/rest/http/query_params.hpp"

namespace qdrantd::rest {

using cluster::SnapshotScope;

Result<SnapshotScope> snapshot_subject(Scope scope, const Request& request) {
    SnapshotScope subject;
    if (scope == Scope::kStorage) return subject;
    subject.collection = request.params[0];
    if (scope == Scope::kShard) {
        QD_ASSIGN(subject.shard, parse_shard_id(request.params[1]));
    }
    return subject;
}

Result<cluster::SnapshotPriority> parse_snapshot_priority(std::string_view word) {
    if (word == "no_sync") return cluster::SnapshotPriority::kNoSync;
    if (word == "snapshot") return cluster::SnapshotPriority::kSnapshot;
    if (word == "replica") return cluster::SnapshotPriority::kReplica;
    return Error{ErrorCode::kFormat,
                 fmt::format("unknown variant `{}`, expected one of `no_sync`, `snapshot`, "
                             "`replica`",
                             word)};
}

bool is_sha256(std::string_view text) {
    return text.size() == 64 &&
           text.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

namespace {

Result<cluster::SnapshotRecoveryOptions> upload_params(const QueryParams& params) {
    cluster::SnapshotRecoveryOptions options;
    if (const auto word = params.find("priority")) {
        auto priority = parse_snapshot_priority(*word);
        if (!priority.ok()) {
            return make_error(
                ErrorCode::kFormat, ErrorReason::kPreformatted,
                "Deserialize error in query parameters: priority: " + priority.error().message);
        }
        options.priority = *priority;
    }
    if (const auto sum = params.find("checksum")) {
        if (!is_sha256(*sum)) {
            return make_error(ErrorCode::kValidation, ErrorReason::kPreformatted,
                              "Validation error in query parameters: [checksum: invalid SHA-256 "
                              "checksum]");
        }
        options.checksum = std::string(*sum);
    }
    return options;
}

}  // namespace

Result<UploadRequest> decode_upload(Scope scope, const Request& request) {
    UploadRequest decoded;
    QD_ASSIGN(decoded.subject, snapshot_subject(scope, request));
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    QD_ASSIGN(decoded.wait, params.flag("wait", true));
    QD_ASSIGN(decoded.options, upload_params(params));
    return decoded;
}

Result<bool> wait_param(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.flag("wait", true);
}

void send_accepted(Responder& responder) {
    Response response;
    response.status = 202;
    response.body = R"({"status":"accepted","time":0.0})";
    responder.send(std::move(response));
}

Response plain_error(const Error& error) {
    auto response = error_response(error, 0.0);
    response.body =
        error.code == ErrorCode::kNotFound ? "Not found: " + error.message : error.message;
    response.content_type = "text/plain; charset=utf-8";
    return response;
}

std::string content_disposition(const cluster::StoredSnapshot& file) {
    std::string name;
    for (const char c : file.name)
        name.push_back(c < ' ' || c == '"' || c == '\\' || c == 0x7F ? '_' : c);
    return fmt::format("content-disposition: attachment; filename=\"{}\"\r\n", name);
}

Response temp_file_response(const cluster::StoredSnapshot& file) {
    Response response;
    response.headers = content_disposition(file);
    response.content_type = "application/octet-stream";
    response.file = FileBody{file.path, 0, file.size, file.temp_file_guard};
    return response;
}

}  // namespace qdrantd::rest
