// SPDX-License-Identifier: Apache-2.0
#include "p2p/raft_codec.hpp"

#include <cstdlib>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/raft/describe.hpp>

namespace qdrantd::p2p {
namespace {

using raft::EntryKind;
using raft::Message;
using raft::MessageKind;

constexpr PeerId kFrom{7};
constexpr PeerId kTo{9};

std::uint64_t seed() {
    const char* given = std::getenv("QDRANTD_SEED");
    return given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
}

std::string random_bytes(Random& random, std::size_t most) {
    std::string bytes(random.below(most + 1), '\0');
    for (auto& byte : bytes)
        byte = static_cast<char>(random.below(256));
    return bytes;
}

/// Small numbers, and the largest.
std::uint64_t random_number(Random& random) {
    return random.chance(0.2) ? random.next() : random.below(100);
}

Message random_message(Random& random) {
    Message message;
    message.kind = static_cast<MessageKind>(random.below(raft::kMessageKinds));
    message.from = kFrom;
    message.to = kTo;
    message.term = random_number(random);
    message.index = random_number(random);
    message.log_term = random_number(random);
    message.commit = random_number(random);
    message.reject = random.chance(0.5);
    message.joining = random.chance(0.5);
    message.force = random.chance(0.5);
    message.hint_index = random_number(random);
    message.hint_term = random_number(random);
    message.round = random_number(random);
    message.read = {random_number(random), random_number(random)};
    message.target = PeerId(random_number(random));
    if (message.kind == MessageKind::kAppend || message.kind == MessageKind::kPropose) {
        for (auto count = random.below(5); count > 0; --count) {
            message.entries.push_back({random_number(random), random_number(random),
                                       static_cast<EntryKind>(random.below(3)),
                                       random_bytes(random, 300)});
        }
    }
    if (message.kind == MessageKind::kSnapshot && random.chance(0.8)) {
        auto snapshot = std::make_shared<raft::Snapshot>();
        snapshot->index = random_number(random);
        snapshot->term = random_number(random);
        for (std::uint64_t peer = 1; peer <= random.below(6); ++peer)
            snapshot->conf.voters.emplace_back(peer);
        for (std::uint64_t peer = 10; peer <= 10 + random.below(3); ++peer)
            snapshot->conf.learners.emplace_back(peer);
        snapshot->data = random_bytes(random, 5000);
        message.snapshot = std::move(snapshot);
    }
    return message;
}

bool same(const Message& a, const Message& b) {
    const auto head = [](const Message& m) {
        return std::tie(m.kind, m.from, m.to, m.term, m.index, m.log_term, m.commit, m.reject,
                        m.joining, m.force, m.hint_index, m.hint_term, m.round, m.read, m.target,
                        m.entries);
    };
    if (head(a) != head(b) || !a.snapshot != !b.snapshot) return false;
    return !a.snapshot ||
           (a.snapshot->index == b.snapshot->index && a.snapshot->term == b.snapshot->term &&
            a.snapshot->conf == b.snapshot->conf && a.snapshot->data == b.snapshot->data);
}

/// Through bytes, as between two processes.
template <typename T>
T over_the_wire(const T& message) {
    T back;
    EXPECT_TRUE(back.ParseFromString(message.SerializeAsString()));
    return back;
}

Result<Message> travel(const Message& message, std::size_t part_bytes) {
    if (!message.snapshot) {
        internal::RaftMessage out;
        encode(message, out);
        return decode(over_the_wire(out), kFrom, kTo);
    }
    SnapshotSplitter splitter(message);
    SnapshotAssembler joiner(1U << 20);
    while (!splitter.done()) {
        internal::SnapshotPart part;
        splitter.next(part_bytes, part);
        QD_ASSIGN(auto whole, joiner.add(over_the_wire(part), kFrom, kTo));
        if (whole) {
            EXPECT_TRUE(splitter.done());
            return std::move(*whole);
        }
    }
    return Error{ErrorCode::kInternal, "never whole"};
}

TEST(RaftCodec, EveryMessageArrivesAsItWasSent) {
    const auto start = seed();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(start) +
                 " p2p_test --gtest_filter=RaftCodec.*");
    Random random(start);
    for (int i = 0; i < 3000; ++i) {
        const auto message = random_message(random);
        const auto back = travel(message, 1 + random.below(2000));
        ASSERT_TRUE(back.ok()) << describe(back.error());
        ASSERT_TRUE(same(message, *back)) << raft::describe(message);
    }
}

TEST(RaftCodec, DamagedBytesAreRefusedOrReadWithinTheirRanges) {
    const auto start = seed();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(start) +
                 " p2p_test --gtest_filter=RaftCodec.*");
    Random random(start);
    int refused = 0;
    int read = 0;
    for (int i = 0; i < 5000; ++i) {
        const auto message = random_message(random);
        internal::SnapshotPart part;
        if (message.snapshot) {
            SnapshotSplitter(message).next(4096, part);
        } else {
            encode(message, *part.mutable_message());
        }
        auto bytes = part.SerializeAsString();
        for (auto flips = 1 + random.below(4); flips > 0 && !bytes.empty(); --flips)
            bytes[random.below(bytes.size())] ^= static_cast<char>(1U << random.below(8));
        internal::SnapshotPart corrupt;
        if (!corrupt.ParseFromString(bytes)) {
            ++refused;
            continue;
        }
        SnapshotAssembler joiner(1U << 16);
        auto head = corrupt.message();
        ignore_result(joiner.add(std::move(corrupt), kFrom, kTo), "only its safety counts");
        const auto back = decode(std::move(head), kFrom, kTo);
        if (!back.ok()) {
            ++refused;
            continue;
        }
        ++read;
        EXPECT_LT(static_cast<std::uint8_t>(back->kind), raft::kMessageKinds);
        for (const auto& entry : back->entries)
            EXPECT_LE(entry.kind, EntryKind::kConfig);
        EXPECT_EQ(back->from, kFrom);
        EXPECT_EQ(back->to, kTo);
    }
    EXPECT_GT(refused, 0);
    EXPECT_GT(read, 0);
}

