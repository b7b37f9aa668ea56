// SPDX-License-Identifier: Apache-2.0
// The rows of a shard's metadata column family: format, location, applied position, replica hard
// state, segment manifest, epoch history, log summary and operation ids.
// Errors: kFormat, naming both versions, for an unknown version, and kChecksum for corruption.
// Format: docs/formats/shard-store.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/replication/ready.hpp>

#include "shard/log/operation_log.hpp"

namespace qdrantd::shard {

inline constexpr std::uint32_t kShardFormatVersion = 2;
/// For a shard that is or was replicated. Entries after the applied position may be uncommitted,
/// which version 2 does not expect.
inline constexpr std::uint32_t kReplicatedFormatVersion = 3;
/// For a shard whose operations have write times, or that accepted writes without quorum.
inline constexpr std::uint32_t kTimedFormatVersion = 4;

struct ShardFormat {
    std::uint32_t version = kShardFormatVersion;
    std::uint64_t identity = 0;  // random; seeds the checksums of log records
};

inline constexpr std::string_view kFormatKey = "format";
inline constexpr std::string_view kPlaceKey = "place";  // ShardRegistry::place_of()
inline constexpr std::string_view kAppliedKey = "applied";
inline constexpr std::string_view kManifestKey = "manifest";
inline constexpr std::string_view kEpochsKey = "epochs";
inline constexpr std::string_view kReplicaKey = "replica";
inline constexpr std::string_view kSummaryKey = "summary";  // of the log
inline constexpr std::string_view kPurgeKey = "purge";      // purger.hpp
inline constexpr std::string_view kIdKeyPrefix = "id/";     // + the sequence number, big-endian

/// The persistent state of a replica.
struct ReplicaRow {
    replication::HardState hard;
    /// The kernel boot during which acknowledged writes may be unsynced. Empty if every write is
    /// synced or the shard was closed cleanly.
    std::string boot_id;
    bool operator==(const ReplicaRow&) const = default;
};

/// Returns kChecksum if the row is missing.
Result<std::string> required_row(const storage::KvStore& store, std::string_view key);
std::string encode_replica_row(const ReplicaRow& row);
Result<ReplicaRow> decode_replica_row(std::string_view bytes);
std::string encode_format(const ShardFormat& format);
Result<ShardFormat> decode_format(std::string_view bytes);
/// `identity` is the shard's. Every operation writes this row, so its checksum exposes a WAL of
/// another shard even if that WAL's log records precede the checkpoint.
std::string encode_applied(LogPosition applied, std::uint64_t identity);
Result<LogPosition> decode_applied(std::string_view bytes, std::uint64_t identity);
/// Prefixes a row's content with a version byte and a checksum.
std::string seal_row(std::string_view body);
/// Returns a view into `row`. `name` identifies the row in errors.
Result<std::string_view> unseal_row(std::string_view row, std::string_view name);
Error corrupt_row(std::string_view name);

/// These two encode and decode a sealed row from one description of its fields.
template <typename T>
// NOLINTNEXTLINE(performance-unnecessary-value-param): `fields` needs a mutable value.
std::string encode_row(T value, void (*fields)(WireCodec&, T&)) {
    std::string body;
    WireCodec codec(body);
    fields(codec, value);
    return seal_row(body);
}
template <typename T>
Result<T> decode_row(std::string_view row, std::string_view name, void (*fields)(WireCodec&, T&)) {
    QD_ASSIGN(const std::string_view body, unseal_row(row, name));
    WireCodec codec(body);
    T value{};
    fields(codec, value);
    codec.require_end();
    if (!codec.ok()) return corrupt_row(name);
    return value;
}

std::string encode_epochs(const std::vector<EpochStart>& epochs);
Result<std::vector<EpochStart>> decode_epochs(std::string_view bytes);
std::string encode_summary(const LogSummary& summary);
Result<LogSummary> decode_summary(std::string_view bytes);
std::string id_key(OpSeq seq);
std::string encode_id(OperationId id);
Result<OperationId> decode_id(std::string_view bytes);

}  // namespace qdrantd::shard
