// SPDX-License-Identifier: Apache-2.0
// Bytes of the rows of the metadata store (docs/formats/meta-store.md): every value has a version
// and a checksum that covers its family and key, so that no row passes for another.
// How to use: seal() what the encoders give, unseal() before decoding. Thread safety: functions.
// Errors: kChecksum for damaged bytes, kFormat for another version; both name the row.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/raft/message.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::consensus {

// Families of the store, in its order. On disk: do not renumber.
inline constexpr storage::ColumnFamily kIdentityFamily = 0;
inline constexpr storage::ColumnFamily kLogFamily = 1;
inline constexpr storage::ColumnFamily kRaftFamily = 2;
inline constexpr storage::ColumnFamily kTablesFamily = 3;
inline constexpr std::size_t kFamilies = 4;

std::string seal(storage::ColumnFamily family, std::string_view key, std::string_view payload);
/// A view into `bytes`.
Result<std::string_view> unseal(storage::ColumnFamily family, std::string_view key, std::string_view bytes);

std::string log_key(raft::Index index);
Result<raft::Index> index_of_log_key(std::string_view key);

/// What the identity row holds.
struct StoredIdentity {
    Identity identity;
    std::uint64_t store_number = 0;  // drawn for this store; its mark names it
    bool operator==(const StoredIdentity&) const = default;
};

/// A membership and the index of the entry that brought it.
struct IndexedMembership {
    raft::Index index = 0;
    raft::ConfState conf;
    bool operator==(const IndexedMembership&) const = default;
};

/// The place behind which the log begins.
struct LogBase {
    raft::Index index = 0;
    raft::Term term = 0;
    bool operator==(const LogBase&) const = default;
};

using AddressBook = std::map<PeerId, std::string>;

std::string encode(const StoredIdentity& value);
std::string encode(const raft::Entry& value);  // without its index, which is the key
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
