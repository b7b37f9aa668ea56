// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_model.hpp"

#include <array>
#include <memory>
#include <unordered_set>

#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/lease_release.hpp>

#include "replication/core.hpp"
#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim {
namespace {

constexpr std::size_t kReplicas = 3;
constexpr std::uint32_t kLeaseMs = 100;
constexpr int kLeaseWaitTicks = 2;

std::uint64_t hash_of(const std::string& text) {
    StateHash hash;
    hash.add(text);
    return hash.low();
}

struct Node {
    Replica replica;
    Disk disk;
    std::optional<Write> write;
    std::uint64_t start = 0;
    std::size_t index = 0;  // The number of consensus entries applied.
    bool lost_tail = false;
};

struct Packet {
    std::uint64_t key = 0;
    Message message;
};

/// Every message that was ever sent is kept, because it may be delivered any number of times.
struct State {
    std::array<std::shared_ptr<const Node>, kReplicas> replicas;
    std::vector<std::shared_ptr<const Packet>> packets;  // Sorted by key.
    std::vector<SetChange> proposals;
    std::vector<ReplicaSet> sets;
    std::vector<Entry> order;  // In the order first applied or acknowledged.
    OpSeq acknowledged;
    OpSeq read;
    std::vector<OpSeq> floors;             // The floor of each read, at its ticket - 1000.
    std::array<bool, kReplicas> leased{};  // The replica is removed, but its lease may be valid.
    Budget left;
    std::uint32_t issued = 0;  // The number of operations issued so far.
    std::shared_ptr<const struct Step> steps;
};

struct Step {
    std::string description;
    std::shared_ptr<const Step> before;
};

struct Key {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    bool operator==(const Key&) const = default;
};
struct KeyHash {
    std::size_t operator()(const Key& key) const { return key.low; }
};

class Model {
  public:
    explicit Model(const Budget& budget) : budget_(budget) {}
    ExplorationResult run();

  private:
    State first() const;
    void settle(State& state) const;
    std::shared_ptr<const Node> make(std::uint64_t id, const Disk& disk, std::size_t index,
                                     std::uint64_t start, bool may_have_lost_entries,
                                     const State& state) const;
    void expand(const State& state);
    void deliveries(const State& state);
    void disks_and_sets(const State& state);
    void restarts(const State& state);
    void clients(const State& state);
    void consensus(const State& state);
    template <typename Act>
    void explore_step(const State& state, std::size_t at, const std::string& description, Act act);
    void commit(const State& state, const SetChange& change, Budget left);
    static void put(State& state, Message message);
    void pump(State& state, std::size_t at, Node& node) const;
    void finish(State next, const std::string& description);
    void place(State& state, const Disk& disk, OpSeq through) const;
    void write_now(State& state, Node& node) const;
    static void drop_obsolete(State& state);
    static bool is_obsolete(const State& state, const Message& message);
    void check(const State& state) const;
    static Key key(const State& state);
    [[noreturn]] static void fail(const State& state, const std::string& reason);

