// SPDX-License-Identifier: Apache-2.0
// RPCs and one-way messages between peers that bypass consensus: requests to remote shards,
// replication and reports. The p2p module multiplexes them on one stream per pair of peers.
// How to use: call() with a body encoded by model/wire.hpp; the remote PeerCallHandler responds.
// Thread safety: all methods; none blocks.
// Ownership: takes ownership of the bodies.
// Errors: remote errors keep their code, reason, message and retry delay. kUnavailable if the peer
// is unreachable, the stream broke before the response arrived, or too much is queued for the peer;
// kTimeout after the deadline. Unless the reason is kNotSent, a failed call may have been
// executed, so retry a write only with the same OperationId.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::cluster {

/// The type of a request. The values are part of the wire format.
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

    /// `reply` runs on a network thread and must not block. Cancelling `deadline` fails the call
    /// with kTimeout and stops a read on the remote peer.
    virtual void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
                      Reply<std::string> reply) = 0;
    /// Sends a one-way message, which may be lost. Messages on the same stream arrive in order. The
    /// message is dropped if too much is queued for the peer.
    virtual void send_message(PeerId to, std::string message) = 0;
    /// Whether the peer refused the last connection attempt, which means that its process is down.
    [[nodiscard]] virtual bool connection_refused(PeerId peer) const = 0;
    /// Whether the peer has ignored heartbeats for longer than the connect timeout, which means
    /// that it is paused or partitioned.
    [[nodiscard]] virtual bool unresponsive(PeerId /*peer*/) const { return false; }
};

/// Handles calls from other peers. The methods run on network threads and must not block.
class PeerCallHandler {
  public:
    virtual ~PeerCallHandler() = default;

    virtual void handle(PeerId from, CallKind kind, std::string body, Deadline deadline,
                        Reply<std::string> reply) = 0;
    virtual void on_message(PeerId from, std::string message) = 0;
};

}  // namespace qdrantd::cluster
