// SPDX-License-Identifier: Apache-2.0
#include "cluster/readiness.hpp"

#include <algorithm>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/common/gather.hpp>
#include <qdrantd/consensus/report.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kPatience = std::chrono::milliseconds(500);
constexpr Duration kLookEvery = std::chrono::milliseconds(50);

}  // namespace

bool Readiness::removed() const {
    return parts_.consensus->published()->state.removed_peers().contains(parts_.self) ||
           parts_.transport->says_removed();
}

void Readiness::ask(Deadline deadline, Reply<bool> reply) {
    const auto pass = gate_.enter();
    if (!pass || removed()) return reply(false);
    if (ready_) return reply(true);
    const auto until = Deadline::at(std::min(deadline.when(), Deadline::after(kPatience).when()));
    auto timed = TimedReply<bool>::make(std::move(reply), until, false);
    {
        const std::lock_guard lock(mutex_);
        waiting_.push_back(std::move(timed));
        if (asking_) return;
        asking_ = true;
    }
    begin(until);
}

void Readiness::begin(Deadline deadline) {
    const auto now = parts_.consensus->published();
    const bool alone = now->state.peers().size() < 2;
    if ((parts_.joining && alone) || !parts_.opened()) return end(false);
    if (caught_up_) return look_at_copies(deadline);
    compare(deadline, 0);
}

/// Asks the others how far they are and follows, until nobody is further than `reached`.
void Readiness::compare(Deadline deadline, std::uint64_t reached) {
    std::vector<PeerId> others;
    const auto now = parts_.consensus->published();
    for (const auto& [peer, uri] : now->state.peers()) {
        if (peer != parts_.self) others.push_back(peer);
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
            bool led = reports->empty() && self->parts_.consensus->status().lane ==
                                               consensus::ConsensusStatus::Lane::kWorking;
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
            if (led && self->parts_.consensus->status().leader == PeerId())
                return self->later([self, deadline, reached] { self->compare(deadline, reached); },
                                   deadline);
            if (furthest <= reached) {
                self->caught_up_ = true;
                if (self->parts_.copies) self->parts_.copies->collect();
                return self->look_at_copies(deadline);
            }
            self->parts_.consensus->wait_applied(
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
        parts_.transport->report_of(
            peer, until,
            [part = gather->part(place++)](Result<consensus::PeerReport> report) mutable {
                part(Result<Result<consensus::PeerReport>>(std::move(report)));
            });
    }
}

void Readiness::look_at_copies(Deadline deadline) {
    if (!parts_.copies) return end(true);
    parts_.copies->look(deadline, [self = shared_from_this(), deadline] {
        const auto pass = self->gate_.enter();
        if (!pass) return self->end(false);
        if (self->parts_.copies->none_left()) return self->end(true);
        self->later([self, deadline] { self->look_at_copies(deadline); }, deadline);
    });
}

/// Takes the next look after a moment, if there is time for one.
void Readiness::later(std::function<void()> look, Deadline deadline) {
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
        asking_ = false;
        waiting.swap(waiting_);
    }
    for (auto& reply : waiting)
        reply(ready);
}

}  // namespace qdrantd::cluster
