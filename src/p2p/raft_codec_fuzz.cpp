// SPDX-License-Identifier: Apache-2.0
// Fuzzes the frames and URIs that another peer sends.
#include "p2p/raft_codec.hpp"

#include <qdrantd/p2p/peer_uri.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::p2p {
namespace {

constexpr PeerId kFuzzedFrom(1);
constexpr PeerId kFuzzedTo(2);

void expect_round_trip(const raft::Message& message) {
    internal::RaftMessage written;
    p2p::encode(message, written);
    const auto bytes = written.SerializeAsString();
    const auto round_trip = p2p::decode(std::move(written), kFuzzedFrom, kFuzzedTo);
    QD_HOLDS(round_trip.ok());
    internal::RaftMessage same;
    if (round_trip.ok()) p2p::encode(*round_trip, same);
    QD_HOLDS(same.SerializeAsString() == bytes);
}

}  // namespace

QD_FUZZ_TARGET(raft_codec_fuzz) {
    if (const auto uri = p2p::PeerUri::parse(input); uri.ok()) {
        const auto round_trip = p2p::PeerUri::parse(uri->text());
        QD_HOLDS(round_trip.ok() && *round_trip == *uri);
    }
    static_cast<void>(p2p::caller_host(input));
    internal::Frame frame;
    if (!frame.ParseFromArray(input.data(), static_cast<int>(input.size()))) return;
    for (auto& message : *frame.mutable_messages()) {
        const auto decoded = p2p::decode(std::move(message), kFuzzedFrom, kFuzzedTo);
        if (decoded.ok()) expect_round_trip(*decoded);
    }
    constexpr std::size_t kSnapshotMax = 1 << 20;
    p2p::SnapshotAssembler assembler(kSnapshotMax);
    auto next = frame.part();
    const auto first = assembler.add(std::move(*frame.mutable_part()), kFuzzedFrom, kFuzzedTo);
    if (first.ok() && *first) QD_HOLDS((*first)->snapshot->data.size() <= kSnapshotMax);
    // Send the same data again as a continuation part.
    next.clear_message();
    next.set_offset(next.data().size());
    static_cast<void>(assembler.add(std::move(next), kFuzzedFrom, kFuzzedTo));
}

}  // namespace qdrantd::p2p
