// SPDX-License-Identifier: Apache-2.0
// Simulates, on one thread and from one seed, the replicas of a shard that repeatedly lose quorum:
// disks, network, clocks, consensus, adoptions, merges, transfers and clients. run() throws
// Violation if an invariant fails. After a fault phase, all replicas must become identical and in
// sync, without divergence markers and with every acknowledged write.
// Thread safety: none. The same seed and turns produce the same fingerprint().
#pragma once

#include <variant>

#include "tests/sim/degraded_checker.hpp"
#include "tests/sim/degraded_plan.hpp"
#include "tests/sim/replication_consensus.hpp"

namespace qdrantd::replication::sim::degraded {

struct WriteRequest {
    OperationId id;
};
struct WriteReply {
    OperationId id;
    WriteStatus kind = WriteStatus::kDone;
};
struct Report {
    ReplicaReport report;
};
struct TimedLeaseRequest {
    LeaseRequest request;
    WriteTime time;
};
struct TimedLeaseGrant {
    LeaseGrant grant;
    WriteTime time;
};
/// Entries after a divergence marker, sent to the shard's primary.
struct MergeRequest {
    ProcessStart caller;  // A request ends with the process that made it.
    OperationId id;       // The same in every retry.
    std::vector<Entry> entries;
};
struct MergeReply {
    ProcessStart caller;
    OperationId id;
    bool done = false;
};
using Payload = std::variant<Message, WriteRequest, WriteReply, SetChange, Report,
                             TimedLeaseRequest, TimedLeaseGrant, MergeRequest, MergeReply>;
struct Packet {
    PeerId from;
    PeerId to;  // If unset, the packet goes to the consensus leader.
    Payload payload;
};

/// A request that the primary has to respond to.
struct Ticket {
    PeerId from;
    OperationId id;
    std::optional<MergeRequest> merge;
};
/// The progress of merging a replica's divergent log into the primary.
struct Merging {
    DivergentRange divergence;
    OpSeq done;  // Acknowledged up to here.
    std::optional<MergeRequest> out;
    std::uint64_t retry_at = 0;
};
struct Read {
    std::size_t acknowledged = 0;  // The number of acknowledged writes when the read began.
};

struct Peer {
    PeerId id;
    Disk disk;
    std::uint64_t index = 0;  // The number of consensus entries applied.
    std::optional<Replica> replica;
    ProcessStart start;
    std::uint64_t up_at = 0;
    LeaseHolder lease;
    // The last turn with a valid lease or a report to a leader.
    std::uint64_t leader_contact_at = 0;
    std::optional<std::uint64_t> leased_at;  // The last turn in which this process had a lease.
    double wall_us = 0;                      // The offset of the wall clock from true time.
    std::optional<double> ahead_us;  // The offset of the latest time observed from any peer.
    std::optional<Write> write;
    std::uint64_t write_at = 0;
    std::optional<Apply> apply;
    std::uint64_t apply_at = 0;
    std::optional<std::uint64_t> resolve;
    std::map<std::uint64_t, Ticket> tickets;
    std::map<std::uint64_t, Read> reads;
    std::optional<Merging> merging;
    bool was_degraded_primary = false;  // Since its last snapshot installation.
    // An earlier applied position, and the first lease request after that point.
    OpSeq forget_next;
    std::uint64_t forget_from = 0;
    std::uint64_t last_lease_request = 0;  // The number of the last lease request.
    Epoch last_primary_epoch;
};

struct Transfer {
    PeerId source;
    PeerId target;
    ProcessStart target_start;
    SnapshotPosition position;
    Disk state;
    std::uint64_t done_at = 0;
    std::uint64_t end_at = 0;  // Non-zero while the snapshot is being made durable.
};

struct ClientWrite {
    ClientOperation client_op;
    bool change = false;
    PeerId at;  // The coordinator; if unset, a random peer.
    std::uint64_t attempts = 0;
    std::uint64_t retry_at = 0;
};

class World {
  public:
    World(std::uint64_t seed, std::uint64_t turns, bool trace);
    World(const Plan& plan, std::uint64_t seed, bool trace = false);
    void run();
    /// Stops the faults and runs until the replicas converge.
    void settle();

