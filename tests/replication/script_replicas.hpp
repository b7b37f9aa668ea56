// SPDX-License-Identifier: Apache-2.0
// The replicas that a replication script drives: in-memory disks, messages that move only on
// command, and one consensus log that each peer applies on command. run() executes one block and
// returns its output. tests/replication/README.md lists the commands.
// Thread safety: none.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/replication/serving_lease.hpp>

#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication {

class ScriptReplicas {
  public:
    std::string run(const std::string& line);

  private:
    struct Node {
        sim::Disk disk;
        std::optional<Replica> replica;
        std::uint64_t starts = 0;
        std::size_t index = 0;  // The number of consensus entries applied.
        bool slow = false;      // Writes complete only on the `write` command.
        bool full = false;
        std::optional<Write> write;
        sim::Content state;  // The snapshot taken for a transfer to this node.
        std::optional<SnapshotPosition> position;
        std::map<OperationId, OpSeq> ids;
        std::uint64_t source = 0;
        LeaseHolder lease;
        LeaseRequest lease_request;
    };
    struct Arguments {
        std::vector<std::string> words;
        std::map<std::string, std::string> named;
        [[nodiscard]] std::uint64_t number(std::size_t at) const;
        [[nodiscard]] std::uint64_t named_number(const std::string& name,
                                                 std::uint64_t fallback) const;
        /// Returns the time that the argument `at=MS` names.
        [[nodiscard]] TimePoint time() const;
    };
    static Arguments parse(const std::string& line);
    void print(const std::string& line) { out_ += line + "\n"; }

    bool setup(const std::string& command, const Arguments& arguments);
    bool dispatch_request(const std::string& command, const Arguments& arguments);
    bool move(const std::string& command, const Arguments& arguments);
    bool show(const std::string& command, const Arguments& arguments);

    void add_replicas(const Arguments& arguments);
    void start(std::uint64_t id, bool may_have_lost_entries);
    void change(const Arguments& arguments);
    void commit(const SetChange& change);
    void propose(const Arguments& arguments);
    void read(const Arguments& arguments);
    bool lease(const std::string& command, const Arguments& arguments);
    bool leader(const std::string& command, const Arguments& arguments);
    void check_proposal(const SetChange& change);
    void merge(const Arguments& arguments);
    void resolve(Node& node, std::uint64_t ticket);
    void take_snapshot(const Arguments& arguments);
    void install_snapshot(std::uint64_t id);
    void apply_set(std::uint64_t id, std::size_t through);
    void pump(std::uint64_t id);
    void pump_all();
    void finish_write(std::uint64_t id);
    void inject(const Arguments& arguments);
    bool deliver(const Arguments& arguments);
    void stabilize(const Arguments& arguments);
    [[nodiscard]] bool matches(const Message& message, const Arguments& arguments) const;

    std::map<std::uint64_t, Node> replicas_;
    std::vector<ReplicaSet> sets_;
    std::vector<SetChange> proposals_;
    std::vector<Message> in_flight_;
    std::vector<Message> held_;
    std::map<std::uint64_t, Mutation> mutations_;  // For state-dependent operations, by ticket.
    std::map<std::uint64_t, MergedEntry> merges_;  // By ticket.
    std::optional<LeaseGrantor> grantor_;
    std::string out_;
    bool quiet_ = false;
    std::size_t message_entries_ = 1024;
};

}  // namespace qdrantd::replication
