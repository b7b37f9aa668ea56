// SPDX-License-Identifier: Apache-2.0
// The snapshot form of meta::State (docs/formats/meta-snapshot.md).
#include <fmt/core.h>

#include <qdrantd/common/bytes.hpp>
#include <qdrantd/common/checksum.hpp>
#include <qdrantd/meta/state.hpp>

#include "meta/record_codec.hpp"

namespace qdrantd::meta {

namespace {

// Version 1 had no starts of processes, and records of the oldest form, which say so themselves;
// version 2 had no first epoch, version 3 no level, which is 0 there.
constexpr std::uint8_t kVersion = 4;
constexpr std::uint8_t kBeforeLevels = 3;
constexpr std::uint8_t kOldestVersion = 1;
constexpr std::size_t kChecksumBytes = 8;

}  // namespace

std::string State::encode() const {
    std::string bytes;
    ByteWriter out(bytes);
    // Members that know of no levels read what is said to them.
    out.u8(level_ == 0 ? kBeforeLevels : kVersion);
    out.varint(peers_->size());
    for (const auto& [peer, uri] : *peers_) {
        out.u64(peer.value);
        out.str(uri);
    }
    out.varint(removed_peers_->size());
    for (const auto peer : *removed_peers_)
        out.u64(peer.value);
    out.varint(admitted_->size());
    for (const auto& [peer, uid] : *admitted_) {
        out.u64(peer.value);
        out.varint(uid);
    }
    out.varint(starts_->size());
    for (const auto& [peer, start] : *starts_) {
        out.u64(peer.value);
        out.u64(start.value);
    }
    out.varint(next_uid_);
    out.varint(first_epoch_.value);
    if (level_ != 0) out.varint(level_);
    out.varint(collections_->size());
    for (const auto& [name, record] : *collections_) {
        out.str(name);
        write_collection(out, *record);
    }
    write_texts(out, *aliases_);
    write_texts(out, *cluster_keys_);
    out.varint(answers_.next() - answers_.first());
    for (auto number = answers_.first(); number < answers_.next(); ++number)
        write_answer(out, answers_.at(number));
    out.u64(checksum64(bytes));
    return bytes;
}

Result<State> State::decode(std::string_view bytes) {
    const Error damaged{ErrorCode::kChecksum, "a metadata snapshot is damaged"};
    if (bytes.size() < kChecksumBytes + 1) return damaged;
    const auto body = bytes.substr(0, bytes.size() - kChecksumBytes);
    ByteReader tail(bytes.substr(body.size()));
    if (tail.u64() != checksum64(body)) return damaged;

    ByteReader in(body);
    const auto version = in.u8();
    if (version < kOldestVersion || version > kVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("metadata snapshot of version {}, this build reads {} to {}",
                                 version, kOldestVersion, kVersion)};
    }
    State state;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        const PeerId peer(in.u64());
        state.peers_.edit()[peer] = in.str();
    }
    for (auto left = in.varint(); left > 0 && in.ok(); --left)
        state.removed_peers_.edit().emplace(in.u64());
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        const PeerId peer(in.u64());
        state.admitted_.edit()[peer] = in.varint();
    }
    for (auto left = version == 1 ? 0 : in.varint(); left > 0 && in.ok(); --left) {
        const PeerId peer(in.u64());
        state.starts_.edit()[peer] = replication::ProcessStart(in.u64());
    }
    state.next_uid_ = in.varint();
    if (version > 2) state.first_epoch_ = Epoch(in.varint());
    if (version > kBeforeLevels) state.level_ = static_cast<std::uint32_t>(in.varint());
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        auto name = std::string(in.str());
        QD_ASSIGN(auto record, read_collection(in));
        state.collections_.edit().emplace(
            std::move(name), std::make_shared<const CollectionRecord>(std::move(record)));
    }
    state.aliases_.edit() = read_texts(in);
    state.cluster_keys_.edit() = read_texts(in);
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        state.answers_.add(read_answer(in));
    }
    if (!in.ok() || !in.at_end()) return damaged;
    return state;
}

std::uint64_t State::hash() const { return checksum64(encode()); }

}  // namespace qdrantd::meta
