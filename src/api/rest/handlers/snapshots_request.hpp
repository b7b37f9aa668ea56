// SPDX-License-Identifier: Apache-2.0
// What the handlers of snapshots share: the subject in a path, what an upload says beside its body,
// and answers that are not JSON. Thread safety: free functions. Errors: those of the spec.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/base/log.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

/// What the path is about: nothing, a collection, or a collection and a shard.
enum class Scope { kEverything, kCollection, kShard };

Result<cluster::SnapshotScope> snapshot_subject(Scope scope, const Request& request);

Result<cluster::SnapshotPriority> parse_snapshot_priority(std::string_view word);
bool is_sha256(std::string_view text);

/// All that an upload says beside its body.
struct UploadRequest {
    cluster::SnapshotScope subject;
    bool wait = true;
    cluster::SnapshotRecoveryOptions how;
};
Result<UploadRequest> decode_upload(Scope scope, const Request& request);

/// Whether the client waits for the end.
Result<bool> wait_param(const Request& request);
void send_accepted(Responder& responder);
/// Answers at once; errors are logged.
template <typename T>
Reply<T> accept(Responder& responder) {
    send_accepted(responder);
    return [](const Result<T>& result) {
        if (!result.ok())
            log_warn("rest", "snapshot_failed", "error={:?}", describe(result.error()));
    };
}

/// The status of the JSON form, and its text alone.
Response plain_error(const Error& error);
std::string content_disposition(const cluster::StoredSnapshot& file);
/// A file that goes once it was sent.
Response temp_file_response(const cluster::StoredSnapshot& made);

}  // namespace qdrantd::rest
