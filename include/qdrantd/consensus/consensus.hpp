// SPDX-License-Identifier: Apache-2.0
// A peer's part in the cluster's consensus: drives raft and meta with disk, time and transport on
// one lane (a thread of its own).
// How to use: open() with how this peer starts, start(), feed receive() and admit() from p2p;
// stop(). Thread safety: all methods. Ownership: owns the store; borrows transport and observer
// until stop(). Errors: open() says what makes a start impossible. Storage errors later restart the
// lane from the disk with a growing pause (1 s doubling to 300 s) and show in status().
// Source of the joining rules: spec of the cluster, §1; of proposals, §3.2.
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

/// Asks a member to take a peer in.
struct JoinRequest {
    PeerId peer;
    std::string uri;  // as others will dial it
    /// True: it has its Raft log and only tells its address. False: it starts with an empty log.
    /// A member that does so is taken out of the membership first, and in again after two election
    /// timeouts.
    bool has_log = false;
    std::uint32_t metadata_level = 0;  // that it reads; not asked of one that has its log
};
struct JoinResult {
    std::uint64_t cluster_id = 0;
    PeerId founder;                      // a voter; the leader where one is known
    std::map<PeerId, std::string> uris;  // the address book
};

/// The first peer of a new cluster. Metadata that this process had alone becomes the cluster's.
struct Bootstrap {
    std::string uri;
};
/// A new member, already admitted by another. Raft state that is there is discarded, the peer id
/// stays. published() is empty, at index 0, until the leader's snapshot has come.
struct Join {
    JoinResult answer;
    std::string uri;
};
/// Raft state is there: go on as the member that it tells of.
struct Restart {};
/// Raft state is there: become the only voter of a cluster that knows only this peer. Collections
/// stay.
struct Reinit {
    std::string uri;
};
using Start = std::variant<Bootstrap, Join, Restart, Reinit>;

struct ConsensusOptions {
    Duration tick = std::chrono::milliseconds(100);
    std::uint64_t compact_entries =
        128;                           // applied entries kept before the log is cut; 0: never cut
    std::size_t proposals_max = 4096;  // waiting for their answer; beyond it kInternal
    raft::Config raft;                 // id and seed are filled in by open()
};

struct ConsensusStatus {
    enum class ThreadState : std::uint8_t { kWorking, kStopped, kStoppedWithError };
    Identity identity;
    raft::Term term = 0;
    raft::Index commit = 0;
    std::uint64_t pending = 0;  // committed, not applied
    PeerId leader;              // 0: none known
    std::optional<raft::Role> role;
    bool is_voter = false;
    ThreadState lane = ThreadState::kStopped;
    std::string lane_error;  // number of the attempt, seconds until the next
    std::int64_t last_update_unix_ms = 0;
    std::uint64_t state_hash = 0;  // of meta::State at `applied`; 0: not asked for
    std::uint64_t applied = 0;
};

class Consensus : public MetaLog {
  public:
    static Result<std::unique_ptr<Consensus>> open(std::unique_ptr<MetaStore> store,
                                                   const Start& start, ConsensusOptions options,
                                                   Transport& transport, MetaObserver& observer);

    virtual void start() = 0;
    /// Refuses new work, answers all waiters, joins the lane. May be called more than once.
    virtual void stop() = 0;
    /// Hands leadership to another voter, if this peer has it and another is there.
    virtual void step_down(Deadline deadline, Reply<bool> reply) = 0;

    /// Without the hash of the state.
    [[nodiscard]] virtual ConsensusStatus status() const = 0;
    /// With it; takes time that grows with the state, once for each state.
    [[nodiscard]] virtual ConsensusStatus hashed_status() const = 0;

    /// A message of another peer. False when the inbox is full: the message is dropped.
    virtual bool receive(raft::Message message) = 0;
    virtual void report_unreachable(PeerId peer) = 0;
    virtual void report_reachable(PeerId peer) = 0;
    /// Its port refuses connections: nobody need wait for it.
    virtual void report_peer_down(PeerId peer) = 0;

    /// Takes a peer in (spec §1.4 with its refusals): learner first, voter when it has caught up.
    /// Works on any member. kPreconditionFailed when the address belongs to another peer with
    /// shards.
    virtual void admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) = 0;
    /// Removes a member. Refused while it has shards, unless `force`, which drops its replicas.
    virtual void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) = 0;
    /// This peer's address changed.
    virtual void announce(std::string uri, Deadline deadline, Reply<bool> reply) = 0;
    /// Asks the leader for a whole snapshot (POST /cluster/recover). Lost when no leader is known.
    virtual void request_snapshot() = 0;
    /// Replies with the applied index once it is at least `index`.
    virtual void wait_applied(std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;
};

}  // namespace qdrantd::consensus
