// SPDX-License-Identifier: Apache-2.0
// One shard's copies in one thread: disks, network, clocks, consensus, transfers, clients and
// misfortunes, all from one seed. Use: World world(seed, turns, trace); world.run(); it returns
// when all is well and throws Violation otherwise. First a phase with faults (safety), then the
// faults stop, and all copies must become equal members and take writes (liveness). Thread safety:
// none. Same seed and turns, same run: fingerprint() must agree.
#pragma once

#include <variant>

#include "tests/sim/replication_checker.hpp"
#include "tests/sim/replication_consensus.hpp"
#include "tests/sim/replication_plan.hpp"

namespace qdrantd::replication::sim {

struct ClientWrite {
    ClientOperation asked;
    bool wait = true;
    std::uint64_t attempts = 0;
    std::uint64_t again_at = 0;
};
struct WriteRequest {
    OperationId id;
};
struct WriteReply {
    OperationId id;
    WriteStatus kind = WriteStatus::kDone;
};
struct Report {
    std::optional<ReplicaReport> report;  // none: the process is there without the shard
};
using Payload =
    std::variant<Message, WriteRequest, WriteReply, SetChange, Report, LeaseRequest, LeaseGrant>;
struct Packet {
    PeerId from;
    PeerId to;  // none: the consensus leader
    Payload payload;
};

struct ReadInFlight {
    OpSeq floor;
    std::uint64_t forced = 0;
    std::optional<ReadBarrier> note;
    bool asked = false;  // handed to the replica
};

struct Peer {
    PeerId id;
    Disk disk;
    Disk synced;              // what a loss of power leaves, where durability is not `disk`
    bool lost_tail = false;   // it lost something, and its doubt has not been cleared
    std::uint64_t index = 0;  // consensus entries applied
    std::optional<Replica> replica;
    ProcessStart start;
    LeaseHolder lease;
    double rate = 1;
    double clock_ms = 10'000;
    double tick_at = 0;
    std::uint32_t ticks_due = 0;  // not given to a replica that rests
    double lease_at = 0;
    std::uint64_t up_at = 0;
    std::uint64_t paused_until = 0;
    std::uint64_t disk_full_until = 0;
    /// Until then the process lives, but its shard cannot be opened.
    std::uint64_t without_shard_until = 0;
    std::optional<Write> write;
    std::uint64_t write_at = 0;
    std::optional<Apply> apply;
    std::uint64_t apply_at = 0;
    bool dependent_out = false;
    std::optional<std::uint64_t> resolve;
    std::map<std::uint64_t, OperationId> tickets;
    std::map<std::uint64_t, ReadInFlight> reads;
    std::vector<Packet> backlog;  // what came during a pause
    Epoch last_primary_epoch;
    OpSeq committed;  // when it was last looked at
};

struct Transfer {
    PeerId source;
    PeerId target;
    ProcessStart target_start;
    SnapshotPosition mark;
    Content content;
    std::map<OperationId, OpSeq> ids;
    std::uint64_t done_at = 0;
    std::uint64_t end_at = 0;  // the state is being made durable
    std::uint64_t give_up_at = 0;
    std::string points_left;  // planted bug: read one after the other
};

/// From this seed on replicas rest.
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
    // replication_world.cpp: peers, time, disks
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
    void check_factor(Peer& one);
    Peer& peer(PeerId id) { return peers_.at(id.value - 1); }
    [[nodiscard]] const Peer& peer(PeerId id) const { return peers_.at(id.value - 1); }
    [[nodiscard]] bool running(PeerId id) const;
    [[nodiscard]] TimePoint clock(const Peer& peer) const;
    void trace_line(const std::string& line) const;

    // replication_network.cpp: packets, faults, transfers
    void send(PeerId from, PeerId to, const Payload& payload);
    void deliver_due();
    void deliver(const Packet& packet);
    void take(Peer& peer, const Packet& packet);
    void take_without_shard(const Peer& peer, const Packet& packet);
    void inject_faults();
    void cut_links();
    void run_operator_actions();
    void make_transfer(PeerId source, const ResyncRequest& need);
    void step_transfers();
    bool finish_transfer(Transfer& transfer);

    // replication_load.cpp: clients, reads, the end
    void clients();
    void ask(ClientWrite& write);
    void on_write_reply(const WriteReply& answer);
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
    const bool quiesces_;  // as replicas of idle shards do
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
    std::uint64_t next_operation_ = 1;
    std::uint64_t next_ticket_ = 1;
    std::uint64_t next_start_ = 1;
    std::map<PeerId, std::uint64_t> dead_since_;
    std::uint64_t done_after_heal_ = 0;
};

}  // namespace qdrantd::replication::sim
