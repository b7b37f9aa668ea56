// SPDX-License-Identifier: Apache-2.0
#include "tests/replication/script_replicas.hpp"

#include <sstream>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/failover.hpp>
#include <qdrantd/replication/lease_release.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {
namespace {

std::vector<std::string> split(const std::string& text, char at) {
    std::vector<std::string> parts;
    std::istringstream stream(text);
    for (std::string part; std::getline(stream, part, at);)
        parts.push_back(part);
    return parts;
}

std::uint64_t to_number(const std::string& text) {
    return std::strtoull(text.c_str(), nullptr, 10);
}

bool matches_filter(const Message& message, const std::string& name, const std::string& value) {
    if (name == "from") return message.from == PeerId(to_number(value));
    if (name == "to") return message.to == PeerId(to_number(value));
    if (name == "kind") return describe(message.kind) == value;
    if (name == "epoch") return message.epoch == Epoch(to_number(value));
    return true;
}

}  // namespace

std::uint64_t ScriptReplicas::Arguments::number(std::size_t at) const {
    return at < words.size() ? to_number(words[at]) : 0;
}

std::uint64_t ScriptReplicas::Arguments::named_number(const std::string& name,
                                                      std::uint64_t fallback) const {
    const auto at = named.find(name);
    return at == named.end() ? fallback : to_number(at->second);
}

