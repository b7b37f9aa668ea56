// SPDX-License-Identifier: Apache-2.0
// The snapshot encoding of meta::State (docs/formats/meta-snapshot.md).
#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/state.hpp>

#include "meta/record_codec.hpp"

namespace qdrantd::meta {

namespace {

// Version 1 has no process starts, and its records use the oldest, self-identifying format. Version
// 2 has no first epoch. Version 3 has no feature version, which is implicitly 0.
constexpr std::uint8_t kStateVersion = 4;
constexpr std::uint8_t kBeforeFeatureVersions = 3;
constexpr std::uint8_t kOldestStateVersion = 1;
constexpr std::size_t kChecksumBytes = 8;

}  // namespace

std::string State::encode() const {
    std::string bytes;
    ByteWriter out(bytes);
    // At feature version 0, some members may be unable to read the newer format.
    out.u8(feature_version_ == 0 ? kBeforeFeatureVersions : kStateVersion);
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
    if (feature_version_ != 0) out.varint(feature_version_);
    out.varint(collections_->size());
    for (const auto& [name, record] : *collections_) {
        out.str(name);
        write_collection(out, *record);
    }
    write_string_map(out, *aliases_);
    write_string_map(out, *cluster_keys_);
    out.varint(proposal_results_.next() - proposal_results_.first());
    for (auto number = proposal_results_.first(); number < proposal_results_.next(); ++number)
        write_proposal_result(out, proposal_results_.at(number));
    out.u64(checksum64(bytes));
    return bytes;
}

Result<State> State::decode(std::string_view bytes) {
    const Error corrupt{ErrorCode::kChecksum, "a metadata snapshot is corrupt"};
    if (bytes.size() < kChecksumBytes + 1) return corrupt;
    const auto body = bytes.substr(0, bytes.size() - kChecksumBytes);
    ByteReader tail(bytes.substr(body.size()));
    if (tail.u64() != checksum64(body)) return corrupt;

    ByteReader in(body);
    const auto version = in.u8();
    if (version < kOldestStateVersion || version > kStateVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("metadata snapshot of version {}, this build reads {} to {}",
                                 version, kOldestStateVersion, kStateVersion)};
    }
    State state;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        const PeerId peer(in.u64());
        state.peers_.edit()[peer] = in.str();
    }
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining)
        state.removed_peers_.edit().emplace(in.u64());
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        const PeerId peer(in.u64());
        state.admitted_.edit()[peer] = in.varint();
    }
    for (auto remaining = version == 1 ? 0 : in.varint(); remaining > 0 && in.ok(); --remaining) {
        const PeerId peer(in.u64());
        state.starts_.edit()[peer] = replication::ProcessStart(in.u64());
    }
    state.next_uid_ = in.varint();
    if (version > 2) state.first_epoch_ = Epoch(in.varint());
    if (version > kBeforeFeatureVersions)
        state.feature_version_ = static_cast<std::uint32_t>(in.varint());
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        auto name = std::string(in.str());
        QD_ASSIGN(auto record, read_collection(in));
        state.collections_.edit().emplace(
            std::move(name), std::make_shared<const CollectionRecord>(std::move(record)));
    }
    state.aliases_.edit() = read_string_map(in);
    state.cluster_keys_.edit() = read_string_map(in);
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        state.proposal_results_.add(read_proposal_result(in));
    }
    if (!in.ok() || !in.at_end()) return corrupt;
    return state;
}

std::uint64_t State::hash() const { return checksum64(encode()); }

}  // namespace qdrantd::meta
