// SPDX-License-Identifier: Apache-2.0
// Reads the files of a snapshot that another peer serves (docs/formats/replica-wire.md).
// Thread safety: read() may be called concurrently, and so must `check_cancelled`.
// Ownership: borrows `calls`.
// Errors: those of the peer. After the first one, the other reads fail with it too.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/transfer/file_copy.hpp>

namespace qdrantd::cluster {

inline constexpr std::uint8_t kFileTransferVersion = 1;
inline constexpr Duration kFileChunkTimeout = std::chrono::seconds(15);

struct FileChunkRequest {
    std::uint64_t session = 0;
    FileChunk chunk;
};
void serialize(WireCodec& codec, FileChunkRequest& request);

struct FileChunkResponse {
    std::string bytes;  // fewer than requested if the peer limits its rate
};
void serialize(WireCodec& codec, FileChunkResponse& response);

inline constexpr PeerMethod<FileChunkRequest, FileChunkResponse> kReadFileChunk{
    CallKind::kFileTransferRead};

class PeerFileSource final : public FileSource {
  public:
    PeerFileSource(PeerCalls& calls, PeerId peer, std::uint64_t session,
                   CancellationCheck check_cancelled)
        : calls_(calls),
          peer_(peer),
          session_(session),
          check_cancelled_(std::move(check_cancelled)) {}

    Result<std::string> read(const FileChunk& chunk) override;

  private:
    Result<std::string> read_with_retries(const FileChunk& chunk);

    PeerCalls& calls_;
    const PeerId peer_;
    const std::uint64_t session_;
    const CancellationCheck check_cancelled_;
    Guarded<Status> failure_;
};

}  // namespace qdrantd::cluster
