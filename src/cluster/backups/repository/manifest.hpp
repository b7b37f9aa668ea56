// SPDX-License-Identifier: Apache-2.0
// What a backup says of itself, and the keys of the target (docs/formats/backup.md). A backup is
// there once its manifest is. Thread safety: values; pure functions. Errors: kChecksum for bytes
// that are damaged, kFormat for another version.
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
        std::string digest;  // of its list of files, a StoredShard
        bool operator==(const Shard&) const = default;
    };
    struct Collection {
        std::string name;
        ArchiveHeader head;
        std::vector<Shard> shards;
    };
    std::string name;
    std::int64_t time_sec = 0;  // when it was begun, since 1970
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
/// `contents`: with its collections.
BackupDescription describe(const BackupManifest& manifest, bool contents);

std::string encode(const BackupDescription::Verified& verdict);
std::optional<BackupDescription::Verified> decode_verification(std::string_view bytes);

/// Who works on the target just now, kept there and renewed while that lasts.
struct BackupRun {
    std::uint64_t number = 0;   // drawn
    PeerId peer;                // where it is led
    std::uint64_t cluster = 0;  // of that peer; 0 if an older version wrote the claim
    bool read_only = false;    // a restore, which only keeps its backup from being removed
    std::string name;           // of the backup; empty: backups are removed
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
