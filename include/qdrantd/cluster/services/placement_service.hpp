// SPDX-License-Identifier: Apache-2.0
// The service for replica placement: draining peers, the autopilot, and their plan. It extends
// Qdrant's API (docs/operations/placement.md).
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: kNotFound for a peer that is not a member; kPreconditionFailed while any member runs an
// older version; kUnavailable without a leader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::cluster {

/// The values are part of the peer protocol: do not renumber them.
enum class StepKind : std::uint8_t { kReplicate = 0, kMove = 1, kDrop = 2 };
/// The values are part of the peer protocol: do not renumber them.
enum class StepReason : std::uint8_t {
    kDrain = 0,           // the peer is being drained
    kPeerLost = 1,        // the peer has been unresponsive for too long
    kReplicaMissing = 2,  // the shard is below its replication factor
    kZone = 3,            // two replicas share a zone while another zone is free
    kBalance = 4,         // another peer has capacity for a larger share
    kRequest = 5,         // a user or an earlier leader started the transfer
};

/// One change of replica placement.
struct PlacementStep {
    StepKind kind = StepKind::kReplicate;
    StepReason reason = StepReason::kDrain;
    std::string collection;
    ShardId shard;
    PeerId from;                // the source; for kDrop, the peer that loses its replica
    PeerId to;                  // 0 for kDrop
    PeerId leaving;             // the peer being vacated, if that is the reason; otherwise 0
    bool started = false;       // listed among the transfers
    bool ready = false;         // may start now; other steps wait for earlier ones
    std::uint64_t wait_ms = 0;  // the remaining grace period
    std::string explanation;    // for operators
    bool operator==(const PlacementStep&) const = default;
};

/// A replica that should be moved or created but cannot be.
struct PlacementObstacle {
    std::string collection;
    ShardId shard;
    PeerId peer;  // the draining or lost peer; 0 for a missing replica
    std::string explanation;
    bool operator==(const PlacementObstacle&) const = default;
};

struct PeerPlacement {
    PeerId peer;
    std::string zone;                   // empty if not configured
    std::uint64_t unresponsive_ms = 0;  // 0 while the peer responds
    std::uint64_t replicas = 0;
    std::uint64_t bytes = 0;                  // the size of the replicas, as far as it is known
    std::optional<std::uint64_t> free_bytes;  // on its disk
    std::optional<std::int64_t> drain_since;  // milliseconds since the Unix epoch
    std::uint64_t replicas_at_drain_start = 0;
    bool operator==(const PeerPlacement&) const = default;
};

/// The state of placement as the consensus leader sees it.
struct PlacementReport {
    bool enabled = false;
    bool paused = false;
    std::uint64_t grace_sec = 0;
    std::uint64_t transfers_max = 0;
    std::uint64_t copy_bytes_per_sec = 0;  // 0: no limit
    std::vector<PeerPlacement> peers;
    std::vector<PlacementStep> steps;  // in order of execution
    std::vector<PlacementObstacle> obstacles;
    bool operator==(const PlacementReport&) const = default;
};

class PlacementService {
  public:
    virtual ~PlacementService() = default;

    /// Moves all replicas off a member. The drain continues until cancel_drain() is called or the
    /// peer is removed.
    virtual void drain(PeerId peer, Deadline deadline, Reply<bool> reply) = 0;
    /// Replies false if the peer was not draining. Replicas that have moved are not moved back.
    virtual void cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) = 0;
    /// Pauses or resumes the autopilot for the whole cluster. Drains are not affected.
    virtual void pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) = 0;
    virtual void report(Deadline deadline, Reply<PlacementReport> reply) = 0;
};

}  // namespace qdrantd::cluster
