// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/readiness.hpp"

#include <algorithm>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReadinessTimeout = std::chrono::milliseconds(500);
constexpr Duration kLookEvery = std::chrono::milliseconds(50);

}  // namespace

bool Readiness::removed() const {
    return deps_.consensus->published()->state.removed_peers().contains(deps_.self) ||
           deps_.transport->rejected_as_removed();
}

void Readiness::check_ready(Deadline deadline, Reply<bool> reply) {
    const auto pass = gate_.enter();
    if (!pass || removed()) return reply(false);
    if (ready_) return reply(true);
    const auto until = Deadline::at(std::min(deadline.when(), Deadline::after(kReadinessTimeout).when()));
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
    const auto now = deps_.consensus->published();
    const bool alone = now->state.peers().size() < 2;
    if ((deps_.joining && alone) || !deps_.opened()) return end(false);
    if (caught_up_) return check_replicas(deadline);
    compare(deadline, 0);
}

/// Asks the others how far they are and follows, until nobody is further than `reached`.
void Readiness::compare(Deadline deadline, std::uint64_t reached) {
    std::vector<PeerId> others;
    const auto now = deps_.consensus->published();
    for (const auto& [peer, uri] : now->state.peers()) {
        if (peer != deps_.self) others.push_back(peer);
    }
    using Reports = std::vector<Result<consensus::PeerReport>>;
    auto gather = Gather<Result<consensus::PeerReport>>::make(
        others.size(),
        [self = shared_from_this(), deadline, reached](const Result<Reports>& reports) {
            const auto pass = self->gate_.enter();
            if (!pass) return self->end(false);
            std::uint64_t furthest = 0;
            bool taken = reports->empty();
            bool refused = false;
            const auto leading = consensus::role_name(raft::Role::kLeader);
            // The only member of a cluster is about to elect itself.
            bool led = reports->empty() && self->deps_.consensus->status().lane ==
                                               consensus::ConsensusStatus::ThreadState::kWorking;
            for (const auto& report : *reports) {
                if (report.ok()) furthest = std::max(furthest, report->commit);
                taken = taken || report.ok();
                led = led || (report.ok() && report->role == leading);
                refused = refused ||
                          (!report.ok() && report.error().code == ErrorCode::kPreconditionFailed);
            }
            // The others do not take it for a member.
            if (refused && !taken) return self->end(false);
            // Others may not have found this peer yet where its address changed.
            if (led && self->deps_.consensus->status().leader == PeerId())
                return self->schedule_retry([self, deadline, reached] { self->compare(deadline, reached); },
                                   deadline);
            if (furthest <= reached) {
                self->caught_up_ = true;
                if (self->deps_.replicas) self->deps_.replicas->collect();
                return self->check_replicas(deadline);
            }
            self->deps_.consensus->wait_applied(
                furthest, deadline, [self, deadline, furthest](const Result<std::uint64_t>& at) {
                    const auto entered = self->gate_.enter();
                    if (!entered || !at.ok()) return self->end(false);
                    self->compare(deadline, furthest);
                });
        });
    // Half of the time, so that a silent peer leaves some to follow the others.
    const auto until = Deadline::after(deadline.left() / 2);
    std::size_t place = 0;
    for (const auto peer : others) {
        deps_.transport->request_report(
            peer, until,
            [part = gather->part(place++)](Result<consensus::PeerReport> report) mutable {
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

/// Takes the next look after a moment, if there is time for one.
void Readiness::schedule_retry(std::function<void()> look, Deadline deadline) {
    if (deadline.left() <= kLookEvery) return end(false);
    Timer::instance().after(kLookEvery, [self = shared_from_this(), look = std::move(look)] {
        const auto pass = self->gate_.enter();
        if (!pass) return self->end(false);
        look();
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
