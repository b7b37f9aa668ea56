// SPDX-License-Identifier: Apache-2.0
// One shard's copies in one thread, which lose their majority again and again: disks, network,
// clocks, consensus, adoptions, merges, transfers and clients, all from one seed. Use: World
// world(seed, turns, trace); world.run(); it returns when all is well and throws Violation
// otherwise. First a phase with faults, then all copies must become equal members without a mark
// that hold every acknowledged write. Thread safety: none. Same seed and turns, same run:
// fingerprint() must agree.
#pragma once

#include <variant>

#include "tests/sim/replication_consensus.hpp"
#include "tests/sim/degraded_checker.hpp"
#include "tests/sim/degraded_plan.hpp"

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
/// Entries behind a mark, for the shard's primary.
struct MergeRequest {
    ProcessStart caller;  // a call ends with the process that makes it
    OperationId id;       // the same in every try
    std::vector<Entry> entries;
};
struct MergeReply {
    ProcessStart caller;
    OperationId id;
    bool done = false;
};
using Payload = std::variant<Message, WriteRequest, WriteReply, SetChange, Report, TimedLeaseRequest,
                             TimedLeaseGrant, MergeRequest, MergeReply>;
struct Packet {
    PeerId from;
    PeerId to;  // none: the consensus leader
    Payload payload;
};

/// What a primary is to answer.
struct Ticket {
    PeerId from;
    OperationId id;
    std::optional<MergeRequest> merge;
};
/// The branch of a copy on its way to the primary.
struct Merging {
    DivergentRange divergence;
    OpSeq done;  // answered up to here
    std::optional<MergeRequest> out;
    std::uint64_t again_at = 0;
};
struct Read {
    std::size_t acknowledged = 0;  // when it began
};

struct Peer {
    PeerId id;
    Disk disk;
    std::uint64_t index = 0;  // consensus entries applied
    std::optional<Replica> replica;
    ProcessStart start;
    std::uint64_t up_at = 0;
    LeaseHolder lease;
    std::uint64_t leader_contact_at = 0;  // turn in which it last had a lease, or told a leader what it has
    std::optional<std::uint64_t> leased_at;  // by this process
    double wall_us = 0;                      // beyond the true time
    std::optional<double> ahead_us;          // of the latest time that was heard
    std::optional<Write> write;
    std::uint64_t write_at = 0;
    std::optional<Apply> apply;
    std::uint64_t apply_at = 0;
    std::optional<std::uint64_t> resolve;
    std::map<std::uint64_t, Ticket> tickets;
    std::map<std::uint64_t, Read> reads;
    std::optional<Merging> merging;
    bool was_degraded_primary = false;  // since its files came from another copy
    // What was applied at a time, and the first lease that was asked for afterwards.
    OpSeq forget_next;
    std::uint64_t forget_from = 0;
    std::uint64_t asked = 0;  // number of the last lease that was asked for
    Epoch last_primary_epoch;
};

struct Transfer {
    PeerId source;
    PeerId target;
    ProcessStart target_start;
    SnapshotPosition mark;
    Disk state;
    std::uint64_t done_at = 0;
    std::uint64_t end_at = 0;  // the state is being made durable
};

struct ClientWrite {
    ClientOperation client_op;
    bool change = false;
    PeerId at;  // who is asked; none: anybody
    std::uint64_t attempts = 0;
    std::uint64_t again_at = 0;
};

class World {
  public:
    World(std::uint64_t seed, std::uint64_t turns, bool trace);
    World(const Plan& plan, std::uint64_t seed, bool trace = false);
    void run();
    /// The faults stop, and the copies become equal.
    void settle();

