// SPDX-License-Identifier: Apache-2.0
// The history of backups, verifications and restores, kept in the cluster's metadata so that every
// peer reports the same and a restart loses nothing. A record waits in memory until consensus
// accepts it, because backups must also work without a quorum.
// Thread safety: all methods; flush(), erase() and prune() block. Ownership: borrows the log.
// Limits: the newest kRecordsMax records are kept.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/jobs/job_record.hpp"

namespace qdrantd::cluster {

class JobJournal {
  public:
    static constexpr std::size_t kRecordsMax = 100;

    JobJournal(consensus::MetaLog& log, std::function<std::uint64_t()> cluster_id)
        : log_(log), cluster_id_(std::move(cluster_id)) {}

    /// Gives a new job its place after all known jobs.
    void assign_order(JobRecord& job) const;
    /// Adds or replaces the record of a job. It shows in records() at once.
    void record(const JobRecord& job);
    /// The oldest first.
    [[nodiscard]] std::vector<JobRecord> records() const;
    [[nodiscard]] bool is_pending(std::uint64_t run) const;

    /// Proposes the records that wait. Those that consensus does not accept keep waiting.
    Status flush();
    Status erase(std::uint64_t run);
    /// Removes the oldest records beyond the limit, and those made under another cluster id.
    Status prune();

  private:
    using Records = std::map<std::uint64_t, JobRecord>;  // by run
    [[nodiscard]] std::shared_ptr<const Records> committed() const;

    consensus::MetaLog& log_;
    const std::function<std::uint64_t()> cluster_id_;
    std::mutex proposing_;      // keeps the proposals for one job in order
    mutable std::mutex mutex_;  // guards what follows
    Records pending_;
    mutable std::shared_ptr<const consensus::MetaSnapshot> decoded_from_;
    mutable std::shared_ptr<const Records> decoded_;
};

}  // namespace qdrantd::cluster