    Budget budget_;
    bool at_once_ = budget_.slow_disks == 0;
    ExplorationResult result_;
    std::unordered_set<Key, KeyHash> seen_;
    std::vector<State> next_layer_;
};

void Model::fail(const State& state, const std::string& reason) {
    std::vector<std::string> lines;
    for (auto step = state.steps; step; step = step->before)
        lines.push_back(step->description);
    std::string text = reason;
    std::reverse(lines.begin(), lines.end());
    for (const auto& line : lines)
        text.append("\n  ").append(line);
    throw Violation(text);
}

std::shared_ptr<const Node> Model::make(std::uint64_t id, const Disk& disk, std::size_t index,
                                        std::uint64_t start, bool may_have_lost_entries,
                                        const State& state) const {
    Config config;
    config.self = PeerId(id);
    config.start = ProcessStart(start);
    config.heartbeat_ticks = 1000;
    // The model has no regular ticks, so commit updates must be sent immediately.
    config.eager = true;
    config.unresponsive_ticks = config.propose_ticks = config.read_ticks = 1'000'000;
    StartState from;
    from.hard_state = disk.hard;
    from.log_first = disk.first;
    from.log_last = disk.last();
    from.history = disk.history.starts();
    from.applied = disk.applied;
    from.set = state.sets[index];
    from.may_have_lost_entries = may_have_lost_entries;
    return std::make_shared<const Node>(
        Node{Replica(config, from), disk, std::nullopt, start, index, may_have_lost_entries});
}

State Model::first() const {
    State state;
    ReplicaSet set;
    set.primary = PeerId(1);
    set.primary_start = ProcessStart(11);
    for (std::uint64_t id = 1; id <= kReplicas; ++id) {
        ReplicaRecord record;
        record.peer = PeerId(id);
        record.in_sync = id <= budget_.members;
        const bool joins = budget_.admissions > 0 && id == budget_.members + 1;
        record.state = record.in_sync ? ReplicaState::kActive
                       : joins        ? ReplicaState::kCatchingUp
                                      : ReplicaState::kDead;
        set.replicas.push_back(record);
    }
    state.sets.push_back(set);
    state.left = budget_;
    for (std::uint64_t id = 1; id <= kReplicas; ++id) {
        auto node = std::make_shared<Node>(*make(id, {}, 0, id * 10 + 1, false, state));
        pump(state, id - 1, *node);
        while (node->write) {
            write_now(state, *node);
            pump(state, id - 1, *node);
        }
        state.replicas[id - 1] = node;
    }
    settle(state);
    return state;
}

/// Advances until every replica has the first entry. The unit tests cover these steps.
void Model::settle(State& state) const {
    for (int round = 0; round < 8; ++round) {
        for (const auto& packet : std::exchange(state.packets, {})) {
            const auto at = packet->message.to.value - 1;
            auto node = std::make_shared<Node>(*state.replicas[at]);
            QD_ASSERT(node->replica.step(packet->message).ok());
            pump(state, at, *node);
            while (node->write) {
                write_now(state, *node);
                pump(state, at, *node);
            }
            state.replicas[at] = node;
        }
    }
}

void Model::place(State& state, const Disk& disk, OpSeq through) const {
    for (auto seq = disk.first; seq <= through; seq = replication::next(seq)) {
        const auto& entry = disk.at(seq);
        if (seq.value <= state.order.size()) {
            const auto& placed = state.order[seq.value - 1];
            if (placed.position != entry.position || placed.id != entry.id)
                fail(state, "2 replicas apply or acknowledge different entries");
            continue;
        }
        for (const auto& other : state.order) {
            if (entry.id.origin != 0 && other.id == entry.id)
                fail(state, "6 an operation is applied twice");
        }
        state.order.push_back(entry);
    }
}

void Model::put(State& state, Message message) {
    auto packet = std::make_shared<Packet>();
    packet->key = hash_of(describe(message) + std::to_string(message.start.value));
    packet->message = std::move(message);
    const auto place_at = std::lower_bound(
        state.packets.begin(), state.packets.end(), packet->key,
        [](const auto& item, std::uint64_t key_value) { return item->key < key_value; });
    if (place_at == state.packets.end() || (*place_at)->key != packet->key)
        state.packets.insert(place_at, packet);
}

/// Processes everything except the write, which may be a separate step.
void Model::pump(State& state, std::size_t at, Node& node) const {
    while (node.replica.has_ready()) {
        auto ready = node.replica.ready();
        if (ready.write) node.write = std::move(ready.write);
        if (node.write && at_once_) write_now(state, node);
        for (auto& message : ready.messages) {
            for (auto seq = replication::next(message.previous.seq); seq <= message.fill_through;
                 seq = replication::next(seq))
                message.entries.push_back(node.disk.at(seq));
            message.fill_through = OpSeq(0);
            put(state, std::move(message));
        }
        for (const auto& change : ready.proposals) {
            if (std::find(state.proposals.begin(), state.proposals.end(), change) ==
                state.proposals.end())
                state.proposals.push_back(change);
        }
        if (ready.apply) {
            place(state, node.disk, ready.apply->last);
            node.disk.applied = ready.apply->last;
            node.replica.applied(ready.apply->last);
        }
        for (const auto& response : ready.responses) {
            if (response.kind != WriteStatus::kDone) continue;
            place(state, node.disk, response.seq);
            state.acknowledged = std::max(state.acknowledged, response.seq);
        }
        for (const auto& done : ready.reads) {
            if (!done.caught_up) continue;
            if (node.disk.applied < state.floors[done.ticket - 1000])
                fail(state, fmt::format("5 a read at {} is stale", at + 1));
            state.read = std::max(state.read, node.disk.applied);
        }
    }
}

void Model::write_now(State& state, Node& node) const {
    const auto write = *std::exchange(node.write, std::nullopt);
    node.disk.write(write);
    if (write.apply_with_write) {
        place(state, node.disk, node.disk.last().seq);
        node.disk.applied = node.disk.last().seq;
    }
    if (!node.disk.hard.fenced && !node.replica.core().hard_state().fenced) node.lost_tail = false;
    node.replica.written();
}

/// Returns whether a message is obsolete for its receiver and can never have an effect. States that
/// differ only in such messages are equivalent.
bool Model::is_obsolete(const State& state, const Message& message) {
    const auto& target = *state.replicas[message.to.value - 1];
    const auto& sender = *state.replicas[message.from.value - 1];
    const auto known_epoch = target.disk.hard.epoch;
    if (message.kind == MessageKind::kStale) return message.epoch <= known_epoch;
    if (message.kind == MessageKind::kReleased)
        return target.replica.core().is_released(message.from, message.incarnation);
    if (message.kind == MessageKind::kAppend)
        return message.epoch < known_epoch && sender.disk.hard.epoch >= known_epoch;
    if (message.epoch < known_epoch) return true;
    const auto& primary_term = target.replica.core().primary_term();
    if (!primary_term || primary_term->epoch != message.epoch) return false;
    const auto it = primary_term->replicas.find(message.from);
    if (it == primary_term->replicas.end()) return false;
    const auto& progress = it->second;
    if (message.incarnation < progress.incarnation) return true;
    return message.kind == MessageKind::kAppended && message.incarnation == progress.incarnation &&
           progress.state == ProgressState::kStream && message.match <= progress.match &&
           progress.start == message.start;
}

void Model::drop_obsolete(State& state) {
    // Some mutants concern exactly these messages.
    if (active_mutant != Mutant::kNone) return;
    std::erase_if(state.packets,
                  [&](const auto& packet) { return is_obsolete(state, packet->message); });
}

template <typename Act>
void Model::explore_step(const State& state, std::size_t at, const std::string& description,
                         Act act) {
    State next_state = state;
    next_state.steps = std::make_shared<const Step>(Step{description, state.steps});
    auto node = std::make_shared<Node>(*state.replicas[at]);
    act(next_state, *node);
    pump(next_state, at, *node);
    next_state.replicas[at] = node;
    finish(std::move(next_state), description);
}

void Model::finish(State next_state, const std::string& /*description*/) {
    ++result_.transitions;
    drop_obsolete(next_state);
    if (!seen_.insert(key(next_state)).second) return;
    check(next_state);
    next_layer_.push_back(std::move(next_state));
}

Key Model::key(const State& state) {
    StateHash hash;
    for (const auto& node : state.replicas) {
        node->replica.core().add_to(hash);
        hash.add(node->disk.hard.epoch.value * 2 + (node->disk.hard.fenced ? 1U : 0U));
        hash.add(node->disk.last().seq.value);
        for (const auto& entry : node->disk.log) {
            hash.add(entry.position.epoch.value);
            hash.add(entry.id.counter);
        }
        hash.add(node->write ? node->write->entries.size() + 1 : 0);
        hash.add(node->start);
        hash.add(node->index);
        hash.add(node->lost_tail ? 1U : 0U);
    }
    hash.add(state.packets.size());
    for (const auto& packet : state.packets)
        hash.add(packet->key);
    std::uint64_t proposals = 0;
    for (const auto& change : state.proposals)
        proposals += hash_of(describe(change));
    hash.add(proposals);
    hash.add(state.sets.size());
    for (const auto& record : state.sets.back().replicas)
        hash.add(record.incarnation.value * 8 + (record.in_sync ? 1U : 0U) +
                 record.unfenced_start.value * 1000);
    hash.add(state.sets.back().primary.value);
    hash.add(state.sets.back().primary_start.value);
    hash.add(state.order.size());
    hash.add(state.acknowledged.value);
    hash.add(state.read.value);
    for (const auto floor : state.floors)
        hash.add(floor.value);
    for (const bool leased : state.leased)
        hash.add(leased ? 1U : 0U);
    const auto& left = state.left;
    for (const auto count : {left.writes, left.attempts, left.promotions, left.removals,
                             left.admissions, left.restarts, left.losses, left.reads})
        hash.add(count);
    return {hash.low(), hash.high()};
}

void Model::check(const State& state) const {
    for (const auto& node : state.replicas) {
        const auto& core = node->replica.core();
        if (core.applied() > core.committed() || core.committed() > core.log().durable())
            fail(state, "0 applied <= committed <= durable does not hold");
    }
    if (state.acknowledged.value == 0) return;
    const auto& newest = state.order[state.acknowledged.value - 1].position;
    for (const auto& record : state.sets.back().replicas) {
        const auto& node = *state.replicas[record.peer.value - 1];
        if (!record.in_sync || node.lost_tail) continue;
        if (node.disk.last().seq < newest.seq ||
            node.disk.history.epoch_at(newest.seq) != newest.epoch)
            fail(state, fmt::format("1 member {} lacks {}", record.peer.value, describe(newest)));
    }
}

void Model::deliveries(const State& state) {
    for (const auto& packet : state.packets) {
        const auto at = packet->message.to.value - 1;
        explore_step(state, at, "deliver " + describe(packet->message), [&](State&, Node& node) {
            ignore_result(node.replica.step(packet->message), "a mutant may send invalid messages");
        });
    }
}

void Model::disks_and_sets(const State& state) {
    for (std::size_t at = 0; at < kReplicas; ++at) {
        const auto& current = *state.replicas[at];
        if (current.write) {
            explore_step(state, at, fmt::format("{} {}", at + 1, describe(*current.write)),
                         [&](State& next_state, Node& node) { write_now(next_state, node); });
        }
        if (current.index + 1 < state.sets.size()) {
            explore_step(state, at, fmt::format("{} applies set {}", at + 1, current.index + 1),
                         [&](State& next_state, Node& node) {
                             const auto& before = next_state.sets[node.index];
                             const auto& set = next_state.sets[++node.index];
                             node.replica.on_replica_set_changed(set);
                             for (auto& message : release_messages(before, set, PeerId(at + 1)))
                                 put(next_state, std::move(message));
                         });
        }
        const bool any_leased = state.leased[0] || state.leased[1] || state.leased[2];
        const auto& core = current.replica.core();
        const bool waits_for_lease = std::any_of(
            core.lease_waits().begin(), core.lease_waits().end(),
            [&](const LeaseWait& lease_wait) { return lease_wait.until > core.ticks(); });
        if (waits_for_lease && !any_leased) {
            explore_step(state, at, fmt::format("{} has waited for the lease", at + 1),
                         [&](State&, Node& node) {
                             for (int i = 0; i < kLeaseWaitTicks; ++i)
                                 node.replica.tick();
                         });
        }
    }
}

void Model::restarts(const State& state) {
    for (std::size_t at = 0; at < kReplicas; ++at) {
        const auto id = at + 1;
        const auto& current = *state.replicas[at];
        if (state.left.restarts > 0) {
            explore_step(state, at, fmt::format("restart {}", id),
                         [&](State& next_state, Node& node) {
                             --next_state.left.restarts;
                             node = *make(id, current.disk, current.index, current.start + 1,
                                          current.lost_tail, next_state);
                         });
        }
        if (state.left.losses > 0) {
            explore_step(state, at, fmt::format("{} loses its tail", id),
                         [&](State& next_state, Node& node) {
                             --next_state.left.losses;
                             auto disk = current.disk;
                             Write cut;
                             cut.truncate_after = disk.applied;
                             disk.write(cut);
                             node = *make(id, disk, current.index, current.start + 1, true,
                                          next_state);
                         });
        }
    }
}

void Model::clients(const State& state) {
    for (std::size_t at = 0; at < kReplicas; ++at) {
        const auto& core = state.replicas[at]->replica.core();
        for (std::uint32_t id = 1; core.primary_term() && id <= state.issued + 1; ++id) {
            const bool is_new = id == state.issued + 1;
            if (state.left.attempts == 0 || (is_new && state.left.writes == 0)) continue;
            explore_step(state, at, fmt::format("operation {} sent to {}", id, at + 1),
                         [&](State& next_state, Node& node) {
                             --next_state.left.attempts;
                             if (is_new) {
                                 --next_state.left.writes;
                                 ++next_state.issued;
                             }
                             Operation operation;
                             operation.ticket = next_state.left.attempts;
                             operation.id = {1, id};
                             operation.mutation = std::make_shared<const std::string>("sa=1");
                             if (const auto existing = node.disk.ids.find(operation.id);
                                 existing != node.disk.ids.end())
                                 operation.existing_seq = existing->second;
                             ignore_result(node.replica.propose(operation), "it may be rejected");
                         });
        }
        const auto barrier = state.replicas[at]->replica.begin_read_barrier();
        // A replica has a lease if it is in sync, or was removed so recently that its lease is
        // valid.
        const bool leased = state.sets.back().in_sync(PeerId(at + 1)) || state.leased[at];
        if (barrier && leased && state.left.reads > 0) {
            explore_step(
                state, at, fmt::format("read at {}", at + 1), [&](State& next_state, Node& node) {
                    --next_state.left.reads;
                    next_state.floors.push_back(std::max(state.acknowledged, state.read));
                    ignore_result(node.replica.await_read(999 + next_state.floors.size(), *barrier),
                                  "it may be rejected");
                });
        }
        if (state.leased[at]) {
            State next_state = state;
            next_state.leased[at] = false;
            const auto description = fmt::format("the lease of {} ends", at + 1);
            next_state.steps = std::make_shared<const Step>(Step{description, state.steps});
            finish(std::move(next_state), description);
        }
    }
}

void Model::commit(const State& state, const SetChange& change, Budget left) {
    State next_state = state;
    auto set = state.sets.back();
    const auto removed = removed_by(set, change);
    if (!apply(set, change)) return;
    if (change.epoch != state.sets.back().epoch || change.version != state.sets.back().version)
        fail(state, "8 a void change is applied: " + describe(change));
    next_state.left = left;
    for (const auto peer : removed)
        next_state.leased[peer.value - 1] = true;
    if (change.kind == ChangeKind::kAdmit) next_state.leased[change.peer.value - 1] = false;
    next_state.sets.push_back(set);
    const auto description = "commit " + describe(change);
    next_state.steps = std::make_shared<const Step>(Step{description, state.steps});
    finish(std::move(next_state), description);
}

void Model::consensus(const State& state) {
    const auto& newest = state.sets.back();
    for (auto change : state.proposals) {
        auto left = state.left;
        if (change.kind == ChangeKind::kAdmit) {
            if (left.admissions == 0) continue;
            --left.admissions;
        }
        if (change.kind == ChangeKind::kRemove) change.lease_ms = kLeaseMs;
        commit(state, change, left);
    }
    SetChange change;
    change.epoch = newest.epoch;
    change.version = newest.version;
    for (std::uint64_t id = 1; id <= kReplicas; ++id) {
        if (!newest.in_sync(PeerId(id))) continue;
        change.peer = PeerId(id);
        change.start = ProcessStart(state.replicas[id - 1]->start);
        change.lease_ms = kLeaseMs;
        auto left = state.left;
        if (left.promotions > 0) {
            --left.promotions;
            change.kind = ChangeKind::kPromote;
            change.removed = kNoPeer;
            commit(state, change, left);
            if (newest.primary != PeerId(id)) {
                change.removed = newest.primary;
                commit(state, change, left);
            }
        }
        left = state.left;
        if (left.removals > 0 && newest.primary != PeerId(id)) {
            --left.removals;
            change.kind = ChangeKind::kRemove;
            change.removed = kNoPeer;
            change.start = {};
            commit(state, change, left);
        }
    }
}

void Model::expand(const State& state) {
    deliveries(state);
    disks_and_sets(state);
    restarts(state);
    clients(state);
    consensus(state);
}

ExplorationResult Model::run() {
    try {
        auto layer = std::vector<State>{first()};
        seen_.insert(key(layer.front()));
        while (!layer.empty()) {
            for (auto& state : layer) {
                expand(state);
                state = State{};  // Free its memory before the layer ends.
                if (budget_.states_max != 0 && seen_.size() > budget_.states_max) {
                    result_.states = seen_.size();
                    return result_;
                }
            }
            layer = std::exchange(next_layer_, {});
            ++result_.depth;
        }
        result_.completed = true;
    } catch (const Violation& violation) {
        result_.violation = violation.what();
    }
    result_.states = seen_.size();
    return result_;
}

}  // namespace

ExplorationResult explore(const Budget& budget) { return Model(budget).run(); }

}  // namespace qdrantd::replication::sim
