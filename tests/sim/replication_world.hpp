// SPDX-License-Identifier: Apache-2.0
// Simulates the replicas of one shard on one thread and from one seed: disks, network, clocks,
// consensus, transfers, clients and faults. run() throws Violation if an invariant fails. A fault
// phase checks safety. Afterwards, all replicas must become identical and in sync, and accept
// writes.
// Thread safety: none. The same seed and turns produce the same fingerprint().
#pragma once

#include <variant>

#include "tests/sim/replication_checker.hpp"
#include "tests/sim/replication_consensus.hpp"
#include "tests/sim/replication_plan.hpp"

namespace qdrantd::replication::sim {

struct ClientWrite {
    ClientOperation client_op;
    bool wait = true;
    std::uint64_t attempts = 0;
    std::uint64_t retry_at = 0;
};
struct WriteRequest {
    OperationId id;
};
struct WriteReply {
    OperationId id;
    WriteStatus kind = WriteStatus::kDone;
};
struct Report {
    std::optional<ReplicaReport> report;  // Empty if the process runs without the shard.
};
using Payload =
    std::variant<Message, WriteRequest, WriteReply, SetChange, Report, LeaseRequest, LeaseGrant>;
struct Packet {
    PeerId from;
    PeerId to;  // If unset, the packet goes to the consensus leader.
    Payload payload;
};

struct ReadInFlight {
    OpSeq floor;
    std::uint64_t forced = 0;
    std::optional<ReadBarrier> barrier;
    bool submitted = false;  // Passed to Replica::await_read().
};

struct Peer {
    PeerId id;
    Disk disk;
    Disk synced;              // What survives a power loss, unless durability is `disk`.
    bool lost_tail = false;   // The replica may have lost entries and is still fenced.
    std::uint64_t index = 0;  // The number of consensus entries applied.
    std::optional<Replica> replica;
    ProcessStart start;
    LeaseHolder lease;
    double rate = 1;
    double clock_ms = 10'000;
    double tick_at = 0;
    std::uint32_t ticks_due = 0;  // Held back while the replica is quiescent.
    double lease_at = 0;
    std::uint64_t up_at = 0;
    std::uint64_t paused_until = 0;
    std::uint64_t disk_full_until = 0;
    /// Until this turn, the process runs but cannot open its shard.
    std::uint64_t without_shard_until = 0;
    std::optional<Write> write;
    std::uint64_t write_at = 0;
    std::optional<Apply> apply;
    std::uint64_t apply_at = 0;
    bool dependent_out = false;
    std::optional<std::uint64_t> resolve;
    std::map<std::uint64_t, OperationId> tickets;
    std::map<std::uint64_t, ReadInFlight> reads;
    std::vector<Packet> backlog;  // Packets that arrived during a pause.
    Epoch last_primary_epoch;
    OpSeq committed;  // At the last check.
};

struct Transfer {
    PeerId source;
    PeerId target;
    ProcessStart target_start;
    SnapshotPosition position;
    Content content;
    std::map<OperationId, OpSeq> ids;
    std::uint64_t done_at = 0;
    std::uint64_t end_at = 0;  // Non-zero while the snapshot is being made durable.
    std::uint64_t give_up_at = 0;
    std::string points_left;  // For a mutant that reads the points one by one.
};

/// Replicas quiesce in this seed and all later ones.
inline constexpr std::uint64_t kFirstQuiescingSeed = 1'000'000;

class World {
  public:
    World(std::uint64_t seed, std::uint64_t turns, bool trace);
    void run();
    [[nodiscard]] std::uint64_t now() const { return now_; }
    [[nodiscard]] std::uint64_t steps() const { return steps_; }
    [[nodiscard]] std::uint64_t acknowledged() const { return checker_.acknowledged(); }
    [[nodiscard]] std::uint64_t fingerprint() { return random_.next() ^ steps_; }

  private:
    // replication_world.cpp: peers, time and disks
    void start(Peer& peer);
    void crash(Peer& peer, bool power, std::uint64_t turns);
    void turn();
    void step_peer(Peer& peer);
    void wake(Peer& peer);
    void pump(Peer& peer);
    void process_ready(Peer& peer, Ready& ready);
    void finish_write(Peer& peer);
    void finish_apply(Peer& peer);
    void apply_consensus(Peer& peer);
    void check();
    void check_factor(Peer& node);
    Peer& peer(PeerId id) { return peers_.at(id.value - 1); }
    [[nodiscard]] const Peer& peer(PeerId id) const { return peers_.at(id.value - 1); }
    [[nodiscard]] bool running(PeerId id) const;
    [[nodiscard]] TimePoint clock(const Peer& peer) const;
    void trace_line(const std::string& line) const;

    // replication_network.cpp: packets, faults and transfers
    void send(PeerId from, PeerId to, const Payload& payload);
    void deliver_due();
    void deliver(const Packet& packet);
    void receive(Peer& peer, const Packet& packet);
    void receive_without_shard(const Peer& peer, const Packet& packet);
    void inject_faults();
    void cut_links();
    void run_operator_actions();
    void make_transfer(PeerId source, const ResyncRequest& resync);
    void step_transfers();
    bool finish_transfer(Transfer& transfer);

    // replication_load.cpp: clients, reads and convergence
    void clients();
    void send_write(ClientWrite& write);
    void on_write_reply(const WriteReply& reply);
    void begin_read(Peer& peer);
    void continue_reads(Peer& peer);
    void handle_responses(Peer& peer, const Ready& ready);
    void controller();
    void heal();
    void require_progress();
    void require_removal();
    void require_failover();
    void check_longest(PeerId chosen) const;
    [[nodiscard]] std::string convergence_problem() const;

    Random random_;
    Plan plan_;
    const bool quiesces_;  // As the replicas of idle shards do.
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
    std::uint64_t next_operation_ = 1;
    std::uint64_t next_ticket_ = 1;
    std::uint64_t next_start_ = 1;
    std::map<PeerId, std::uint64_t> dead_since_;
    std::uint64_t done_after_heal_ = 0;
};

}  // namespace qdrantd::replication::sim