    // For tests that tell a story of their own, with a calm plan.
    void run_turns(std::uint64_t turns);
    /// The process of the peer is killed; it is back after so many turns.
    void kill_peer(std::uint64_t peer, std::uint64_t turns);
    /// Neither side hears the other.
    void partition_peers(const std::set<std::uint64_t>& side, std::uint64_t turns);
    /// Asks that peer, again and again for some seconds. Gives the number of the operation; one
    /// that was given before is asked for again.
    std::uint64_t write(std::uint64_t peer, const std::string& actions, std::uint64_t again = 0);
    [[nodiscard]] bool acknowledged(std::uint64_t operation) const {
        return checker_.knows(operation);
    }
    /// Which operation wrote the point last; 0: it is not there.
    [[nodiscard]] std::uint64_t holds(std::uint64_t peer, char point) const;
    [[nodiscard]] const ReplicaSet& set() const { return consensus_->newest(); }
    [[nodiscard]] std::uint64_t resync_count() const { return resync_count_; }  // by whole states
    [[nodiscard]] std::uint64_t now() const { return now_; }
    [[nodiscard]] std::uint64_t steps() const { return steps_; }
    [[nodiscard]] std::uint64_t fingerprint() { return random_.next() ^ steps_; }

  private:
    // stand_in_world.cpp: peers, time, disks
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
    void answer(Peer& peer, const Ready& ready);
    void resolve(Peer& peer);
    Peer& peer(PeerId id) { return peers_.at(id.value - 1); }
    [[nodiscard]] const Peer& peer(PeerId id) const { return peers_.at(id.value - 1); }
    [[nodiscard]] bool running(PeerId id) const { return peer(id).replica.has_value(); }
    [[nodiscard]] bool linked(PeerId from, PeerId to) const { return !cut_.contains({from, to}); }
    [[nodiscard]] bool reaches(PeerId one, PeerId other) const;
    [[nodiscard]] TimePoint clock() const;
    void trace_line(const std::string& line) const;

    // stand_in_rules.cpp: who stands in, the peers' time, merges, what is forgotten
    [[nodiscard]] PeerId chosen_by(const Peer& peer) const;
    void become_degraded_primary(Peer& peer);
    [[nodiscard]] WriteTime time_of(const Peer& peer) const;
    void observe_time(Peer& peer, WriteTime theirs) const;
    void merge(Peer& peer);
    void on_merge_reply(Peer& peer, const MergeReply& answer);
    [[nodiscard]] bool all_in_set(const Peer& peer) const;
    void forget(Peer& peer, const LeaseGrant& grant) const;

    // stand_in_network.cpp: packets, faults, transfers
    void send(PeerId from, PeerId to, const Payload& payload);
    void deliver_due();
    void take(Peer& peer, const Packet& packet);
    void take_write(Peer& peer, PeerId from, const WriteRequest& request);
    void take_merge(Peer& peer, PeerId from, const MergeRequest& call);
    void inject_faults();
    void cut(PeerId one, PeerId other, std::uint64_t turns);
    void crash_all_but_one();
    void make_transfer(PeerId source, const ResyncRequest& need);
    void step_transfers();
    bool finish_transfer(Transfer& transfer);

    // stand_in_load.cpp: stories, clients, the controller, the end
    void clients();
    void ask(ClientWrite& write, OperationId id);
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
    std::multimap<std::uint64_t, Packet> packets_;            // by turn of arrival
    std::map<std::pair<PeerId, PeerId>, std::uint64_t> cut_;  // link -> turn of healing
    std::vector<Transfer> transfers_;
    std::map<OperationId, ClientWrite> writes_;
    std::map<PeerId, std::uint64_t> dead_since_;
    std::uint64_t next_operation_ = 1;
    std::uint64_t next_ticket_ = 1;
    std::uint64_t next_start_ = 1;
    std::uint64_t next_call_ = 1;
    std::uint64_t no_crash_until_ = 0;    // ordinary seeds: no further loss of peers before
    std::uint64_t no_writes_until_ = 0;   // nobody writes
    std::uint64_t no_partition_until_ = 0;  // no link fails again
    PeerId survivor_;
    std::uint64_t back_at_ = 0;  // the others
    std::size_t done_after_heal_ = 0;
    std::uint64_t resync_count_ = 0;
};

}  // namespace qdrantd::replication::sim::alone
