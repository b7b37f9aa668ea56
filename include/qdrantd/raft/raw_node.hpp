// SPDX-License-Identifier: Apache-2.0
// The public interface of the Raft core, which turns inputs into Ready values and performs no I/O.
// After create(), call tick() periodically, step() for each incoming message and propose() for each
// command. Whenever has_ready() is true, call ready(), process the result as ready.hpp describes,
// and call advance(). The same Config, log and inputs produce the same outputs.
// Thread safety: none.
// Ownership: the LogReader and the EventSink must outlive the node.
// Errors: kBadInput for a malformed message or request; kUnavailable if the call should be retried
// (no leader, leadership transfer in progress, full queue); kInternal for a message that
// contradicts committed or known state (a bug or a foreign cluster); and the LogReader's errors.
// Invariants: those of the Raft paper. A membership applies as soon as its entry is in the log and
// is rolled back with that entry. At most one membership entry is uncommitted, and a leader
// proposes none before it has committed an entry of its own term (Ongaro's correction of 2015).
#pragma once

#include <map>
#include <memory>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/conf_change.hpp>
#include <qdrantd/raft/config.hpp>
#include <qdrantd/raft/event_sink.hpp>
#include <qdrantd/raft/log_reader.hpp>
#include <qdrantd/raft/message.hpp>
#include <qdrantd/raft/ready.hpp>

namespace qdrantd::raft {

class Core;

enum class ProgressState : std::uint8_t { kProbe, kReplicate, kSnapshot };

/// The leader's view of one peer.
struct PeerStatus {
    Index match = 0;
    Index next = 0;
    ProgressState state = ProgressState::kProbe;
    bool recently_active = false;
    std::size_t inflight_messages = 0;
};

struct NodeStatus {
    PeerId id;
    Role role = Role::kFollower;
    PeerId leader = kNoPeer;
    HardState hard_state;
    Index applied = 0;
    Index first_index = 0;
    Index last_index = 0;
    ConfState conf;        // The latest membership in the log.
    Index conf_index = 0;  // The index of its entry.
    bool conf_committed = false;
    PeerId transfer_target = kNoPeer;
    std::map<PeerId, PeerStatus> peers;  // Empty unless this peer is the leader.
};

class RawNode {
  public:
    /// Reads the initial state and the log's membership entries. Fails if the options are invalid,
    /// or with kChecksum if the log contradicts the hard state. Such a peer must not vote and has
    /// to rejoin the cluster.
    static Result<std::unique_ptr<RawNode>> create(const Config& config, const LogReader& log,
                                                   EventSink& events);
    ~RawNode();

    /// Advances the logical clock by one tick.
    void tick();

    /// Handles a message from another peer. An error leaves the log and commit index unchanged.
    Status step(const Message& message);

    /// Starts an election (with pre-vote) as if the election timeout had expired. Does nothing on a
    /// leader, and returns kUnavailable on a peer that is not eligible.
    Status campaign();

    /// Appends `data` on a leader, or forwards it to the leader. Success guarantees nothing until
    /// the entry appears in Ready::committed: a proposal may be lost, or committed twice if the
    /// network duplicates messages.
    Status propose(std::string data);

    /// Proposes a single-server membership change, subject to the invariants above. A follower
    /// forwards it to the leader, which drops it silently if it is not currently allowed.
    Status propose_conf_change(const ConfChange& change);

    /// Requests a read index for a linearizable read. The returned id later appears in Ready::reads
    /// or Ready::lost_reads. If the network drops a message, the read is reported as lost after
    /// election_ticks.
    Result<ReadId> read_index();

    /// Transfers leadership to a voter. Proposals are rejected until the transfer completes or is
    /// aborted after election_ticks.
    Status transfer_leadership(PeerId target);

    /// Reports that the transport could not deliver a message to `peer`.
    void report_unreachable(PeerId peer);
    /// Reports that the process of `peer` has exited. If `peer` was the leader, this follower drops
    /// the leader lease and campaigns soon instead of after election_ticks. A false report costs at
    /// most one election.
    void report_peer_down(PeerId peer);
    /// Reports that `peer` is connected again. A leader sends it a heartbeat immediately.
    void report_reachable(PeerId peer);
    /// Reports whether a snapshot reached `peer`. Without a report, the core waits snapshot_ticks.
    void report_snapshot(PeerId peer, bool delivered);

    bool has_ready() const;
    /// Fails without changing any state if the committed entries cannot be read.
    /// REQUIRES: no Ready is outstanding.
    Result<Ready> ready();
    /// Confirms that steps 1 to 4 in ready.hpp are complete. REQUIRES: a Ready is outstanding.
    void advance();
    bool has_outstanding_ready() const;

    NodeStatus status() const;
    /// Exposes the core to tests.
    const Core& core() const { return *core_; }

  private:
    explicit RawNode(std::unique_ptr<Core> core);
    std::unique_ptr<Core> core_;
};

}  // namespace qdrantd::raft
