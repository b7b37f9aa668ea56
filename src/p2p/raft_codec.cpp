// SPDX-License-Identifier: Apache-2.0
#include "p2p/raft_codec.hpp"

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>

namespace qdrantd::p2p {

namespace {

constexpr int kEntriesMax = 1 << 17;
constexpr int kPeersMax = 4096;
constexpr std::size_t kMessageOverheadBytes = 96;

Error malformed(const char* problem) { return {ErrorCode::kFormat, problem}; }

void encode_snapshot(const raft::Snapshot& snapshot, std::uint64_t checksum,
                     internal::RaftSnapshotHead& out) {
    out.set_index(snapshot.index);
    out.set_term(snapshot.term);
    for (const auto peer : snapshot.conf.voters)
        out.add_voters(peer.value);
    for (const auto peer : snapshot.conf.learners)
        out.add_learners(peer.value);
    out.set_size(snapshot.data.size());
    out.set_checksum(checksum);
}

bool is_strictly_ascending(const std::vector<PeerId>& peers) {
    return std::adjacent_find(peers.begin(), peers.end(), std::greater_equal<>()) == peers.end();
}

Result<std::shared_ptr<raft::Snapshot>> decode_snapshot(const internal::RaftSnapshotHead& in) {
    if (in.voters_size() > kPeersMax || in.learners_size() > kPeersMax) {
        return malformed("snapshot with too many members");
    }
    auto out = std::make_shared<raft::Snapshot>();
    out->index = in.index();
    out->term = in.term();
    for (const auto peer : in.voters())
        out->conf.voters.emplace_back(peer);
    for (const auto peer : in.learners())
        out->conf.learners.emplace_back(peer);
    if (!is_strictly_ascending(out->conf.voters) || !is_strictly_ascending(out->conf.learners)) {
        return malformed("snapshot with members out of order");
    }
    return out;
}

Result<raft::Message> decode_without_snapshot(internal::RaftMessage& in, PeerId from, PeerId to) {
    if (in.kind() == 0 || in.kind() > raft::kMessageKinds) {
        return malformed("message of an unknown kind");
    }
    raft::Message out;
    out.kind = static_cast<raft::MessageKind>(in.kind() - 1);
    out.from = from;
    out.to = to;
    out.term = in.term();
    out.index = in.index();
    out.log_term = in.log_term();
    out.commit = in.commit();
    out.reject = in.reject();
    out.joining = in.joining();
    out.force = in.force();
    out.hint_index = in.hint_index();
    out.hint_term = in.hint_term();
    out.round = in.round();
    out.read = {in.read_nonce(), in.read_sequence()};
    out.target = PeerId(in.target());
    if (in.entries_size() == 0) return out;
    if (out.kind != raft::MessageKind::kAppend && out.kind != raft::MessageKind::kPropose) {
        return malformed("entries in a message of a kind that has none");
    }
    if (in.entries_size() > kEntriesMax) return malformed("message with too many entries");
    // The entries have already arrived, so this allocation is bounded by the size of the message.
    out.entries.reserve(static_cast<std::size_t>(in.entries_size()));
    for (auto& entry : *in.mutable_entries()) {
        if (entry.kind() == 0 ||
            entry.kind() > static_cast<std::uint32_t>(raft::EntryKind::kConfig) + 1) {
            return malformed("entry of an unknown kind");
        }
        out.entries.push_back({entry.index(), entry.term(),
                               static_cast<raft::EntryKind>(entry.kind() - 1),
                               std::move(*entry.mutable_data())});
    }
    return out;
}

}  // namespace

std::size_t message_bytes(const raft::Message& message) {
    std::size_t bytes = kMessageOverheadBytes;
    for (const auto& entry : message.entries)
        bytes += raft::entry_bytes(entry);
    if (message.snapshot) bytes += message.snapshot->data.size();
    return bytes;
}

void encode(raft::Message message, internal::RaftMessage& out) {
    out.set_kind(static_cast<std::uint32_t>(message.kind) + 1);
    out.set_term(message.term);
    out.set_index(message.index);
    out.set_log_term(message.log_term);
    out.set_commit(message.commit);
    out.set_reject(message.reject);
    out.set_joining(message.joining);
    out.set_force(message.force);
    out.set_hint_index(message.hint_index);
    out.set_hint_term(message.hint_term);
    out.set_round(message.round);
    out.set_read_nonce(message.read.nonce);
    out.set_read_sequence(message.read.sequence);
    out.set_target(message.target.value);
    for (auto& entry : message.entries) {
        auto& written = *out.add_entries();
        written.set_index(entry.index);
        written.set_term(entry.term);
        written.set_kind(static_cast<std::uint32_t>(entry.kind) + 1);
        written.set_data(std::move(entry.data));
    }
}

Result<raft::Message> decode(internal::RaftMessage&& in, PeerId from, PeerId to) {
    QD_ASSIGN(auto out, decode_without_snapshot(in, from, to));
    if (in.has_snapshot()) return malformed("snapshot outside of parts");
    return out;
}

SnapshotSplitter::SnapshotSplitter(raft::Message message)
    : message_(std::move(message)),
      snapshot_(message_.snapshot),
      checksum_(checksum64(snapshot_->data)) {}

void SnapshotSplitter::next(std::size_t bytes_max, internal::SnapshotPart& out) {
    QD_ASSERT(!done());
    if (!started_) {
        encode(message_, *out.mutable_message());
        encode_snapshot(*snapshot_, checksum_, *out.mutable_message()->mutable_snapshot());
        started_ = true;
    }
    const auto bytes = std::min(bytes_max, snapshot_->data.size() - offset_);
    out.set_offset(offset_);
    out.set_data(snapshot_->data.data() + offset_, bytes);
    offset_ += bytes;
}

Result<std::optional<raft::Message>> SnapshotAssembler::add(internal::SnapshotPart&& part,
                                                            PeerId from, PeerId to) {
    if (part.has_message()) {
        message_.reset();
        auto& head = *part.mutable_message();
        QD_ASSIGN(auto message, decode_without_snapshot(head, from, to));
        if (message.kind != raft::MessageKind::kSnapshot || !head.has_snapshot()) {
            return malformed("parts of a message that has no snapshot");
        }
        if (head.snapshot().size() > bytes_max_) return malformed("snapshot above the limit");
        QD_ASSIGN(snapshot_, decode_snapshot(head.snapshot()));
        size_ = head.snapshot().size();
        checksum_ = head.snapshot().checksum();
        message_ = std::move(message);
    }
    if (!message_) return malformed("part without the parts before it");
    if (part.offset() != snapshot_->data.size() || part.data().size() > size_ - part.offset()) {
        message_.reset();
        return malformed("part in the wrong place");
    }
    snapshot_->data += part.data();
    if (snapshot_->data.size() < size_) {
        if (part.data().empty()) return malformed("empty part");
        return std::optional<raft::Message>();
    }
    auto message = std::move(*message_);
    message_.reset();
    if (checksum64(snapshot_->data) != checksum_) {
        return Error{ErrorCode::kChecksum, "snapshot does not match its checksum"};
    }
    message.snapshot = std::move(snapshot_);
    return std::optional(std::move(message));
}

}  // namespace qdrantd::p2p
