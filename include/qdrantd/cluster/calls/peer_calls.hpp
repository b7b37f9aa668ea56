// SPDX-License-Identifier: Apache-2.0
// Calls and messages between peers that do not go through consensus: requests to shards elsewhere,
// replication, reports. p2p carries them, many under way, on one stream per pair of peers. How to
// use: call() with bytes of model/wire.hpp; the other side's PeerCallHandler answers. Thread
// safety: all methods; none blocks. Ownership: bodies are handed over. Errors: those of the other
// side with their code, reason, text and time to wait; kUnavailable where the peer cannot be
// reached, the stream broke before the answer came or too much waits for it; kTimeout past the
// deadline. Unless the reason is kNotSentText, a failed call may have been executed: repeat a write
// only under the same OperationId.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// What is asked. The numbers are part of the wire format.
enum class CallKind : std::uint8_t {
    kUpdate = 1,
    kQuery = 2,
    kRetrieve = 3,
    kScroll = 4,
    kCount = 5,
    kShardInfo = 6,
    kSizes = 7,
    kWhenIndexed = 8,
    kReport = 9,
    kPropose = 10,
    kTransferLeadership = 11,
    kFileTransferOpen = 12,
    kFileTransferRead = 13,
    kFileTransferClose = 14,
    kDigest = 15,
    kRequestResync = 16,
    kWritesDrained = 17,
    kReplicaStats = 18,
    kScrubResult = 19,
    kReplicaReport = 24,
    kFacet = 25,
    kWaitReconciled = 26,
    kGetLeader = 27,
    kDegradedPrimary = 28,
    kMerge = 29,
    kChangedSince = 30,
    kRoutingVersions = 31,
    kHealth = 32,
    kDiskInventory = 40,
    kPlacement = 41,
    kBackup = 50,
    kAuditLog = 51,
    kUsageStats = 52,
    kQuota = 60,
    kUnmergedWrites = 75,
    kLeaseRemaining = 80,
    kCancel = 85,  // sent by the transport itself, with the id of the call that is to stop
    kTermStatistics = 86,
    kQueryWithStatistics = 87,
};

class PeerCalls {
  public:
    virtual ~PeerCalls() = default;

    /// `reply` comes on a thread of the network and must not block. Cancelling `deadline` ends the
    /// call with kTimeout, and stops a read on the other peer.
    virtual void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
                      Reply<std::string> reply) = 0;
    /// One way. May be lost; what arrives keeps its order while the stream lives. Dropped where too
    /// much waits.
    virtual void send_message(PeerId to, std::string message) = 0;
    /// Whether the peer's port refused the last try to reach it: its process is gone.
    [[nodiscard]] virtual bool connection_refused(PeerId peer) const = 0;
    /// Whether the peer has given no sign of life for as long as a connection may take to open,
    /// though it was asked for one: it is stopped or cut off.
    [[nodiscard]] virtual bool unresponsive(PeerId /*peer*/) const { return false; }
};

/// What answers calls of other peers. Called on threads of the network; must not block.
class PeerCallHandler {
  public:
    virtual ~PeerCallHandler() = default;

    virtual void handle(PeerId from, CallKind kind, std::string body, Deadline deadline,
                        Reply<std::string> reply) = 0;
    virtual void on_message(PeerId from, std::string message) = 0;
};

}  // namespace qdrantd::cluster
