// SPDX-License-Identifier: Apache-2.0
// Rows of a shard's meta family: format, place, applied mark, hard state of a replica, manifest of
// the current segment (sealed), epoch history, summary of the log, ids of its operations. Format:
// docs/formats/shard-store.md. Thread safety: free functions. Errors: kFormat names both versions
// for an unknown one; kChecksum for damage.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/ready.hpp>

#include "shard/log/operation_log.hpp"

namespace qdrantd::shard {

inline constexpr std::uint32_t kShardFormatVersion = 2;
/// Of a shard that is or was replicated: what is logged behind the applied mark may not be
/// confirmed, which version 2 did not know.
inline constexpr std::uint32_t kReplicatedFormatVersion = 3;
/// Of one whose operations have times, or that took writes alone.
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
inline constexpr std::string_view kIdKeyPrefix = "id/";     // then the sequence number, big endian

/// What this copy must not forget.
struct ReplicaRow {
    replication::HardState hard;
    /// Of the kernel under which acknowledged writes may be lost with the machine; empty: none can
    /// be, since each is synced or the shard was closed.
    std::string boot_id;
    bool operator==(const ReplicaRow&) const = default;
};

std::string encode_replica_row(const ReplicaRow& row);
Result<ReplicaRow> decode_replica_row(std::string_view bytes);
std::string encode_format(const ShardFormat& format);
Result<ShardFormat> decode_format(std::string_view bytes);
/// `identity` is the shard's: every operation writes this row, so that a WAL of another shard,
/// whose records the log may have in front of a checkpoint, is found out.
std::string encode_applied(LogPosition applied, std::uint64_t identity);
Result<LogPosition> decode_applied(std::string_view bytes, std::uint64_t identity);
/// Version byte and checksum in front of a row's bytes.
std::string seal_row(std::string_view body);
/// `what` names the row in errors. The view is into `row`.
Result<std::string_view> unseal_row(std::string_view row, std::string_view what);
std::string encode_epochs(const std::vector<EpochStart>& epochs);
Result<std::vector<EpochStart>> decode_epochs(std::string_view bytes);
std::string encode_summary(const LogSummary& summary);
Result<LogSummary> decode_summary(std::string_view bytes);
std::string id_key(OpSeq seq);
std::string encode_id(OperationId id);
Result<OperationId> decode_id(std::string_view bytes);

}  // namespace qdrantd::shard
