// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/peer_files.hpp>

#include <qdrantd/base/concurrency/sync_wait.hpp>

namespace qdrantd::cluster {

void serialize(WireCodec& codec, FileChunkRequest& request) {
    codec.constant(kFileTransferVersion);
    codec.u64(request.session);
    codec.u32(request.chunk.file);
    codec.u64(request.chunk.offset);
    codec.u32(request.chunk.bytes);
    codec.require_end();
}

void serialize(WireCodec& codec, FileChunkResponse& response) { codec.rest(response.bytes); }

Result<std::string> PeerFileSource::read(const FileChunk& chunk) {
    if (chunk.bytes == 0) return std::string();
    auto bytes = read_with_retries(chunk);
    if (!bytes.ok()) *failure_.lock() = bytes.error();
    return bytes;
}

Result<std::string> PeerFileSource::read_with_retries(const FileChunk& chunk) {
    constexpr int kAttempts = 5;
    const CancellationCheck check = [this]() -> Status {
        QD_TRY(Status(*failure_.read()));
        return check_cancelled_ ? check_cancelled_() : Status();
    };
    Duration reconnect_delay = std::chrono::seconds(1);
    for (int attempt = 1;; ++attempt) {
        QD_TRY(check());
        auto response = sync_wait<FileChunkResponse>(
            [&](Reply<FileChunkResponse> reply) {
                kReadFileChunk.call(calls_, peer_, {session_, chunk},
                                    Deadline::after(kFileChunkTimeout), std::move(reply));
            },
            check);
        if (response.ok()) return std::move(response->bytes);
        const auto& error = response.error();
        const bool is_transient =
            error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout;
        if (!is_transient || attempt == kAttempts) return error;
        if (error.reason != ErrorReason::kNotSent) continue;
        // A broken connection fails calls immediately until it is re-established.
        QD_TRY(pause_for(reconnect_delay, check));
        reconnect_delay *= 2;
    }
}

}  // namespace qdrantd::cluster
