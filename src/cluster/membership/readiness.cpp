// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/readiness.hpp"

#include <algorithm>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReadinessTimeout = std::chrono::milliseconds(500);
constexpr Duration kReadinessPollInterval = std::chrono::milliseconds(50);

}  // namespace

void Readiness::check_ready(const Deadline& deadline, Reply<bool> reply) {
    if (deps_.cluster.is_removed()) return reply(false);
    if (ready_) return reply(true);
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kReadinessTimeout).when()));
    const std::lock_guard lock(mutex_);
    waiting_.push_back(TimedReply<bool>::make(std::move(reply), until, false));
    if (waiting_.size() > 1) return;
    deadline_ = until;
    loop_.run_within();
}

void Readiness::step() {
    std::unique_lock lock(mutex_);
    if (waiting_.empty()) return;
    const auto deadline = deadline_;
    lock.unlock();
    const auto outcome = evaluate(deadline);
    if (outcome == Outcome::kRetry && deadline.left() > kReadinessPollInterval)
        return loop_.run_within(kReadinessPollInterval);
    finish(outcome == Outcome::kReady);
}

Readiness::Outcome Readiness::evaluate(const Deadline& deadline) {
    if (ready_) return Outcome::kReady;
    const bool knows_no_peers = deps_.cluster.log->published()->state.peers().size() < 2;
    if ((deps_.joining && knows_no_peers) || !deps_.opened()) return Outcome::kNotReady;
    if (!caught_up_) {
        if (const auto outcome = catch_up(deadline); outcome != Outcome::kReady) return outcome;
        caught_up_ = true;
        if (deps_.replicas) deps_.replicas->collect();
    }
    if (!deps_.replicas) return Outcome::kReady;
    const auto probed = loop_.wait<bool>([&](Reply<bool> reply) {
        deps_.replicas->probe(deadline, [reply = std::move(reply)]() mutable { reply(true); });
    });
    if (!probed.ok()) return Outcome::kNotReady;
    return deps_.replicas->is_complete() ? Outcome::kReady : Outcome::kRetry;
}

/// Fetches the commit indexes of the other peers and applies up to them, until none is ahead.
Readiness::Outcome Readiness::catch_up(const Deadline& deadline) const {
    const auto& cluster = deps_.cluster;
    for (std::uint64_t reached = 0;;) {
        const auto reports = loop_.wait<PeerReports>([&](Reply<PeerReports> reply) {
            // Use half of the time, so that an unresponsive peer leaves some for catching up.
            cluster.request_reports(cluster.log->published()->state,
                                    Deadline::after(deadline.left() / 2), std::move(reply));
        });
        if (!reports.ok()) return Outcome::kNotReady;
        if (const auto outcome = check_contact(*reports); outcome != Outcome::kReady)
            return outcome;
        std::uint64_t furthest = 0;
        for (const auto& [peer, report] : *reports)
            furthest = std::max(furthest, report.ok() ? report->commit : 0);
        if (furthest <= reached) return Outcome::kReady;
        const auto applied = loop_.wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            cluster.consensus->wait_applied(furthest, deadline, std::move(reply));
        });
        if (!applied.ok()) return Outcome::kNotReady;
        reached = furthest;
    }
}

Readiness::Outcome Readiness::check_contact(const PeerReports& reports) const {
    const auto status = deps_.cluster.consensus->status();
    // The only member of a cluster is about to elect itself.
    bool has_leader =
        reports.empty() && status.thread_state == consensus::ConsensusStatus::ThreadState::kWorking;
    bool accepted = false;
    bool rejected = false;
    for (const auto& [peer, report] : reports) {
        accepted |= report.ok();
        has_leader |= report.ok() && report->role == consensus::role_name(raft::Role::kLeader);
        rejected |= !report.ok() && report.error().code == ErrorCode::kPreconditionFailed;
    }
    // The other peers do not regard this peer as a member.
    if (rejected && !accepted) return Outcome::kNotReady;
    // The leader may not have reached this peer yet, for example after an address change.
    return has_leader && status.leader == PeerId() ? Outcome::kRetry : Outcome::kReady;
}

void Readiness::finish(bool ready) {
    if (ready) ready_ = true;
    std::unique_lock lock(mutex_);
    auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    for (auto& reply : waiting)
        reply(ready);
}

}  // namespace qdrantd::cluster
