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
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : Random::entropy();
}

std::string random_bytes(Random& random, std::size_t size_max) {
    std::string bytes(random.below(size_max + 1), '\0');
    for (auto& byte : bytes)
        byte = static_cast<char>(random.below(256));
    return bytes;
}

/// Returns mostly small numbers, and sometimes any 64-bit number.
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

/// Serializes and parses the message, as between two processes.
template <typename T>
T over_the_wire(const T& message) {
    T received;
    EXPECT_TRUE(received.ParseFromString(message.SerializeAsString()));
    return received;
}

Result<Message> transmit(const Message& message, std::size_t part_bytes) {
    if (!message.snapshot) {
        internal::RaftMessage out;
        encode(message, out);
        return decode(over_the_wire(out), kFrom, kTo);
    }
    SnapshotSplitter splitter(message);
    SnapshotAssembler assembler(1U << 20);
    while (!splitter.done()) {
        internal::SnapshotPart part;
        splitter.next(part_bytes, part);
        QD_ASSIGN(auto assembled, assembler.add(over_the_wire(part), kFrom, kTo));
        if (assembled) {
            EXPECT_TRUE(splitter.done());
            return std::move(*assembled);
        }
    }
    return Error{ErrorCode::kInternal, "the snapshot was never completed"};
}

TEST(RaftCodec, RoundTripsRandomMessages) {
    const auto start = seed();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(start) +
                 " p2p_test --gtest_filter=RaftCodec.*");
    Random random(start);
    for (int i = 0; i < 3000; ++i) {
        const auto message = random_message(random);
        const auto received = transmit(message, 1 + random.below(2000));
        ASSERT_TRUE(received.ok()) << describe(received.error());
        ASSERT_TRUE(same(message, *received)) << raft::describe(message);
    }
}

TEST(RaftCodec, CorruptBytesAreRejectedOrDecodeToValidValues) {
    const auto start = seed();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(start) +
                 " p2p_test --gtest_filter=RaftCodec.*");
    Random random(start);
    int rejected = 0;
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
            ++rejected;
            continue;
        }
        SnapshotAssembler assembler(1U << 16);
        auto head = corrupt.message();
        ignore_result(assembler.add(std::move(corrupt), kFrom, kTo),
                      "only memory safety is tested");
        const auto received = decode(std::move(head), kFrom, kTo);
        if (!received.ok()) {
            ++rejected;
            continue;
        }
        ++read;
        EXPECT_LT(static_cast<std::uint8_t>(received->kind), raft::kMessageKinds);
        for (const auto& entry : received->entries)
            EXPECT_LE(entry.kind, EntryKind::kConfig);
        EXPECT_EQ(received->from, kFrom);
        EXPECT_EQ(received->to, kTo);
    }
    EXPECT_GT(rejected, 0);
    EXPECT_GT(read, 0);
}

Error rejection(internal::RaftMessage message) {
    const auto result = decode(std::move(message), kFrom, kTo);
    return result.ok() ? Error{ErrorCode::kInternal, "accepted"} : result.error();
}

TEST(RaftCodec, RejectsMalformedMessages) {
    internal::RaftMessage message;
    EXPECT_EQ(rejection(message).message, "message of an unknown kind");
    message.set_kind(raft::kMessageKinds + 1U);
    EXPECT_EQ(rejection(message).message, "message of an unknown kind");
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kVote) + 1);
    message.add_entries()->set_kind(1);
    EXPECT_EQ(rejection(message).message, "entries in a message of a kind that has none");
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kAppend) + 1);
    EXPECT_EQ(rejection(message).message, "accepted");
    for (const std::uint32_t kind : {0U, 4U}) {
        message.mutable_entries(0)->set_kind(kind);
        EXPECT_EQ(rejection(message).message, "entry of an unknown kind");
    }
    message.clear_entries();
    message.set_kind(static_cast<std::uint32_t>(MessageKind::kSnapshot) + 1);
    EXPECT_EQ(rejection(message).message, "accepted");
    message.mutable_snapshot();
    EXPECT_EQ(rejection(message).message, "snapshot outside of parts");
}

struct SplitSnapshot {
    std::vector<internal::SnapshotPart> parts;

    SplitSnapshot() {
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
        SnapshotAssembler assembler(limit);
        for (const auto i : order) {
            auto part = parts[i];
            const auto assembled = assembler.add(std::move(part), kFrom, kTo);
            if (!assembled.ok()) return assembled.error().message;
            if (*assembled) return "complete";
        }
        return "waiting";
    }
};

TEST(SnapshotAssembler, AcceptsPartsOnlyInOrder) {
    SplitSnapshot split;
    ASSERT_EQ(split.parts.size(), 3U);
    EXPECT_EQ(split.joined({0, 1, 2}), "complete");
    EXPECT_EQ(split.joined({0, 1}), "waiting");
    EXPECT_EQ(split.joined({1}), "part without the parts before it");
    EXPECT_EQ(split.joined({0, 2}), "part in the wrong place");
    EXPECT_EQ(split.joined({0, 1, 1}), "part in the wrong place");
    EXPECT_EQ(split.joined({0, 1, 0, 1, 2}), "complete");
    EXPECT_EQ(split.joined({0, 1, 2}, 999), "snapshot above the limit");
}

TEST(SnapshotAssembler, RejectsCorruptParts) {
    SplitSnapshot split;
    split.parts[1].mutable_data()->at(7) = 'y';
    EXPECT_EQ(split.joined({0, 1, 2}), "snapshot does not match its checksum");
    split = SplitSnapshot();
    split.parts[1].clear_data();
    EXPECT_EQ(split.joined({0, 1}), "empty part");
    split = SplitSnapshot();
    split.parts[0].mutable_message()->mutable_snapshot()->set_voters(1, 1);
    EXPECT_EQ(split.joined({0}), "snapshot with members out of order");
}

}  // namespace
}  // namespace qdrantd::p2p
