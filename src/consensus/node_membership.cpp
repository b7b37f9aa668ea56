// SPDX-License-Identifier: Apache-2.0
// Cluster membership: admitting peers, promoting learners, removing peers and tracking addresses.
#include <qdrantd/base/log.hpp>
#include <qdrantd/raft/describe.hpp>

#include "consensus/node.hpp"

namespace qdrantd::consensus {

namespace {

/// A job's step is proposed again if it has had no effect after this many ticks.
constexpr std::uint64_t kRetryTicks = 10;
/// How long the transport keeps the address of a removed peer.
constexpr std::uint64_t kDepartingTicks = 50;

}  // namespace

void Node::admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) {
    if (exceeds_limit(jobs_.size())) {
        reply(Error{ErrorCode::kInternal, "too many membership changes are waiting"});
        return;
    }
    for (auto& job : jobs_) {
        // A retry attaches to the running job, so that it does not undo that job's progress.
        if (job->kind != MembershipJob::Kind::kAdmit || job->peer != request.peer ||
            job->uri != request.uri || job->has_log != request.has_log) {
            continue;
        }
        job->deadline = Deadline::at(std::max(job->deadline.when(), deadline.when()));
        job->admitted.push_back(std::move(reply));
        return;
    }
    auto job = std::make_shared<MembershipJob>();
    job->peer = request.peer;
    job->uri = std::move(request.uri);
    job->has_log = request.has_log;
    job->deadline = deadline;
    job->seconds = seconds_until(deadline, now_);
    job->admitted.push_back(std::move(reply));
    // If a new peer becomes a member meanwhile, another member admitted it, so it must not start
    // over.
    job->added = !members().contains(job->peer);
    jobs_.push_back(job);
    barrier(deadline,
            [job](const Result<std::uint64_t>& index) { job->passed_barrier = index.ok(); });
}

void Node::remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) {
    if (exceeds_limit(jobs_.size())) {
        reply(Error{ErrorCode::kInternal, "too many membership changes are waiting"});
        return;
    }
    auto job = std::make_shared<MembershipJob>();
    job->kind = MembershipJob::Kind::kRemove;
    job->peer = peer;
    job->force = force;
    job->deadline = deadline;
    job->seconds = seconds_until(deadline, now_);
    job->removed = std::move(reply);
    jobs_.push_back(job);
    barrier(deadline,
            [job](const Result<std::uint64_t>& index) { job->passed_barrier = index.ok(); });
}

void Node::run_jobs() {
    jobs_due_ = false;
    // Iterate by index, because replies and barriers may add jobs.
    for (std::size_t i = 0; i < jobs_.size();) {
        const auto job = jobs_[i];
        if (job->passed_barrier && run(*job)) {
            jobs_.erase(jobs_.begin() + static_cast<std::ptrdiff_t>(i));
        } else {
            ++i;
        }
    }
}

void Node::expire_jobs() {
    std::erase_if(jobs_, [this](const std::shared_ptr<MembershipJob>& job) {
        if (job->deadline.is_never() || job->deadline.when() > now_) return false;
        job->fail(job->proposed ? not_committed_error(job->seconds)
                                : no_leader_error(job->seconds));
        return true;
    });
}

bool Node::run(MembershipJob& job) {
    return job.kind == MembershipJob::Kind::kAdmit ? run_admission(job) : run_removal(job);
}

bool Node::run_admission(MembershipJob& job) {
    bool must_wait = false;
    // Members that have their logs may have swapped addresses, and each announces only its own.
    if (!job.has_log && clear_address(job, must_wait)) return true;
    if (must_wait) return false;
    const bool member = members().contains(job.peer);
    if (member && !job.has_log && !job.added) {
        // The member has lost its log and everything that it acknowledged, so it is removed first.
        change_membership(job, {raft::ConfChangeKind::kRemove, job.peer,
                                encode(ConfContext{.membership_only = true, .uri = ""})});
        return false;
    }
    if (!member && job.has_log) {
        job.fail({ErrorCode::kBadRequest,
                  fmt::format(
                      "peer {} is not a member of this cluster; it must rejoin with empty storage",
                      job.peer.value)});
        return true;
    }
    if (!member) {
        if (ticks_ < rejoin_allowed_at(job.peer)) return false;
        if (change_membership(job,
                              {raft::ConfChangeKind::kAddLearner, job.peer,
                               encode(ConfContext{.membership_only = false, .uri = job.uri})})) {
            job.added = true;
        }
        return false;
    }
    const auto known = state().peers().find(job.peer);
    if (known == state().peers().end() || known->second != job.uri) {
        if (job.announced) return false;
        job.announced = job.proposed = true;
        propose(meta::PutPeer{job.peer, job.uri}, job.deadline, [](const Result<bool>&) {});
        return false;
    }
    JoinResult result;
    result.cluster_id = deps_.store.identity().cluster_id;
    result.founder = soft_.leader != raft::kNoPeer ? soft_.leader : members().voters.front();
    result.uris = state().peers();
    for (auto& reply : job.admitted)
        reply(result);
    return true;
}

