// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/job_journal.hpp"

#include <algorithm>
#include <tuple>

#include <qdrantd/cluster/snapshots/metadata_steps.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kRecordTime = std::chrono::seconds(3);

bool began_before(const JobRecord& a, const JobRecord& b) {
    return std::tie(a.index, a.counter, a.run) < std::tie(b.index, b.counter, b.run);
}

/// A restore may have committed although its coordinator saw only a timeout.
bool is_done_in(const std::map<std::uint64_t, JobRecord>& records, std::uint64_t run) {
    const auto found = records.find(run);
    return found != records.end() && found->second.work.state == BackupJobStatus::State::kDone;
}

}  // namespace

std::shared_ptr<const JobJournal::Records> JobJournal::committed() const {
    const auto now = log_.published();
    const auto& keys = now->state.cluster_keys();
    const std::lock_guard lock(mutex_);
    if (decoded_from_ && &decoded_from_->state.cluster_keys() == &keys) return decoded_;
    auto decoded = std::make_shared<Records>();
    for (auto at = keys.lower_bound(std::string(kJobKeyPrefix));
         at != keys.end() && at->first.starts_with(kJobKeyPrefix); ++at) {
        if (const auto job = decode_job(at->second)) decoded->emplace(job->run, *job);
    }
    decoded_from_ = now;
    decoded_ = std::move(decoded);
    return decoded_;
}

void JobJournal::assign_order(JobRecord& job) const {
    job.cluster = cluster_id_();
    job.index = log_.published()->index;
    for (const auto& earlier : records())
        job.counter = std::max(job.counter, earlier.counter + 1);
}

void JobJournal::record(const JobRecord& job) {
    const std::lock_guard lock(mutex_);
    pending_.insert_or_assign(job.run, job);
    if (pending_.size() <= kRecordsMax) return;
    pending_.erase(std::min_element(pending_.begin(), pending_.end(), [](auto& a, auto& b) {
        return began_before(a.second, b.second);
    }));
}

std::vector<JobRecord> JobJournal::records() const {
    // A record leaves pending_ only after it is committed, so this order misses none.
    std::unique_lock lock(mutex_);
    auto merged = pending_;
    lock.unlock();
    const auto agreed = committed();
    for (const auto& [run, job] : *agreed) {
        if (is_done_in(*agreed, run) || !merged.contains(run)) merged.insert_or_assign(run, job);
    }
    const auto cluster = cluster_id_();
    std::vector<JobRecord> jobs;
    for (auto& [run, job] : merged) {
        if (job.cluster == cluster) jobs.push_back(std::move(job));
    }
    std::sort(jobs.begin(), jobs.end(), began_before);
    return jobs;
}

bool JobJournal::is_pending(std::uint64_t run) const {
    const std::lock_guard lock(mutex_);
    return pending_.contains(run);
}

Status JobJournal::flush() {
    const std::lock_guard in_order(proposing_);
    std::unique_lock lock(mutex_);
    const auto waiting = pending_;
    lock.unlock();
    for (const auto& [run, job] : waiting) {
        // The outcome of a restore is open until it has been committed or rolled back.
        if (job.work.state == BackupJobStatus::State::kFailed &&
            log_.published()->state.cluster_keys().contains(meta::restore_key(run)))
            continue;
        const auto json = encode(job);
        if (!is_done_in(*committed(), run))
            QD_TRY(propose_and_wait(log_, meta::SetClusterKey{key_of_job(run), json}, kRecordTime));
        lock.lock();
        const auto current = pending_.find(run);
        if (current != pending_.end() && encode(current->second) == json) pending_.erase(current);
        lock.unlock();
    }
    return {};
}

Status JobJournal::erase(std::uint64_t run) {
    const std::lock_guard in_order(proposing_);
    if (committed()->contains(run)) {
        QD_TRY(propose_and_wait(log_, meta::SetClusterKey{key_of_job(run), std::nullopt},
                                kRecordTime));
    }
    const std::lock_guard lock(mutex_);
    pending_.erase(run);
    return {};
}

Status JobJournal::prune() {
    const auto cluster = cluster_id_();
    const auto agreed = committed();
    for (const auto& [run, job] : *agreed) {
        if (job.cluster != cluster) QD_TRY(erase(run));
    }
    const auto jobs = records();
    for (std::size_t i = 0; i + kRecordsMax < jobs.size(); ++i)
        QD_TRY(erase(jobs[i].run));
    return {};
}

}  // namespace qdrantd::cluster
