// SPDX-License-Identifier: Apache-2.0
// The manifest of a backup, and the other records and keys in the target (docs/formats/backup.md).
// A backup exists once its manifest does.
// Errors: kChecksum for corrupt bytes; kFormat for an unsupported version.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/services/backup_service.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>

namespace qdrantd::cluster {

inline const std::string kManifestPrefix = "backups/";
inline const std::string kVerificationPrefix = "verified/";
inline const std::string kRunPrefix = "running/";

struct BackupManifest {
    struct Shard {
        ShardId id;
        std::uint64_t bytes = 0;
        std::string digest;  // the digest of its StoredShard, which lists its files
        bool operator==(const Shard&) const = default;
    };
    struct Collection {
        std::string name;
        ArchiveHeader head;
        std::vector<Shard> shards;
    };
    std::string name;
    std::int64_t time_sec = 0;  // the start time, in Unix seconds
    std::uint64_t cluster = 0;  // the id of the cluster that made it; 0 in older manifests
    /// Higher than that of every earlier backup in the target, whatever the clocks said. It is 0 in
    /// older manifests.
    std::uint64_t sequence = 0;
    bool partial = false;
    bool without_quorum = false;
    std::uint64_t pause_ms = 0;
    std::uint64_t new_bytes = 0;
    std::vector<Collection> collections;
    std::map<std::string, std::string> aliases;

    [[nodiscard]] std::uint64_t bytes() const;
};
std::string encode(const BackupManifest& manifest);
Result<BackupManifest> decode_manifest(std::string_view bytes);
/// With `contents`, the description includes the collections and aliases.
BackupDescription describe(const BackupManifest& manifest, bool contents);

std::string encode(const BackupDescription::Verified& verification);
std::optional<BackupDescription::Verified> decode_verification(std::string_view bytes);

/// A claim by a job that is using the target. It is stored there and renewed while the job runs.
struct BackupRun {
    std::uint64_t number = 0;   // chosen at random
    PeerId peer;                // the coordinator
    std::uint64_t cluster = 0;  // the coordinator's cluster; 0 if an older version wrote the claim
    bool read_only = false;     // a restore, which only keeps its backup from being removed
    std::string name;           // the name of the backup; empty while backups are being deleted
    std::int64_t started_sec = 0, renewed_sec = 0;
    std::uint64_t done = 0, total = 0;  // bytes
};
std::string encode(const BackupRun& run);
std::optional<BackupRun> decode_run(std::string_view bytes);
std::string key_of_run(std::uint64_t number);

/// `2026-01-02-03-04-05-678`, UTC.
std::string backup_name_at(std::int64_t milliseconds);
/// Whether backup_name_at() can give that name. Other keys below kManifestPrefix are not ours.
bool is_backup_name(std::string_view name);
/// The wall clock, in seconds since 1970. It may jump in either direction.
std::int64_t wall_clock_sec();

}  // namespace qdrantd::cluster
