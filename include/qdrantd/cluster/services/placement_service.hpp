// SPDX-License-Identifier: Apache-2.0
// The facade for where copies of shards are kept: emptying a peer, the autopilot, and the plan of
// both. Ours, not of Qdrant: docs/cluster.md. Thread safety: all methods. Replies come exactly
// once, on any thread, and must not block. Errors: kNotFound for a peer that is no member,
// kPreconditionFailed while peers of an older version are members, kUnavailable without a leader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// Part of the wire between peers: do not renumber.
enum class StepKind : std::uint8_t { kReplicate = 0, kMove = 1, kDrop = 2 };
/// The same.
enum class StepReason : std::uint8_t {
    kDrain = 0,        // the peer is to be emptied
    kPeerLost = 1,     // the peer does not answer for too long
    kReplicaMissing = 2,  // the collection wants more copies than there are
    kZone = 3,         // two copies are in one zone, and another one is free
    kBalance = 4,      // another peer has room for a larger share
    kRequest = 5,      // a transfer that somebody asked for, or an earlier leader began
};

/// One change of where copies are.
struct PlacementStep {
    StepKind kind = StepKind::kReplicate;
    StepReason reason = StepReason::kDrain;
    std::string collection;
    ShardId shard;
    PeerId from;         // the source; of kDrop: who loses its copy
    PeerId to;           // 0 for kDrop
    PeerId leaving;      // whose copies are to go, where that is the reason; else 0
    bool started = false;  // listed among the transfers
    bool ready = false;  // begins at once where it is allowed; others wait for what is in front
    std::uint64_t wait_ms = 0;  // of the grace time, before it may begin
    std::string explanation;            // in words
    bool operator==(const PlacementStep&) const = default;
};

/// A copy that is to go somewhere, or to be made, and cannot.
struct PlacementObstacle {
    std::string collection;
    ShardId shard;
    PeerId peer;  // that is to be emptied or was lost; 0: a copy is missing
    std::string explanation;
    bool operator==(const PlacementObstacle&) const = default;
};

struct PeerPlacement {
    PeerId peer;
    std::string zone;                         // empty: none was given
    std::uint64_t unresponsive_ms = 0;              // 0: it answers
    std::uint64_t replicas = 0;                 // of shards
    std::uint64_t bytes = 0;                  // of them, as far as it is known
    std::optional<std::uint64_t> free_bytes;  // on its disk
    std::optional<std::int64_t> drain_since;  // milliseconds since the Unix epoch
    std::uint64_t replicas_at_drain_start = 0;        // when the drain began
    bool operator==(const PeerPlacement&) const = default;
};

/// As the consensus leader sees it.
struct PlacementReport {
    bool enabled = false;
    bool paused = false;
    std::uint64_t grace_sec = 0;
    std::uint64_t transfers_max = 0;
    std::uint64_t copy_bytes_per_sec = 0;  // 0: no limit
    std::vector<PeerPlacement> peers;
    std::vector<PlacementStep> steps;  // in their order
    std::vector<PlacementObstacle> obstacles;
    bool operator==(const PlacementReport&) const = default;
};

class PlacementService {
  public:
    virtual ~PlacementService() = default;

    /// Has all copies moved away from a member. Goes on until cancel_drain(), or until the peer is
    /// removed.
    virtual void drain(PeerId peer, Deadline deadline, Reply<bool> reply) = 0;
    /// False when it was not being drained. What has moved stays where it is.
    virtual void cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) = 0;
    /// For all peers, until it is called again. Drains go on.
    virtual void pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) = 0;
    virtual void report(Deadline deadline, Reply<PlacementReport> reply) = 0;
};

}  // namespace qdrantd::cluster
