// SPDX-License-Identifier: Apache-2.0
// A peer's part in the cluster's consensus. It connects the raft and meta state machines to the
// disk, the clock and the transport, on a dedicated thread. Call open() and start(), pass incoming
// messages to receive() and join requests to admit(), and finally call stop().
// Thread safety: all methods are thread-safe.
// Ownership: owns the store. The transport and the observer must live until stop().
// Errors: open() reports why the peer cannot start. A later storage error shows in status() and
// restarts consensus from the disk, with a backoff that doubles from 1 s to 300 s.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/consensus/transport.hpp>
#include <qdrantd/raft/config.hpp>
#include <qdrantd/raft/message.hpp>
#include <qdrantd/raft/ready.hpp>

namespace qdrantd::consensus {

/// Asks a member to admit a peer.
struct JoinRequest {
    PeerId peer;
    std::string uri;  // The address at which the other peers connect to it.
    /// True if the peer has its Raft log and only announces its address. If a current member joins
    /// with an empty log, it is first removed and then admitted again after two election timeouts.
    bool has_log = false;
    std::uint32_t feature_version = 0;  // Its feature version; not checked if has_log is set.
};
struct JoinResult {
    std::uint64_t cluster_id = 0;
    PeerId founder;                      // A voter; the leader if one is known.
    std::map<PeerId, std::string> uris;  // The addresses of all members.
};

/// Starts a new cluster. Any standalone metadata becomes the cluster's.
struct Bootstrap {
    std::string uri;
};
/// Starts as a new member that another peer has already admitted. Existing Raft state is discarded,
/// but the peer id is kept. published() is empty, at index 0, until the leader's snapshot arrives.
struct Join {
    JoinResult join_result;
    std::string uri;
};
/// Resumes from the stored Raft state.
struct Restart {};
/// Replaces the stored Raft state with a cluster in which this peer is the only member. Collections
/// are kept.
struct Reinit {
    std::string uri;
};
using Start = std::variant<Bootstrap, Join, Restart, Reinit>;

struct ConsensusOptions {
    Duration tick = std::chrono::milliseconds(100);
    // The log is compacted when it holds this many applied entries; 0 disables compaction.
    std::uint64_t compact_entries = 128;
    std::size_t proposals_max = 4096;  // Further proposals fail with kInternal.
    raft::Config raft;                 // open() sets the id and the seed.
};

struct ConsensusStatus {
    enum class ThreadState : std::uint8_t { kWorking, kStopped, kStoppedWithError };
    Identity identity;
    raft::Term term = 0;
    raft::Index commit = 0;
    std::uint64_t pending = 0;  // Entries that are committed but not applied.
    PeerId leader;              // 0 if unknown.
    std::optional<raft::Role> role;
    bool is_voter = false;
    ThreadState thread_state = ThreadState::kStopped;
    std::string thread_error;  // Includes the attempt number and the time until the next attempt.
    std::int64_t last_update_unix_ms = 0;
    std::uint64_t state_hash = 0;  // The hash of meta::State at `applied`; 0 if not requested.
    std::uint64_t applied = 0;
};

class Consensus : public MetaLog {
  public:
    static Result<std::unique_ptr<Consensus>> open(std::unique_ptr<MetaStore> store,
                                                   const Start& start, ConsensusOptions options,
                                                   Transport& transport, MetaObserver& observer);

    virtual void start() = 0;
    /// Rejects new work, fails all waiters and joins the thread. It may be called more than once.
    virtual void stop() = 0;
    /// Transfers leadership if this peer is the leader and another voter is available.
    virtual void step_down(Deadline deadline, Reply<bool> reply) = 0;

    /// Returns the status without the state hash.
    [[nodiscard]] virtual ConsensusStatus status() const = 0;
    /// Returns the status with the state hash, which is computed once per state in linear time.
    [[nodiscard]] virtual ConsensusStatus hashed_status() const = 0;

    /// Queues a message from another peer. Drops it and returns false if the inbox is full.
    virtual bool receive(raft::Message message) = 0;
    virtual void report_unreachable(PeerId peer) = 0;
    virtual void report_reachable(PeerId peer) = 0;
    /// Reports that the peer's port refuses connections, so there is no need to wait for a timeout.
    virtual void report_peer_down(PeerId peer) = 0;

    /// Admits a peer as a learner, which is promoted to voter once it has caught up. Any member can
    /// handle this. Returns kPreconditionFailed if the address belongs to another peer with shards.
    virtual void admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) = 0;
    /// Removes a member. One that has shards is rejected, unless `force` drops its replicas.
    virtual void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) = 0;
    /// Announces this peer's new address.
    virtual void announce(std::string uri, Deadline deadline, Reply<bool> reply) = 0;
    /// Requests a snapshot from the leader (POST /cluster/recover). Does nothing without a leader.
    virtual void request_snapshot() = 0;
    /// Replies with the applied index once it is at least `index`.
    virtual void wait_applied(std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;
};

}  // namespace qdrantd::consensus
