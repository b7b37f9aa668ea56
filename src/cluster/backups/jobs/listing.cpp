// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/listing.hpp"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace qdrantd::cluster {

BackupDescription describe(const JobRecord& job) {
    BackupDescription backup;
    backup.name = job.name;
    backup.time_sec = job.started_sec;
    backup.partial = job.scope != 0;
    backup.complete = job.work.kind != BackupJobStatus::Kind::kCreate;
    backup.work = job.work;
    return backup;
}

void add_newest_job(BackupDescription& backup, const std::vector<JobRecord>& jobs) {
    using Kind = BackupJobStatus::Kind;
    using State = BackupJobStatus::State;
    for (const auto& job : jobs) {
        if (job.name != backup.name) continue;
        backup.work = job.work;
        // Until retention has run, the target would reject the next request.
        backup.complete = !job.is(Kind::kCreate, State::kRunning);
        // The manifest exists, so the coordinator stopped only after the backup was complete.
        if (job.is(Kind::kCreate, State::kFailed))
            backup.work =
                BackupJobStatus{Kind::kCreate, State::kDone, backup.bytes, backup.bytes, {}};
        // A read-only target keeps an older verification result, or none.
        if (job.is(Kind::kVerify, State::kDone) &&
            (!backup.verified || backup.verified->time_sec < job.started_sec))
            backup.verified = {job.started_sec, job.corrupt};
    }
}

bool is_incomplete_backup(const JobRecord& job) {
    return job.work.kind == BackupJobStatus::Kind::kCreate &&
           job.work.state != BackupJobStatus::State::kDone;
}

std::vector<BackupDescription> merge_listing(const Catalog& catalog,
                                             const std::vector<JobRecord>& jobs) {
    std::vector<CatalogEntry> entries;
    std::map<std::string, std::uint64_t> sequences;
    for (const auto& [name, error] : catalog.unreadable) {
        auto& backup = entries.emplace_back().backup;
        backup.name = name;
        backup.work = BackupJobStatus{BackupJobStatus::Kind::kVerify,
                                      BackupJobStatus::State::kFailed, 0, 0, error.message};
        sequences.emplace(name, 0);
    }
    for (const auto& entry : catalog.entries) {
        add_newest_job(entries.emplace_back(entry).backup, jobs);
        sequences.emplace(entry.backup.name, entry.sequence);
    }
    // A failed backup is listed just after the backup that was made before it.
    std::uint64_t previous = 0;
    for (const auto& job : jobs) {
        if (job.work.kind != BackupJobStatus::Kind::kCreate) continue;
        if (const auto stored = sequences.find(job.name); stored != sequences.end()) {
            previous = std::max(previous, stored->second);
        } else if (is_incomplete_backup(job)) {
            const bool running = job.work.state == BackupJobStatus::State::kRunning;
            entries.push_back({describe(job), running ? UINT64_MAX : previous, job.scope});
        }
    }
    std::stable_sort(entries.begin(), entries.end(),
                     [](const auto& a, const auto& b) { return a.sequence < b.sequence; });
    std::vector<BackupDescription> backups;
    for (auto& entry : entries)
        backups.push_back(std::move(entry.backup));
    std::reverse(backups.begin(), backups.end());
    return backups;
}

std::optional<Finding> find_failing_backups(const std::vector<JobRecord>& jobs, bool scheduled) {
    const auto failures = outstanding_failures(jobs);
    if (failures.empty()) return std::nullopt;
    const auto& last = failures.back();
    Finding finding;
    finding.kind = FindingKind::kBackupFailed;
    finding.severity = Severity::kDegraded;
    finding.message = fmt::format("Backup {} failed ({} in a row): {}.", last.name, failures.size(),
                                  last.work.error);
    if (scheduled) finding.next = "A scheduled backup that fails is tried again within a minute.";
    finding.action = fmt::format(
        "Remove the cause and run `qdrantd backup`, or dismiss the failure with `DELETE "
        "/backups/{}`.",
        last.name);
    return finding;
}

}  // namespace qdrantd::cluster
