// SPDX-License-Identifier: Apache-2.0
// The row encoding of the metadata store (docs/formats/meta-store.md). Every value has a version
// and a checksum that also covers its column family and key, so no row can pass for another. Call
// seal() on an encoded value, and unseal() before decoding.
// Errors: kChecksum for corrupt bytes and kFormat for an unknown version. Both name the row.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/raft/message.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::consensus {

// The store's column families, in order. These values are stored on disk. Do not renumber them.
inline constexpr storage::ColumnFamily kIdentityFamily = 0;
inline constexpr storage::ColumnFamily kLogFamily = 1;
inline constexpr storage::ColumnFamily kRaftFamily = 2;
inline constexpr storage::ColumnFamily kTablesFamily = 3;
inline constexpr std::size_t kFamilies = 4;

std::string seal(storage::ColumnFamily family, std::string_view key, std::string_view payload);
/// Returns a view into `bytes`.
Result<std::string_view> unseal(storage::ColumnFamily family, std::string_view key,
                                std::string_view bytes);

std::string log_key(raft::Index index);
Result<raft::Index> index_of_log_key(std::string_view key);

/// The contents of the identity row.
struct StoredIdentity {
    Identity identity;
    std::uint64_t store_number = 0;  // Random; ties the store to its watermark file.
    bool operator==(const StoredIdentity&) const = default;
};

/// A membership and the index of its entry.
struct IndexedMembership {
    raft::Index index = 0;
    raft::ConfState conf;
    bool operator==(const IndexedMembership&) const = default;
};

/// The position after which the log begins.
struct LogBase {
    raft::Index index = 0;
    raft::Term term = 0;
    bool operator==(const LogBase&) const = default;
};

using AddressBook = std::map<PeerId, std::string>;

void row_fields(WireCodec& codec, StoredIdentity& value);
void row_fields(WireCodec& codec, raft::Entry& value);  // The index is the key and is not encoded.
void row_fields(WireCodec& codec, raft::HardState& value);
void row_fields(WireCodec& codec, IndexedMembership& value);
void row_fields(WireCodec& codec, LogBase& value);
void row_fields(WireCodec& codec, AddressBook& value);
void row_fields(WireCodec& codec, std::uint64_t& value);
/// Fails unless the codec has read a whole row.
Status check_fully_read(WireCodec& codec);

template <typename T>
std::string encode_row(T value) {
    std::string bytes;
    WireCodec codec(bytes);
    row_fields(codec, value);
    return bytes;
}

/// REQUIRES: the lists and maps of `out` are empty.
Status decode_row(std::string_view bytes, auto& out) {
    WireCodec codec(bytes);
    row_fields(codec, out);
    return check_fully_read(codec);
}

}  // namespace qdrantd::consensus