TimePoint ScriptReplicas::Arguments::time() const {
    return TimePoint(std::chrono::milliseconds(named_number("at", 0) + 10'000));
}

ScriptReplicas::Arguments ScriptReplicas::parse(const std::string& line) {
    Arguments arguments;
    for (const auto& word : split(line, ' ')) {
        const auto equals = word.find('=');
        if (equals != std::string::npos && word.find('"') == std::string::npos &&
            (word.size() < 2 || word[0] != 's' || equals != 2)) {
            arguments.named[word.substr(0, equals)] = word.substr(equals + 1);
        } else if (!word.empty()) {
            arguments.words.push_back(word);
        }
    }
    return arguments;
}

std::string ScriptReplicas::run(const std::string& line) {
    out_.clear();
    auto arguments = parse(line);
    const auto command = arguments.words.at(0);
    arguments.words.erase(arguments.words.begin());
    try {
        if (!setup(command, arguments) && !dispatch_request(command, arguments) &&
            !move(command, arguments) && !show(command, arguments))
            return "unknown command\n";
        pump_all();
    } catch (const sim::Violation& violation) {
        print(std::string("violation: ") + violation.what());
    } catch (const std::out_of_range&) {
        return "bad command\n";
    }
    return out_.empty() ? "ok\n" : out_;
}

void ScriptReplicas::add_replicas(const Arguments& arguments) {
    ReplicaSet set;
    const auto members = arguments.named.contains("members")
                             ? split(arguments.named.at("members"), ',')
                             : arguments.words;
    for (const auto& word : arguments.words) {
        ReplicaRecord record;
        record.peer = PeerId(to_number(word));
        record.in_sync = std::find(members.begin(), members.end(), word) != members.end();
        record.state = record.in_sync ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(record);
        replicas_[record.peer.value];
    }
    set.primary = set.replicas.front().peer;
    set.primary_start = ProcessStart(set.primary.value * 10 + 1);
    set.write_consistency_factor = static_cast<std::uint32_t>(arguments.named_number("factor", 1));
    message_entries_ = arguments.named_number("entries", message_entries_);
    sets_.push_back(set);
    for (auto& [id, node] : replicas_)
        start(id, false);
}

void ScriptReplicas::start(std::uint64_t id, bool may_have_lost_entries) {
    auto& node = replicas_.at(id);
    Config config;
    config.self = PeerId(id);
    config.start = ProcessStart(id * 10 + ++node.starts);
    config.message_entries_max = message_entries_;
    config.eager = true;
    StartState state;
    state.hard_state = node.disk.hard;
    state.log_first = node.disk.first;
    state.log_last = node.disk.last();
    state.history = node.disk.history.starts();
    state.applied = node.disk.applied;
    state.set = sets_.at(node.index);
    state.may_have_lost_entries = may_have_lost_entries;
    node.replica.emplace(config, state);
    node.write.reset();
}

bool ScriptReplicas::setup(const std::string& command, const Arguments& arguments) {
    if (command == "replicas") {
        add_replicas(arguments);
    } else if (command == "log-level") {
        quiet_ = arguments.words.at(0) == "quiet";
    } else if (command == "crash") {
        auto& node = replicas_.at(arguments.number(0));
        node.replica.reset();
        node.write.reset();
        // Drop the entries that the machine had not synced.
        if (arguments.named.contains("keep")) {
            Write cut;
            cut.truncate_after = OpSeq(arguments.named_number("keep", 0));
            node.disk.write(cut);
        }
    } else if (command == "start") {
        start(arguments.number(0),
              arguments.words.size() > 1 && arguments.words.at(1) == "unclean");
    } else if (command == "slow-disk" || command == "fast-disk") {
        replicas_.at(arguments.number(0)).slow = command == "slow-disk";
    } else if (command == "full-disk" || command == "free-disk") {
        replicas_.at(arguments.number(0)).full = command == "full-disk";
    } else if (command == "write") {
        finish_write(arguments.number(0));
    } else {
        return false;
    }
    return true;
}

void ScriptReplicas::change(const Arguments& arguments) {
    static const std::map<std::string, ChangeKind> kinds = {
        {"admit", ChangeKind::kAdmit},
        {"remove", ChangeKind::kRemove},
        {"promote", ChangeKind::kPromote},
        {"force-promote", ChangeKind::kForcePromote},
        {"set-state", ChangeKind::kSetState}};
    const auto& newest = sets_.back();
    SetChange set_change;
    set_change.kind = kinds.at(arguments.words.at(0));
    set_change.peer = PeerId(arguments.number(1));
    set_change.epoch = Epoch(arguments.named_number("epoch", newest.epoch.value));
    set_change.version = SetVersion(arguments.named_number("version", newest.version.value));
    if (const auto* record = newest.find(set_change.peer))
        set_change.incarnation = record->incarnation;
    if (set_change.kind == ChangeKind::kPromote || set_change.kind == ChangeKind::kForcePromote)
        set_change.start =
            ProcessStart(set_change.peer.value * 10 + replicas_.at(set_change.peer.value).starts);
    set_change.epoch_floor = Epoch(arguments.named_number("floor", 0));
    set_change.removed = PeerId(arguments.named_number("removed", 0));
    set_change.lease_ms = static_cast<std::uint32_t>(arguments.named_number("lease", 0));
    if (arguments.named.contains("state"))
        set_change.state =
            arguments.named.at("state") == "dead" ? ReplicaState::kDead : ReplicaState::kCatchingUp;
    commit(set_change);
}

void ScriptReplicas::commit(const SetChange& change) {
    auto set = sets_.back();
    const bool done = apply(set, change);
    print(fmt::format("{}: {}", describe(change), done ? "done" : "void"));
    sets_.push_back(set);
}

bool ScriptReplicas::dispatch_request(const std::string& command, const Arguments& arguments) {
    if (command == "change") {
        change(arguments);
    } else if (command == "commit-proposal") {
        const auto at = arguments.number(0);
        const auto proposal = proposals_.at(at);
        proposals_.erase(proposals_.begin() + static_cast<std::ptrdiff_t>(at));
        commit(proposal);
    } else if (command == "propose") {
        propose(arguments);
    } else if (command == "read") {
        read(arguments);
    } else if (command == "transfer-leadership") {
        const auto status = replicas_.at(arguments.number(0))
                                .replica->transfer_leadership(PeerId(arguments.number(1)));
        if (!status.ok()) print(describe(status.error()));
    } else if (command == "take-snapshot") {
        take_snapshot(arguments);
    } else if (command == "install-snapshot") {
        install_snapshot(arguments.number(0));
    } else if (command == "degrade") {
        const Epoch epoch(arguments.named_number("epoch", 0));
        const auto status =
            replicas_.at(arguments.number(0)).replica->become_degraded_primary(epoch);
        if (!status.ok()) print(describe(status.error()));
    } else if (command == "merge") {
        merge(arguments);
    } else {
        return lease(command, arguments) || leader(command, arguments);
    }
    return true;
}

/// Runs the commands that stand for decisions of the consensus leader.
bool ScriptReplicas::leader(const std::string& command, const Arguments& arguments) {
    const PeerId peer(arguments.number(0));
    const auto commit_index = sets_.size() - 1;
    if (command == "check-proposal") {
        check_proposal(proposals_.at(arguments.number(0)));
    } else if (command == "elect-leader") {
        grantor_.emplace(arguments.time(), commit_index);
    } else if (command == "decide-lease") {
        auto& node = replicas_.at(peer.value);
        const auto grant = grantor_.value().on_request(node.lease_request, arguments.time(),
                                                       commit_index, commit_index);
        if (grant) node.lease.on_grant(*grant, arguments.time());
        print(grant ? "granted" : "rejected");
    } else if (command == "begin-removal") {
        print(fmt::format("lease={}ms", grantor_.value().on_removal(peer, arguments.time())));
    } else if (command == "end-removal") {
        grantor_.value().on_removal_resolved(peer, commit_index);
    } else {
        return false;
    }
    return true;
}

/// The leader has a current report from every running replica, and none from the others.
void ScriptReplicas::check_proposal(const SetChange& change) {
    PeerViews views;
    for (const auto& [id, node] : replicas_) {
        if (!node.replica) continue;
        auto& view = views[PeerId(id)];
        view.report = node.replica->report();
        view.reported = true;
    }
    const bool allowed = allows_proposal(sets_.back(), views, {}, change);
    print(fmt::format("{}: {}", describe(change), allowed ? "allowed" : "rejected"));
}

/// A merge is a state-dependent operation that resolves to entries with their original write times.
void ScriptReplicas::merge(const Arguments& arguments) {
    Operation operation;
    operation.ticket = arguments.number(1);
    merges_[operation.ticket] = {std::make_shared<const std::string>(arguments.words.at(2)),
                                 {},
                                 WriteTime(arguments.named_number("time", 0))};
    const auto status = replicas_.at(arguments.number(0)).replica->propose(operation);
    if (!status.ok()) print(describe(status.error()));
}

void ScriptReplicas::resolve(Node& node, std::uint64_t ticket) {
    if (const auto it = merges_.find(ticket); it != merges_.end()) {
        node.replica->merged(ticket, {it->second});
    } else {
        node.replica->resolved(ticket, mutations_[ticket]);
    }
}

void ScriptReplicas::take_snapshot(const Arguments& arguments) {
    auto& source = replicas_.at(arguments.number(0));
    auto& target = replicas_.at(arguments.number(1));
    target.source = arguments.number(0);
    target.position = source.replica->pin(PeerId(arguments.number(1)));
    target.state = source.disk.content;
    target.ids = source.disk.ids;
    print(target.position ? "snapshot at " + describe(target.position->at) : "no snapshot");
}

void ScriptReplicas::install_snapshot(std::uint64_t id) {
    auto& target = replicas_.at(id);
    // This mutant takes records that were read earlier for the state at the end of the stream.
    if (mutant(Mutant::kStateFromEnd))
        target.position = replicas_.at(target.source).replica->pin(PeerId(id));
    const auto status = target.replica->begin_install(target.position.value());
    if (!status.ok()) {
        print(describe(status.error()));
        return;
    }
    target.disk.install(*target.position, target.state, target.ids);
    target.replica->end_install(true);
}

bool ScriptReplicas::lease(const std::string& command, const Arguments& arguments) {
    if (command != "request-lease" && command != "grant-lease" && command != "lease") return false;
    auto& node = replicas_.at(arguments.number(0));
    const auto now = arguments.time();
    if (command == "request-lease") {
        node.lease_request = node.lease.make_request(PeerId(arguments.number(0)), now, node.index);
    } else if (command == "grant-lease") {
        node.lease.on_grant({node.lease_request.number, arguments.named_number("commit", 0)}, now);
    } else {
        print(node.lease.valid(now, node.index) ? "valid" : "not valid");
    }
    return true;
}

void ScriptReplicas::propose(const Arguments& arguments) {
    auto& node = replicas_.at(arguments.number(0));
    Operation operation;
    operation.ticket = arguments.number(1);
    operation.id = {9, arguments.named_number("id", operation.ticket)};
    operation.wait = arguments.named_number("wait", 1) == 1;
    const auto mutation = std::make_shared<const std::string>(arguments.words.at(2));
    if (arguments.named_number("dependent", 0) == 1) {
        mutations_[operation.ticket] = mutation;
    } else {
        operation.mutation = mutation;
    }
    if (const auto existing = node.disk.ids.find(operation.id); existing != node.disk.ids.end())
        operation.existing_seq = existing->second;
    const auto status = node.replica->propose(operation);
    if (!status.ok()) print(describe(status.error()));
}

void ScriptReplicas::read(const Arguments& arguments) {
    auto& node = replicas_.at(arguments.number(0));
    const auto barrier = node.replica->begin_read_barrier();
    if (!barrier) {
        print("not in sync");
        return;
    }
    print(fmt::format("barrier {}", barrier->barrier_seq.value));
    const auto status = node.replica->await_read(arguments.number(1), *barrier);
    if (!status.ok()) print(describe(status.error()));
}

void ScriptReplicas::apply_set(std::uint64_t id, std::size_t through) {
    auto& node = replicas_.at(id);
    while (node.index < through) {
        ++node.index;
        if (!node.replica) continue;
        node.replica->on_replica_set_changed(sets_.at(node.index));
        for (auto& message :
             release_messages(sets_.at(node.index - 1), sets_.at(node.index), PeerId(id))) {
            if (!quiet_) print("  " + describe(message));
            in_flight_.push_back(std::move(message));
        }
        pump(id);
    }
}

void ScriptReplicas::finish_write(std::uint64_t id) {
    auto& node = replicas_.at(id);
    if (!node.write) return;
    const auto write = *std::exchange(node.write, std::nullopt);
    if (node.full) {
        node.replica->on_write_failed();
    } else {
        node.disk.write(write);
        if (write.apply_with_write) node.disk.apply_through(write.entries.back().position.seq);
        node.replica->written();
    }
    pump(id);
}

void ScriptReplicas::pump(std::uint64_t id) {
    auto& node = replicas_.at(id);
    while (node.replica && node.replica->has_ready()) {
        auto ready = node.replica->ready();
        for (auto& message : ready.messages) {
            for (auto seq = next(message.previous.seq); seq <= message.fill_through;
                 seq = next(seq))
                message.entries.push_back(node.disk.at(seq));
            message.fill_through = OpSeq(0);
            if (!quiet_) print("  " + describe(message));
            in_flight_.push_back(message);
        }
        const auto trace = [&](const std::string& line) {
            if (!quiet_) print(fmt::format("  {} {}", id, line));
        };
        for (const auto& change : ready.proposals) {
            trace("proposes " + describe(change));
            proposals_.push_back(change);
        }
        for (const auto& response : ready.responses)
            print(fmt::format("  {} {}", id, describe(response)));
        for (const auto& resync : ready.transfers)
            trace(describe(resync));
        if (ready.apply) {
            trace(describe(*ready.apply));
            node.disk.apply_through(ready.apply->last);
            node.replica->applied(ready.apply->last);
        }
        for (const auto& done : ready.reads)
            print(fmt::format("  {} {} at {}", id, describe(done), node.disk.applied.value));
        if (ready.resolve) resolve(node, *ready.resolve);
        if (!ready.write) continue;
        trace(describe(*ready.write));
        node.write = ready.write;
        if (!node.slow) finish_write(id);
    }
}

void ScriptReplicas::pump_all() {
    for (auto& [id, node] : replicas_)
        pump(id);
}

bool ScriptReplicas::matches(const Message& message, const Arguments& arguments) const {
    for (const auto& [name, value] : arguments.named) {
        if (!matches_filter(message, name, value)) return false;
    }
    return true;
}

bool ScriptReplicas::deliver(const Arguments& arguments) {
    const auto messages = std::exchange(in_flight_, {});
    bool any = false;
    for (const auto& message : messages) {
        if (!matches(message, arguments)) {
            in_flight_.push_back(message);
            continue;
        }
        any = true;
        auto& node = replicas_.at(message.to.value);
        if (!node.replica) continue;
        const auto status = node.replica->step(message);
        if (!status.ok()) print(describe(status.error()));
        pump(message.to.value);
    }
    return any;
}

void ScriptReplicas::stabilize(const Arguments& arguments) {
    pump_all();
    for (int i = 0; i < 100 && deliver(arguments); ++i)
        pump_all();
}

/// Injects an append that no real primary would send: entries of the given epochs after `previous`.
void ScriptReplicas::inject(const Arguments& arguments) {
    Message message;
    message.from = PeerId(arguments.named_number("from", 0));
    message.to = PeerId(arguments.number(0));
    message.epoch = Epoch(arguments.named_number("epoch", 1));
    message.committed = OpSeq(arguments.named_number("committed", 0));
    const auto previous_entry = split(arguments.named.at("previous"), '/');
    message.previous = {Epoch(to_number(previous_entry.at(0))),
                        OpSeq(to_number(previous_entry.at(1)))};
    for (const auto& epoch : split(arguments.named.at("entries"), ',')) {
        const auto seq = message.previous.seq.value + message.entries.size() + 1;
        message.entries.push_back({{Epoch(to_number(epoch)), OpSeq(seq)},
                                   {8, seq},
                                   std::make_shared<std::string>("sz=1")});
    }
    in_flight_.push_back(message);
}

bool ScriptReplicas::move(const std::string& command, const Arguments& arguments) {
    if (command == "deliver") {
        deliver(arguments);
    } else if (command == "stabilize") {
        stabilize(arguments);
    } else if (command == "drop" || command == "hold") {
        auto messages = std::exchange(in_flight_, {});
        for (auto& message : messages) {
            const bool hit = matches(message, arguments);
            if (!hit) in_flight_.push_back(message);
            if (hit && command == "hold") held_.push_back(message);
        }
    } else if (command == "inject") {
        inject(arguments);
    } else if (command == "release") {
        in_flight_.insert(in_flight_.end(), held_.begin(), held_.end());
        if (arguments.words.empty() || arguments.words[0] != "copy") held_.clear();
    } else if (command == "tick") {
        auto& node = replicas_.at(arguments.number(0));
        for (std::uint64_t i = 0; i < arguments.number(1); ++i) {
            node.replica->tick();
            pump(arguments.number(0));
        }
    } else if (command == "apply-set") {
        for (std::size_t i = 0; i < arguments.words.size(); ++i)
            apply_set(arguments.number(i), sets_.size() - 1);
    } else {
        return false;
    }
    return true;
}

bool ScriptReplicas::show(const std::string& command, const Arguments& arguments) {
    if (command == "status") {
        for (std::size_t i = 0; i < arguments.words.size(); ++i) {
            const auto& node = replicas_.at(arguments.number(i));
            print(node.replica ? describe(*node.replica) : "down");
        }
    } else if (command == "set") {
        print(describe(sets_.back()));
    } else if (command == "log") {
        for (std::size_t i = 0; i < arguments.words.size(); ++i) {
            std::string text = arguments.words[i] + ":";
            for (const auto& entry : replicas_.at(arguments.number(i)).disk.log)
                text += " [" + describe(entry) + "]";
            print(text);
        }
    } else if (command == "write-times") {
        for (const auto& entry : replicas_.at(arguments.number(0)).disk.log)
            print(fmt::format("{} time={}", describe(entry), entry.time.value));
    } else if (command == "content") {
        for (std::size_t i = 0; i < arguments.words.size(); ++i) {
            const auto& disk = replicas_.at(arguments.number(i)).disk;
            std::string text = fmt::format("{} at {}:", arguments.words[i], disk.applied.value);
            for (const auto& [point, value] : disk.content.points)
                text += fmt::format(" {}={}", point, value);
            print(text);
        }
    } else {
        return false;
    }
    return true;
}

}  // namespace qdrantd::replication
