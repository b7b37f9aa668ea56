// SPDX-License-Identifier: Apache-2.0
// What the cluster's metadata records about backups, verifications and restores
// (docs/formats/backup.md). Thread safety: values and pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/cluster/services/backup_service.hpp>

namespace qdrantd::cluster {

inline constexpr std::string_view kJobKeyPrefix = "qdrantd:backup-job/";

struct JobRecord {
    std::uint64_t run = 0;  // drawn at random
    std::uint64_t cluster = 0;
    PeerId coordinator;
    /// Jobs are ordered without a clock: by the metadata index at their start, and then by a
    /// counter, because the index stands still without a quorum.
    std::uint64_t index = 0, counter = 0;
    std::string name;  // the name of the backup
    std::int64_t started_sec = 0;
    std::uint64_t scope = 0;    // for a backup; see scope_of()
    std::uint64_t corrupt = 0;  // the parts that a verification found corrupt
    BackupJobStatus work;

    [[nodiscard]] bool is(BackupJobStatus::Kind kind, BackupJobStatus::State state) const {
        return work.kind == kind && work.state == state;
    }
};
std::string key_of_job(std::uint64_t run);
std::string encode(const JobRecord& job);
std::optional<JobRecord> decode_job(std::string_view json);

/// The failed backups that no later backup of the same or of all collections has made up for.
/// `jobs` and the result are ordered oldest first.
std::vector<JobRecord> outstanding_failures(const std::vector<JobRecord>& jobs);
/// When the newest successful backup of all collections began, or 0. Later times than `now_sec` are
/// ignored.
std::int64_t last_success_sec(const std::vector<JobRecord>& jobs, std::int64_t now_sec);

/// The value of meta::restore_key(): what is needed to roll a restore back.
struct RestoreRecord {
    std::uint64_t run = 0;
    PeerId coordinator;
    /// False while some peer is too old for staged collections. The collections are then created
    /// under their final names, and `created` maps those to their incarnations.
    bool staged = true;
    std::map<std::string, std::uint64_t> created = {};
    bool operator==(const RestoreRecord&) const = default;
};
std::string encode(const RestoreRecord& restore);
std::optional<RestoreRecord> decode_restore_record(std::string_view json);

}  // namespace qdrantd::cluster