Error rejection(internal::RaftMessage message) {
    const auto result = decode(std::move(message), kFrom, kTo);
    return result.ok() ? Error{ErrorCode::kInternal, "taken"} : result.error();
}

TEST(RaftCodec, RefusesWhatNoPeerSends) {
    internal::RaftMessage message;
    EXPECT_EQ(rejection(message).message, "message of an unknown kind");
    message.set_kind(raft::kMessageKinds + 1U);
    EXPECT_EQ(rejection(message).message, "message of an unknown kind");
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kVote) + 1);
    message.add_entries()->set_kind(1);
    EXPECT_EQ(rejection(message).message, "entries in a message of a kind that has none");
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kAppend) + 1);
    EXPECT_EQ(rejection(message).message, "taken");
    for (const std::uint32_t kind : {0U, 4U}) {
        message.mutable_entries(0)->set_kind(kind);
        EXPECT_EQ(rejection(message).message, "entry of an unknown kind");
    }
    message.clear_entries();
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kSnapshot) + 1);
    EXPECT_EQ(rejection(message).message, "taken");
    message.mutable_snapshot();
    EXPECT_EQ(rejection(message).message, "snapshot outside of parts");
}

struct Parts {
    std::vector<internal::SnapshotPart> parts;

    Parts() {
        auto snapshot = std::make_shared<raft::Snapshot>();
        snapshot->index = 5;
        snapshot->term = 2;
        snapshot->conf.voters = {PeerId(1), PeerId(2)};
        snapshot->data = std::string(1000, 'x');
        Message message;
        message.kind = MessageKind::kSnapshot;
        message.term = 3;
        message.snapshot = snapshot;
        SnapshotSplitter splitter(message);
        while (!splitter.done())
            splitter.next(400, parts.emplace_back());
    }
    std::string joined(const std::vector<std::size_t>& order, std::size_t limit = 1000) const {
        SnapshotAssembler joiner(limit);
        for (const auto i : order) {
            auto part = parts[i];
            const auto whole = joiner.add(std::move(part), kFrom, kTo);
            if (!whole.ok()) return whole.error().message;
            if (*whole) return "whole";
        }
        return "waiting";
    }
};

TEST(SnapshotAssembler, TakesPartsInTheirOrderOnly) {
    Parts made;
    ASSERT_EQ(made.parts.size(), 3U);
    EXPECT_EQ(made.joined({0, 1, 2}), "whole");
    EXPECT_EQ(made.joined({0, 1}), "waiting");
    EXPECT_EQ(made.joined({1}), "part without the parts before it");
    EXPECT_EQ(made.joined({0, 2}), "part in the wrong place");
    EXPECT_EQ(made.joined({0, 1, 1}), "part in the wrong place");
    EXPECT_EQ(made.joined({0, 1, 0, 1, 2}), "whole");
    EXPECT_EQ(made.joined({0, 1, 2}, 999), "snapshot above the limit");
}

TEST(SnapshotAssembler, RefusesDamage) {
    Parts made;
    made.parts[1].mutable_data()->at(7) = 'y';
    EXPECT_EQ(made.joined({0, 1, 2}), "snapshot does not match its checksum");
    made = Parts();
    made.parts[1].clear_data();
    EXPECT_EQ(made.joined({0, 1}), "empty part");
    made = Parts();
    made.parts[0].mutable_message()->mutable_snapshot()->set_voters(1, 1);
    EXPECT_EQ(made.joined({0}), "snapshot with members out of order");
}

}  // namespace
}  // namespace qdrantd::p2p