/// Removes any other peer that has the new peer's address. Returns true if the job was rejected.
bool Node::clear_address(MembershipJob& job, bool& must_wait) {
    for (const auto& [peer, uri] : state().peers()) {
        if (uri != job.uri || peer == job.peer) continue;
        if (state().has_replicas(peer)) {
            job.fail({ErrorCode::kPreconditionFailed,
                      fmt::format("the peer URI {} is already used by peer {} which still has "
                                  "shards; remove its shards first or use another URI",
                                  uri, peer.value)});
            return true;
        }
        must_wait = true;
        if (members().contains(peer)) {
            change_membership(job, {raft::ConfChangeKind::kRemove, peer,
                                    encode(ConfContext{.membership_only = false, .uri = ""})});
        } else if (!job.clearing) {
            job.clearing = true;
            propose(meta::RemovePeer{peer}, job.deadline, [](const Result<bool>&) {});
        }
        return false;
    }
    return false;
}

bool Node::run_removal(MembershipJob& job) {
    const bool member = members().contains(job.peer);
    // After a reinit, shards may still refer to a peer that is no longer known.
    if (!member && !state().peers().contains(job.peer) && !state().has_replicas(job.peer)) {
        job.removed(true);
        return true;
    }
    if (!job.force && !job.proposed && state().has_replicas(job.peer)) {
        job.removed(
            Error{ErrorCode::kBadRequest,
                  fmt::format("Cannot remove peer {} as there are shards on it", job.peer.value)});
        return true;
    }
    if (!member) {
        if (!job.announced) {
            job.announced = job.proposed = true;
            propose(meta::RemovePeer{job.peer}, job.deadline, [](const Result<bool>&) {});
        }
        return false;
    }
    // Entries that are not applied yet may place shards on the peer.
    if (!job.force && raft_->status().last_index > deps_.store.applied()) return false;
    const raft::ConfChange change{raft::ConfChangeKind::kRemove, job.peer,
                                  encode(ConfContext{.membership_only = false, .uri = ""})};
    if (const auto allowed = raft::apply_conf_change(members(), change); !allowed.ok()) {
        job.removed(Error{
            ErrorCode::kBadRequest,
            fmt::format("Cannot remove peer {}: {}", job.peer.value, allowed.error().message)});
        return true;
    }
    change_membership(job, change);
    return false;
}

bool Node::change_membership(MembershipJob& job, const raft::ConfChange& change) {
    if (ticks_ < job.retry_tick || soft_.leader == raft::kNoPeer) return false;
    const auto proposed = raft_->propose_conf_change(change);
    if (proposed.ok()) {
        job.proposed = true;
        job.retry_tick = ticks_ + kRetryTicks;
        log_debug("consensus", "membership_proposed", "{}", raft::describe(change));
    } else {
        job.retry_tick = ticks_ + 1;
        log_debug("consensus", "membership_change_deferred", "change={} error={}",
                  raft::describe(change), qdrantd::describe(proposed.error()));
    }
    return proposed.ok();
}

/// Promotes one learner at a time. The Raft core rejects a learner that has not caught up.
void Node::promote_learner() {
    if (soft_.role != raft::Role::kLeader || members().learners.empty()) return;
    const auto status = raft_->status();
    if (status.role != raft::Role::kLeader || !status.conf_committed) return;
    for (const auto learner : status.conf.learners) {
        const auto found = status.peers.find(learner);
        if (found == status.peers.end() || !found->second.recently_active ||
            found->second.match < status.hard_state.commit) {
            continue;
        }
        if (raft_->propose_conf_change({raft::ConfChangeKind::kPromote, learner, ""}).ok()) {
            log_debug("consensus", "learner_promoting", "peer={}", learner.value);
            return;
        }
    }
}

void Node::record_removed_peers(const AppliedBatch& batch) {
    if (batch.membership_changed) {
        log_info("consensus", "membership_changed", "peer={} index={} {}", self_.value,
                 batch.membership.index, raft::describe(batch.membership.conf));
        for (auto& job : jobs_)
            job->retry_tick = 0;
    }
    for (const auto peer : batch.left) {
        removed_at_[peer] = ticks_;
        const auto known = addresses_.find(peer);
        if (known != addresses_.end()) departing_[peer] = {known->second, ticks_ + kDepartingTicks};
    }
}

/// Returns the tick from which the id may be reused. By then, messages to its earlier incarnation
/// and leaders from that time have expired.
std::uint64_t Node::rejoin_allowed_at(PeerId peer) const {
    const auto pause = 2 * options_.raft.election_ticks;
    const auto seen = removed_at_.find(peer);
    if (seen != removed_at_.end()) return seen->second + pause;
    const bool was_member =
        state().removed_peers().contains(peer) || state().peers().contains(peer);
    return was_member ? history_since_ + pause : 0;
}

void Node::set_addresses() {
    auto addresses = state().peers();
    addresses.try_emplace(self_, deps_.store.identity().uri);
    // A joining peer must respond to leaders that are not in its tables yet.
    for (const auto& [peer, uri] : deps_.store.address_book()) {
        if (!state().removed_peers().contains(peer)) addresses.try_emplace(peer, uri);
    }
    for (const auto& [peer, departure] : departing_)
        addresses.try_emplace(peer, departure.first);
    if (addresses == addresses_) return;
    addresses_ = std::move(addresses);
    deps_.transport.set_peers(addresses_);
}

}  // namespace qdrantd::consensus
