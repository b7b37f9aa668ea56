// SPDX-License-Identifier: Apache-2.0
// The row encoding of the metadata store (docs/formats/meta-store.md). Every value has a version
// and a checksum that also covers its column family and key, so no row can pass for another. Call
// seal() on an encoded value, and unseal() before decoding.
// Errors: kChecksum for corrupt bytes and kFormat for an unknown version. Both name the row.
#pragma once

#include <map>
#include <string>
#include <string_view>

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

std::string encode(const StoredIdentity& value);
std::string encode(const raft::Entry& value);  // The index is the key and is not encoded.
std::string encode(const raft::HardState& value);
std::string encode(const IndexedMembership& value);
std::string encode(const LogBase& value);
std::string encode(const AddressBook& value);
std::string encode(std::uint64_t value);

Status decode(std::string_view bytes, StoredIdentity& out);
Status decode(std::string_view bytes, raft::Entry& out);
Status decode(std::string_view bytes, raft::HardState& out);
Status decode(std::string_view bytes, IndexedMembership& out);
Status decode(std::string_view bytes, LogBase& out);
Status decode(std::string_view bytes, AddressBook& out);
Status decode(std::string_view bytes, std::uint64_t& out);

}  // namespace qdrantd::consensus
