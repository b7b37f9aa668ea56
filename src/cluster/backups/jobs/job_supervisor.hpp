// SPDX-License-Identifier: Apache-2.0
// Knows which jobs still have a live coordinator, and ends those that do not: it rolls back their
// restores and records them as failed. Every peer does so for its own jobs after a restart, and the
// consensus leader does so for the jobs of all peers. Ending a job whose coordinator is only slow
// is safe, because a restore that was rolled back can no longer commit.
// How to use: hold an Active while coordinating a job; call tick() about once a second.
// Thread safety: tick() from one thread, everything else from any. Ownership: borrows what
// Dependencies names.
#pragma once

#include <functional>
#include <map>
#include <set>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>

#include "cluster/backups/jobs/job_journal.hpp"

namespace qdrantd::cluster {

class JobSupervisor {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;  // null on a single node
        consensus::MetaLog* log = nullptr;
        std::function<PeerId()> leader;
        std::function<std::uint64_t()> cluster_id;
        /// Whether the target has the manifest of that backup. May be null.
        std::function<bool(const std::string& name)> is_published = nullptr;
    };
    explicit JobSupervisor(Dependencies dependencies)
        : deps_(std::move(dependencies)), journal_(*deps_.log, deps_.cluster_id) {}

    /// This process coordinates the run for as long as the object lives.
    class Active {
      public:
        explicit Active(JobSupervisor& supervisor);
        ~Active() { supervisor_.active_.lock()->erase(run_); }
        Active(const Active&) = delete;
        Active& operator=(const Active&) = delete;
        [[nodiscard]] std::uint64_t run() const { return run_; }

      private:
        JobSupervisor& supervisor_;
        const std::uint64_t run_;
    };

    enum class Liveness : std::uint8_t { kAlive, kStopped, kUnknown };
    /// Calls the coordinator; blocks.
    [[nodiscard]] Liveness probe(PeerId coordinator, std::uint64_t run) const;
    /// Whether it is known without a call that the coordinator has stopped working on the run.
    [[nodiscard]] bool has_stopped(PeerId coordinator, std::uint64_t run) const;
    /// The response to other peers' probes: the run is active, or its outcome is still unrecorded.
    [[nodiscard]] bool is_responsible_for(std::uint64_t run) const;

    [[nodiscard]] JobJournal& journal() { return journal_; }
    /// Records a job, and waits briefly for consensus if there is a leader.
    void publish(const JobRecord& job);
    /// The journal's records, with the jobs of stopped coordinators shown as failed, because
    /// without a quorum nobody can record that.
    [[nodiscard]] std::vector<JobRecord> jobs() const;

    void tick();

  private:
    [[nodiscard]] bool can_propose() const;
    /// Adds the run to `suspects` unless its coordinator is alive.
    bool is_abandoned(PeerId coordinator, std::uint64_t run,
                      std::map<std::uint64_t, TimePoint>& suspects) const;
    void fail_abandoned_job(std::uint64_t run);

    const Dependencies deps_;
    JobJournal journal_;
    Guarded<std::set<std::uint64_t>> active_;
    std::map<std::uint64_t, TimePoint> suspected_since_;  // by run; used by tick() only
};

}  // namespace qdrantd::cluster
