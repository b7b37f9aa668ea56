// SPDX-License-Identifier: Apache-2.0
// Test helpers: a replica with an instantaneous disk, and the messages that others would send it.
// Thread safety: none.
#pragma once

#include <gtest/gtest.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/replica.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

inline Mutation mutation(const char* text) { return std::make_shared<const std::string>(text); }

inline ReplicaSet set_of(const std::vector<std::uint64_t>& members,
                         const std::vector<std::uint64_t>& others = {}) {
    ReplicaSet set;
    set.primary = PeerId(1);
    set.primary_start = ProcessStart(11);
    const auto add = [&](std::uint64_t peer, bool in_sync) {
        ReplicaRecord record;
        record.peer = PeerId(peer);
        record.in_sync = in_sync;
        record.state = in_sync ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(record);
    };
    for (const auto peer : members)
        add(peer, true);
    for (const auto peer : others)
        add(peer, false);
    return set;
}

inline Config eager() {
    Config options;
    options.eager = true;
    return options;
}

/// A replica whose writes and applies complete immediately, unless a test uses take() instead of
/// settle().
struct TestReplica {
    TestReplica(std::uint64_t self, const ReplicaSet& set, StartState state = {},
                Config options = eager())
        : replica(configure(options, self), with_set(std::move(state), set)) {
        settle();
    }
    static Config configure(Config options, std::uint64_t self) {
        options.self = PeerId(self);
        if (options.start == ProcessStart{}) options.start = ProcessStart(self * 10 + 1);
        return options;
    }
    static StartState with_set(StartState state, const ReplicaSet& set) {
        state.set = set;
        return state;
    }
    Ready take() {
        auto ready = replica.ready();
        for (const auto& message : ready.messages)
            sent.push_back(message);
        for (const auto& change : ready.proposals)
            proposals.push_back(change);
        for (const auto& item : ready.responses)
            responses.push_back(item);
        for (const auto& item : ready.reads)
            reads.push_back(item);
        for (const auto& item : ready.transfers)
            transfers.push_back(item);
        return ready;
    }
    void settle() {
        while (replica.has_ready()) {
            const auto ready = take();
            if (ready.write) {
                if (ready.write->hard_state) durable = *ready.write->hard_state;
                replica.written();
            }
            if (ready.apply) replica.applied(ready.apply->last);
        }
    }
    void step(const Message& message) {
        const auto status = replica.step(message);
        EXPECT_TRUE(status.ok()) << describe(message);
        settle();
    }
    void ticks(std::uint32_t count) {
        for (std::uint32_t i = 0; i < count; ++i) {
            replica.tick();
            settle();
        }
    }
    Status propose(std::uint64_t ticket, const char* text, OperationId id = {}) {
        Operation operation;
        operation.ticket = ticket;
        operation.id = id;
        if (text != nullptr) operation.mutation = mutation(text);
        auto status = replica.propose(operation);
        settle();
        return status;
    }
    Message appended(std::uint64_t from, std::uint64_t match) const {
        Message message;
        message.kind = MessageKind::kAppended;
        message.from = PeerId(from);
        message.to = replica.core().config().self;
        message.epoch = replica.set().epoch;
        message.incarnation = replica.set().find(PeerId(from))->incarnation;
        message.start = ProcessStart(from * 10 + 1);
        message.match = OpSeq(match);
        return message;
    }
    OpSeq committed() const { return replica.core().committed(); }
    OpSeq applied() const { return replica.core().applied(); }

    Replica replica;
    HardState durable;
    std::vector<Message> sent;
    std::vector<SetChange> proposals;
    std::vector<WriteResponse> responses;
    std::vector<ReadResult> reads;
    std::vector<ResyncRequest> transfers;
};

inline Message append(std::uint64_t epoch, LogPosition previous,
                      const std::vector<std::uint64_t>& epochs, std::uint64_t committed,
                      std::uint64_t from = 1, std::uint64_t to = 2) {
    Message message;
    message.from = PeerId(from);
    message.to = PeerId(to);
    message.epoch = Epoch(epoch);
    message.previous = previous;
    message.committed = OpSeq(committed);
    for (const auto entry_epoch : epochs) {
        const auto seq = message.previous.seq.value + message.entries.size() + 1;
        message.entries.push_back(
            {{Epoch(entry_epoch), OpSeq(seq)}, {1, entry_epoch * 100 + seq}, mutation("x")});
    }
    return message;
}

inline LogPosition at(std::uint64_t epoch, std::uint64_t seq) { return {Epoch(epoch), OpSeq(seq)}; }

inline ReplicaSet changed(ReplicaSet set, SetChange change) {
    change.epoch = set.epoch;
    change.version = set.version;
    if (change.kind == ChangeKind::kAdmit) change.incarnation = set.find(change.peer)->incarnation;
    EXPECT_TRUE(apply(set, change));
    return set;
}

}  // namespace qdrantd::replication