    // The following functions let scenario tests inject their own faults into a calm plan.
    void run_turns(std::uint64_t turns);
    /// Kills the peer's process, which restarts after `turns`.
    void kill_peer(std::uint64_t peer, std::uint64_t turns);
    /// Partitions `side` from the other peers in both directions.
    void partition_peers(const std::set<std::uint64_t>& side, std::uint64_t turns);
    /// Sends a write to `peer` and retries it for a few seconds. Returns the operation's number.
    /// Passing an earlier number as `repeat_of` repeats that operation.
    std::uint64_t write(std::uint64_t peer, const std::string& actions,
                        std::uint64_t repeat_of = 0);
    [[nodiscard]] bool acknowledged(std::uint64_t operation) const {
        return checker_.knows(operation);
    }
    /// Returns the operation that last wrote the point, or 0 if the point does not exist.
    [[nodiscard]] std::uint64_t holds(std::uint64_t peer, char point) const;
    [[nodiscard]] const ReplicaSet& set() const { return consensus_->newest(); }
    [[nodiscard]] std::uint64_t resync_count() const { return resync_count_; }
    [[nodiscard]] std::uint64_t now() const { return now_; }
    [[nodiscard]] std::uint64_t steps() const { return steps_; }
    [[nodiscard]] std::uint64_t fingerprint() { return random_.next() ^ steps_; }

  private:
    // degraded_world.cpp: peers, time and disks
    void begin();
    void start(Peer& peer);
    void crash(Peer& peer, std::uint64_t turns);
    void turn();
    void check_all();
    void step_peer(Peer& peer);
    void pump(Peer& peer);
    void process_ready(Peer& peer, Ready& ready);
    void finish_write(Peer& peer);
    void apply_consensus(Peer& peer);
    void handle_responses(Peer& peer, const Ready& ready);
    void resolve(Peer& peer);
    Peer& peer(PeerId id) { return peers_.at(id.value - 1); }
    [[nodiscard]] const Peer& peer(PeerId id) const { return peers_.at(id.value - 1); }
    [[nodiscard]] bool running(PeerId id) const { return peer(id).replica.has_value(); }
    [[nodiscard]] bool linked(PeerId from, PeerId to) const { return !cut_.contains({from, to}); }
    [[nodiscard]] bool reaches(PeerId from, PeerId to) const;
    [[nodiscard]] TimePoint clock() const;
    void trace_line(const std::string& line) const;

    // degraded_rules.cpp: choosing a degraded primary, cluster time, merges and tombstone expiry
    [[nodiscard]] PeerId degraded_primary_for(const Peer& peer) const;
    void become_degraded_primary(Peer& peer);
    [[nodiscard]] WriteTime cluster_time_of(const Peer& peer) const;
    void observe_time(Peer& peer, WriteTime theirs) const;
    void merge(Peer& peer);
    void on_merge_reply(Peer& peer, const MergeReply& reply);
    [[nodiscard]] bool all_in_set(const Peer& peer) const;
    void expire_tombstones(Peer& peer, const LeaseGrant& grant) const;

    // degraded_network.cpp: packets, faults and transfers
    void send(PeerId from, PeerId to, const Payload& payload);
    void deliver_due();
    void receive(Peer& peer, const Packet& packet);
    void receive_write(Peer& peer, PeerId from, const WriteRequest& request);
    void receive_merge(Peer& peer, PeerId from, const MergeRequest& call);
    void inject_faults();
    void cut(PeerId from, PeerId to, std::uint64_t turns);
    void crash_all_but_one();
    void make_transfer(PeerId source, const ResyncRequest& resync);
    void step_transfers();
    bool finish_transfer(Transfer& transfer);

    // degraded_load.cpp: scenarios, clients, the controller and convergence
    void clients();
    void send_write(ClientWrite& write, OperationId id);
    void read(Peer& peer);
    void controller();
    void heal();
    [[nodiscard]] std::string convergence_problem() const;

    Random random_;
    Plan plan_;
    bool trace_;
    std::uint64_t now_ = 0;
    std::uint64_t steps_ = 0;
    bool faults_ = true;
    std::vector<Peer> peers_;
    std::optional<Consensus> consensus_;
    Checker checker_;
    std::multimap<std::uint64_t, Packet> packets_;            // By turn of arrival.
    std::map<std::pair<PeerId, PeerId>, std::uint64_t> cut_;  // The turn when a link heals.
    std::vector<Transfer> transfers_;
    std::map<OperationId, ClientWrite> writes_;
    std::map<PeerId, std::uint64_t> dead_since_;
    std::uint64_t next_operation_ = 1;
    std::uint64_t next_ticket_ = 1;
    std::uint64_t next_start_ = 1;
    std::uint64_t next_call_ = 1;
    std::uint64_t no_crash_until_ = 0;      // Ordinary seeds: no further crashes.
    std::uint64_t no_writes_until_ = 0;     // Clients pause.
    std::uint64_t no_partition_until_ = 0;  // No further link fails.
    PeerId survivor_;
    std::uint64_t back_at_ = 0;  // When the other peers return.
    std::size_t done_after_heal_ = 0;
    std::uint64_t resync_count_ = 0;
};

}  // namespace qdrantd::replication::sim::degraded
