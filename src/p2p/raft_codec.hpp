// SPDX-License-Identifier: Apache-2.0
// Raft messages as they travel. A snapshot's bytes travel apart from its message, in parts, so that
// heartbeats pass between them: SnapshotSplitter makes the parts, SnapshotAssembler puts them
// together. Thread safety: none. Errors: kFormat for what no peer of ours sends; kChecksum for a
// snapshot that does not match its sum. Nothing is reserved by a size that the other side names.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/message.hpp>

#include "internal/peers.pb.h"

namespace qdrantd::p2p {

/// Weight of a message against limits; a snapshot's bytes included.
std::size_t message_bytes(const raft::Message& message);

/// Everything but sender, receiver and the bytes of a snapshot.
void encode(raft::Message message, internal::RaftMessage& out);
/// A message without a snapshot; one of kind kSnapshot asks for it.
Result<raft::Message> decode(internal::RaftMessage&& in, PeerId from, PeerId to);

class SnapshotSplitter {
  public:
    /// REQUIRES: a message with a snapshot.
    explicit SnapshotSplitter(raft::Message message);

    [[nodiscard]] bool done() const { return started_ && offset_ == snapshot_->data.size(); }
    /// REQUIRES: not done().
    void next(std::size_t bytes_max, internal::SnapshotPart& out);

  private:
    const raft::Message message_;
    const std::shared_ptr<const raft::Snapshot> snapshot_;
    const std::uint64_t checksum_;
    std::size_t offset_ = 0;
    bool started_ = false;
};

class SnapshotAssembler {
  public:
    explicit SnapshotAssembler(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    /// The whole message with the last part. A first part ends the snapshot before it.
    Result<std::optional<raft::Message>> add(internal::SnapshotPart&& part, PeerId from, PeerId to);

  private:
    const std::size_t bytes_max_;
    std::optional<raft::Message> message_;
    std::shared_ptr<raft::Snapshot> snapshot_;
    std::uint64_t size_ = 0;
    std::uint64_t checksum_ = 0;
};

}  // namespace qdrantd::p2p
