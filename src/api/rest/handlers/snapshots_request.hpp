// SPDX-License-Identifier: Apache-2.0
// Helpers that the snapshot handlers share: they decode paths and upload parameters, and build the
// responses that are not JSON.
// Errors: Qdrant's texts.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

/// What a snapshot route refers to: the whole storage, a collection or a shard.
enum class Scope { kStorage, kCollection, kShard };

Result<cluster::SnapshotScope> snapshot_subject(Scope scope, const Request& request);

Result<cluster::SnapshotPriority> parse_snapshot_priority(std::string_view word);
bool is_sha256(std::string_view text);

/// The path and query parameters of an upload.
struct UploadRequest {
    cluster::SnapshotScope subject;
    bool wait = true;
    cluster::SnapshotRecoveryOptions options;
};
Result<UploadRequest> decode_upload(Scope scope, const Request& request);

/// Returns the `wait` parameter, which defaults to true.
Result<bool> wait_param(const Request& request);
void send_accepted(Responder& responder);
/// Responds with 202 immediately, and returns a callback that only logs a failure.
template <typename T>
Reply<T> accept(Responder& responder) {
    send_accepted(responder);
    return [](const Result<T>& result) {
        if (!result.ok())
            log_warn("rest", "snapshot_failed", "error={:?}", describe(result.error()));
    };
}

/// Returns the error as plain text, with the same status as its JSON form.
Response plain_error(const Error& error);
std::string content_disposition(const cluster::StoredSnapshot& file);
/// Returns a response with a temporary file, which is deleted after it has been sent.
Response temp_file_response(const cluster::StoredSnapshot& file);

}  // namespace qdrantd::rest
