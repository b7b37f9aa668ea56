// SPDX-License-Identifier: Apache-2.0
#include "consensus/record.hpp"

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>

namespace qdrantd::consensus {

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kChecksumBytes = 8;

std::uint64_t row_checksum(storage::ColumnFamily family, std::string_view key,
                           std::string_view body) {
    return checksum64(body, checksum64(key, family));
}

/// Formats a row's key for error messages, escaping unprintable bytes.
std::string row_name(storage::ColumnFamily family, std::string_view key) {
    std::string name = fmt::format("{}:", family);
    for (const char byte : key) {
        if (byte >= ' ' && byte <= '~') {
            name += byte;
        } else {
            name += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
        }
    }
    return name;
}

Status check_fully_read(const ByteReader& in) {
    if (in.ok() && in.at_end()) return {};
    return Error{ErrorCode::kChecksum,
                 "a row of the metadata store is truncated or has trailing bytes"};
}

void write_peers(ByteWriter& out, const std::vector<PeerId>& peers) {
    out.varint(peers.size());
    for (const auto peer : peers)
        out.u64(peer.value);
}

std::vector<PeerId> read_peers(ByteReader& in) {
    std::vector<PeerId> peers;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining)
        peers.emplace_back(in.u64());
    return peers;
}

}  // namespace

std::string seal(storage::ColumnFamily family, std::string_view key, std::string_view payload) {
    std::string bytes;
    bytes.reserve(1 + payload.size() + kChecksumBytes);
    ByteWriter out(bytes);
    out.u8(kVersion);
    out.raw(payload.data(), payload.size());
    out.u64(row_checksum(family, key, bytes));
    return bytes;
}

Result<std::string_view> unseal(storage::ColumnFamily family, std::string_view key,
                                std::string_view bytes) {
    if (bytes.size() >= 1 + kChecksumBytes) {
        const auto body = bytes.substr(0, bytes.size() - kChecksumBytes);
        ByteReader tail(bytes.substr(body.size()));
        if (tail.u64() == row_checksum(family, key, body)) {
            const auto version = static_cast<std::uint8_t>(body.front());
            if (version == kVersion) return body.substr(1);
            return Error{ErrorCode::kFormat,
                         fmt::format("row {} of the metadata store has version {}, this build "
                                     "reads {}",
                                     row_name(family, key), version, kVersion)};
        }
    }
    return Error{ErrorCode::kChecksum,
                 fmt::format("row {} of the metadata store is corrupt", row_name(family, key))};
}

std::string log_key(raft::Index index) {
    std::string key;
    ByteWriter(key).u64_be(index);
    return key;
}

Result<raft::Index> index_of_log_key(std::string_view key) {
    ByteReader in(key);
    const auto index = in.u64_be();
    QD_TRY(check_fully_read(in));
    return index;
}

std::string encode(const StoredIdentity& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u64(value.store_number);
    out.u64(value.identity.peer.value);
    out.u64(value.identity.cluster_id);
    out.str(value.identity.uri);
    return bytes;
}

Status decode(std::string_view bytes, StoredIdentity& out) {
    ByteReader in(bytes);
    out.store_number = in.u64();
    out.identity.peer = PeerId(in.u64());
    out.identity.cluster_id = in.u64();
    out.identity.uri = in.str();
    return check_fully_read(in);
}

std::string encode(const raft::Entry& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.varint(value.term);
    out.u8(static_cast<std::uint8_t>(value.kind));
    out.raw(value.data.data(), value.data.size());
    return bytes;
}

Status decode(std::string_view bytes, raft::Entry& out) {
    ByteReader in(bytes);
    out.term = in.varint();
    out.kind = static_cast<raft::EntryKind>(in.u8());
    out.data = in.take(in.left());
    return check_fully_read(in);
}

std::string encode(const raft::HardState& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u64(value.term);
    out.u64(value.vote.value);
    out.u64(value.commit);
    out.u8(value.joining ? 1 : 0);
    return bytes;
}

Status decode(std::string_view bytes, raft::HardState& out) {
    ByteReader in(bytes);
    out.term = in.u64();
    out.vote = PeerId(in.u64());
    out.commit = in.u64();
    out.joining = in.u8() != 0;
    return check_fully_read(in);
}

std::string encode(const IndexedMembership& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u64(value.index);
    write_peers(out, value.conf.voters);
    write_peers(out, value.conf.learners);
    return bytes;
}

Status decode(std::string_view bytes, IndexedMembership& out) {
    ByteReader in(bytes);
    out.index = in.u64();
    out.conf.voters = read_peers(in);
    out.conf.learners = read_peers(in);
    return check_fully_read(in);
}

std::string encode(const LogBase& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u64(value.index);
    out.u64(value.term);
    return bytes;
}

Status decode(std::string_view bytes, LogBase& out) {
    ByteReader in(bytes);
    out.index = in.u64();
    out.term = in.u64();
    return check_fully_read(in);
}

std::string encode(const AddressBook& value) {
    std::string bytes;
    ByteWriter out(bytes);
    out.varint(value.size());
    for (const auto& [peer, uri] : value) {
        out.u64(peer.value);
        out.str(uri);
    }
    return bytes;
}

Status decode(std::string_view bytes, AddressBook& out) {
    ByteReader in(bytes);
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        const PeerId peer(in.u64());
        out[peer] = in.str();
    }
    return check_fully_read(in);
}

std::string encode(std::uint64_t value) {
    std::string bytes;
    ByteWriter(bytes).u64(value);
    return bytes;
}

Status decode(std::string_view bytes, std::uint64_t& out) {
    ByteReader in(bytes);
    out = in.u64();
    return check_fully_read(in);
}

}  // namespace qdrantd::consensus
