// SPDX-License-Identifier: Apache-2.0
// Converts Raft messages to and from their wire form. Snapshot data is sent in parts, so that
// heartbeats can be interleaved: SnapshotSplitter produces the parts, and SnapshotAssembler
// reassembles them. No memory is reserved on the basis of a size that the sender claims.
// Thread safety: none.
// Errors: kFormat for a malformed message; kChecksum for a snapshot with the wrong checksum.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/message.hpp>

#include "internal/peers.pb.h"

namespace qdrantd::p2p {

/// The size that counts against limits, including any snapshot data.
std::size_t message_bytes(const raft::Message& message);

/// Encodes everything except the sender, the receiver and the snapshot.
void encode(raft::Message message, internal::RaftMessage& out);
/// Decodes a message that carries no snapshot. Such a message of kind kSnapshot requests one.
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

    /// Returns the complete message with the last part. A first part discards any incomplete
    /// snapshot.
    Result<std::optional<raft::Message>> add(internal::SnapshotPart&& part, PeerId from, PeerId to);

  private:
    const std::size_t bytes_max_;
    std::optional<raft::Message> message_;
    std::shared_ptr<raft::Snapshot> snapshot_;
    std::uint64_t size_ = 0;
    std::uint64_t checksum_ = 0;
};

}  // namespace qdrantd::p2p
