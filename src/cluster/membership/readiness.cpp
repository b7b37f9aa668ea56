// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/readiness.hpp"

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReadinessTimeout = std::chrono::milliseconds(500);
constexpr Duration kReadinessPollInterval = std::chrono::milliseconds(50);

}  // namespace

bool Readiness::removed() const {
    return deps_.consensus->published()->state.removed_peers().contains(deps_.self) ||
           deps_.transport->rejected_as_removed();
}

void Readiness::check_ready(Deadline deadline, Reply<bool> reply) {
    const auto pass = gate_.enter();
    if (!pass || removed()) return reply(false);
    if (ready_) return reply(true);
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kReadinessTimeout).when()));
    auto timed = TimedReply<bool>::make(std::move(reply), until, false);
    {
        const std::lock_guard lock(mutex_);
        waiting_.push_back(std::move(timed));
        if (checking_) return;
        checking_ = true;
    }
    begin(until);
}

void Readiness::begin(Deadline deadline) {
    const auto metadata = deps_.consensus->published();
    const bool knows_no_peers = metadata->state.peers().size() < 2;
    if ((deps_.joining && knows_no_peers) || !deps_.opened()) return end(false);
    if (caught_up_) return check_replicas(deadline);
    catch_up(deadline, 0);
}

/// Fetches the commit indexes of the other peers and applies up to them, until none is beyond
/// `reached`.
void Readiness::catch_up(Deadline deadline, std::uint64_t reached) {
    std::vector<PeerId> others;
    const auto metadata = deps_.consensus->published();
    for (const auto& [peer, uri] : metadata->state.peers()) {
        if (peer != deps_.self) others.push_back(peer);
    }
    using Reports = std::vector<Result<consensus::PeerReport>>;
    auto gather = Gather<Result<consensus::PeerReport>>::make(
        others.size(),
        [self = shared_from_this(), deadline, reached](const Result<Reports>& reports) {
            const auto pass = self->gate_.enter();
            if (!pass) return self->end(false);
            std::uint64_t furthest = 0;
            bool accepted = reports->empty();
            bool rejected = false;
            const auto leader_role = consensus::role_name(raft::Role::kLeader);
            // The only member of a cluster is about to elect itself.
            bool has_leader =
                reports->empty() && self->deps_.consensus->status().lane ==
                                        consensus::ConsensusStatus::ThreadState::kWorking;
            for (const auto& report : *reports) {
                if (report.ok()) furthest = std::max(furthest, report->commit);
                accepted = accepted || report.ok();
                has_leader = has_leader || (report.ok() && report->role == leader_role);
                rejected = rejected ||
                           (!report.ok() && report.error().code == ErrorCode::kPreconditionFailed);
            }
            // The other peers do not regard this peer as a member.
            if (rejected && !accepted) return self->end(false);
            // The leader may not have reached this peer yet, for example after an address change.
            if (has_leader && self->deps_.consensus->status().leader == PeerId())
                return self->schedule_retry(
                    [self, deadline, reached] { self->catch_up(deadline, reached); }, deadline);
            if (furthest <= reached) {
                self->caught_up_ = true;
                if (self->deps_.replicas) self->deps_.replicas->collect();
                return self->check_replicas(deadline);
            }
            self->deps_.consensus->wait_applied(
                furthest, deadline,
                [self, deadline, furthest](const Result<std::uint64_t>& applied) {
                    const auto entered = self->gate_.enter();
                    if (!entered || !applied.ok()) return self->end(false);
                    self->catch_up(deadline, furthest);
                });
        });
    // Use half of the time, so that an unresponsive peer leaves some for catching up.
    const auto until = Deadline::after(deadline.left() / 2);
    std::size_t part_index = 0;
    for (const auto peer : others) {
        deps_.transport->request_report(
            peer, until,
            [part = gather->part(part_index++)](Result<consensus::PeerReport> report) mutable {
                part(Result<Result<consensus::PeerReport>>(std::move(report)));
            });
    }
}

void Readiness::check_replicas(Deadline deadline) {
    if (!deps_.replicas) return end(true);
    deps_.replicas->look(deadline, [self = shared_from_this(), deadline] {
        const auto pass = self->gate_.enter();
        if (!pass) return self->end(false);
        if (self->deps_.replicas->is_complete()) return self->end(true);
        self->schedule_retry([self, deadline] { self->check_replicas(deadline); }, deadline);
    });
}

/// Runs `check` after a pause, if the deadline allows it.
void Readiness::schedule_retry(std::function<void()> check, Deadline deadline) {
    if (deadline.left() <= kReadinessPollInterval) return end(false);
    Timer::instance().after(kReadinessPollInterval,
                            [self = shared_from_this(), check = std::move(check)] {
                                const auto pass = self->gate_.enter();
                                if (!pass) return self->end(false);
                                check();
                            });
}

void Readiness::end(bool ready) {
    std::vector<Reply<bool>> waiting;
    {
        const std::lock_guard lock(mutex_);
        if (ready) ready_ = true;
        checking_ = false;
        waiting.swap(waiting_);
    }
    for (auto& reply : waiting)
        reply(ready);
}

}  // namespace qdrantd::cluster
