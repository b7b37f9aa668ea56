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

Error malformed_row() {
    return {ErrorCode::kChecksum, "a row of the metadata store is truncated or has trailing bytes"};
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
    if (!in.ok() || !in.at_end()) return malformed_row();
    return index;
}

Status check_fully_read(WireCodec& codec) {
    codec.require_end();
    return codec.ok() ? Status() : malformed_row();
}

void row_fields(WireCodec& codec, StoredIdentity& value) {
    codec.u64(value.store_number, value.identity.peer, value.identity.cluster_id);
    codec.str(value.identity.uri);
}

void row_fields(WireCodec& codec, raft::Entry& value) {
    codec.varint(value.term);
    codec.u8(value.kind);
    codec.rest(value.data);
}

void row_fields(WireCodec& codec, raft::HardState& value) {
    codec.u64(value.term, value.vote, value.commit);
    codec.u8(value.joining);
}

void row_fields(WireCodec& codec, IndexedMembership& value) {
    codec.u64(value.index);
    for (auto* peers : {&value.conf.voters, &value.conf.learners})
        codec.list(*peers, [&](PeerId& peer) { codec.u64(peer); });
}

void row_fields(WireCodec& codec, LogBase& value) { codec.u64(value.index, value.term); }

void row_fields(WireCodec& codec, AddressBook& value) {
    codec.map(value, [&](PeerId& peer, std::string& uri) {
        codec.u64(peer);
        codec.str(uri);
    });
}

void row_fields(WireCodec& codec, std::uint64_t& value) { codec.u64(value); }

}  // namespace qdrantd::consensus
