// SPDX-License-Identifier: Apache-2.0
#include "consensus/node.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/raft/describe.hpp>

namespace qdrantd::consensus {

namespace {

/// A proposal that has not been applied after this many ticks is resubmitted.
constexpr std::uint32_t kResubmitTicks = 10;
constexpr std::uint32_t kSnapshotTimeoutElections = 5;

bool passed(Deadline deadline, TimePoint now) {
    return !deadline.is_never() && deadline.when() <= now;
}

Status fault(std::string_view name) {
    if (!fault_point(name)) return {};
    return Error{ErrorCode::kIo, fmt::format("simulated failure at {}", name)};
}

}  // namespace

Node::Node(NodeDependencies deps, const ConsensusOptions& options, std::uint64_t seed)
    : deps_(deps),
      options_(options),
      self_(deps.store.identity().peer),
      proposals_(Random(seed).next(), options.proposals_max) {}

Result<std::unique_ptr<Node>> Node::create(NodeDependencies deps, const ConsensusOptions& options,
                                           std::uint64_t seed) {
    auto node = std::unique_ptr<Node>(new Node(deps, options, seed));
    auto config = options.raft;
    config.id = node->self_;
    config.seed = seed;
    // The tables are small, so a snapshot that takes longer than this has been lost.
    config.snapshot_ticks =
        std::min(config.snapshot_ticks, kSnapshotTimeoutElections * config.election_ticks);
    QD_ASSIGN(node->raft_, raft::RawNode::create(config, deps.store, node->events_));
    node->removed_ =
        !deps.store.hard_state().joining && node->state().removed_peers().contains(node->self_);
    node->set_addresses();
    if (node->members().voters == std::vector{node->self_} && !node->removed_) {
        QD_TRY(node->raft_->campaign());
    }
    return node;
}

void Node::tick() {
    ++ticks_;
    raft_->tick();
    proposals_.tick(kResubmitTicks);
    proposals_.expire(now_);
    expire(unsent_reads_);
    for (auto& [id, waiters] : pending_reads_)
        expire(waiters);
    std::erase_if(step_downs_, [this](StepDown& waiter) {
        if (!passed(waiter.deadline, now_)) return false;
        waiter.reply(Error{ErrorCode::kTimeout, "the leadership transfer timed out"});
        return true;
    });
    std::erase_if(applied_waiters_, [this](AppliedWaiter& waiting) {
        if (!passed(waiting.waiter.deadline, now_)) return false;
        waiting.waiter.reply(Error{ErrorCode::kTimeout,
                                   fmt::format("entry {} was not applied in time", waiting.index)});
        return true;
    });
    expire_jobs();
    jobs_due_ = retry_reads_ = true;
    promote_learner();
    if (std::erase_if(departing_,
                      [this](const auto& item) { return item.second.second <= ticks_; }) > 0) {
        set_addresses();
    }
}

template <typename Waiters>
void Node::expire(Waiters& waiters) {
    std::erase_if(waiters, [this](ReadWaiter& waiter) {
        if (!passed(waiter.deadline, now_)) return false;
        waiter.reply(soft_.leader == raft::kNoPeer
                         ? no_leader_error(waiter.seconds)
                         : Error{ErrorCode::kTimeout, "the leader did not respond in time"});
        return true;
    });
}

void Node::report_unreachable(PeerId peer) {
    raft_->report_unreachable(peer);
    raft_->report_snapshot(peer, false);  // Any snapshot in flight was lost too.
}

void Node::report_reachable(PeerId peer) {
    down_peers_.erase(peer);
    raft_->report_reachable(peer);
}

void Node::report_peer_down(PeerId peer) {
    down_peers_.insert(peer);
    raft_->report_peer_down(peer);
}

void Node::receive(const raft::Message& message) {
    if (message.kind == raft::MessageKind::kSnapshot && !message.snapshot) {
        handle_snapshot_request(message);
        return;
    }
    const auto status = raft_->step(message);
    if (status.ok()) return;
    const auto level =
        status.error().code == ErrorCode::kInternal ? LogLevel::kWarn : LogLevel::kDebug;
    log_at(level, "consensus", "raft_message_rejected", "message={} error={}",
           raft::describe(message), qdrantd::describe(status.error()));
}

void Node::propose(meta::Change change, Deadline deadline, Reply<bool> reply) {
    proposals_.add(std::move(change), deadline, seconds_until(deadline, now_), std::move(reply));
}

void Node::announce(std::string uri, Deadline deadline, Reply<bool> reply) {
    propose(meta::PutPeer{self_, std::move(uri)}, deadline, std::move(reply));
}

void Node::barrier(Deadline deadline, Reply<std::uint64_t> reply) {
    if (exceeds_limit(unsent_reads_.size() + applied_waiters_.size())) {
        reply(Error{ErrorCode::kInternal, "too many reads are waiting"});
        return;
    }
    unsent_reads_.push_back({deadline, seconds_until(deadline, now_), std::move(reply)});
    retry_reads_ = true;
}

void Node::wait_applied(raft::Index index, Deadline deadline, Reply<std::uint64_t> reply) {
    if (deps_.store.applied() >= index) {
        reply(deps_.store.applied());
    } else if (exceeds_limit(applied_waiters_.size())) {
        reply(Error{ErrorCode::kInternal, "too many reads are waiting"});
    } else {
        applied_waiters_.push_back({index, {deadline, 0, std::move(reply)}});
    }
}

void Node::step_down(Deadline deadline, Reply<bool> reply) {
    const auto status = raft_->status();
    PeerId target;
    raft::Index best = 0;
    for (const auto& [peer, progress] : status.peers) {
        if (peer == self_ || !status.conf.is_voter(peer) || !progress.recently_active ||
            down_peers_.contains(peer))
            continue;
        if (target != PeerId{} && progress.match <= best) continue;
        target = peer;
        best = progress.match;
    }
    if (target == PeerId{} || !raft_->transfer_leadership(target).ok()) {
        reply(false);
        return;
    }
    step_downs_.push_back({deadline, std::move(reply)});
}

void Node::request_snapshot() {
    if (soft_.leader == raft::kNoPeer || soft_.leader == self_) return;
    raft::Message request;
    request.kind = raft::MessageKind::kSnapshot;
    request.from = self_;
    request.to = soft_.leader;
    request.term = raft_->status().hard_state.term;
    deps_.transport.send(std::move(request));
}

/// A snapshot message without a snapshot is a request, which the Raft core does not know about. The
/// response is an ordinary snapshot from the leader, which the peer ignores if it is up to date.
void Node::handle_snapshot_request(const raft::Message& message) {
    const auto status = raft_->status();
    if (status.role != raft::Role::kLeader || !status.conf.contains(message.from)) return;
    auto& last = snapshot_requests_[message.from];
    if (last != 0 && ticks_ - last < options_.raft.election_ticks) return;
    auto snapshot = deps_.store.snapshot();
    if (!snapshot.ok()) return;
    last = std::max<std::uint64_t>(ticks_, 1);
    raft::Message response;
    response.kind = raft::MessageKind::kSnapshot;
    response.from = self_;
    response.to = message.from;
    response.term = status.hard_state.term;
    response.snapshot = std::move(*snapshot);
    deps_.transport.send(std::move(response));
}

Status Node::process_ready() {
    start_work();
    while (raft_->has_ready()) {
        QD_TRY(process_one_ready());
        start_work();
    }
    return {};
}

void Node::start_work() {
    if (jobs_due_) run_jobs();
    if (soft_.leader == raft::kNoPeer) return;
    proposals_.submit_due([this](const std::string& command) { return raft_->propose(command); });
    request_read_indexes();
}

/// All waiting reads share one read index request.
void Node::request_read_indexes() {
    if (unsent_reads_.empty() || !retry_reads_) return;
    retry_reads_ = false;
    const auto id = raft_->read_index();
    if (id.ok()) pending_reads_[*id] = std::exchange(unsent_reads_, {});
}

Status Node::process_one_ready() {
    QD_ASSIGN(auto ready, raft_->ready());
    progress_ = true;
    send_all(std::move(ready.messages));
    AppliedBatch batch{deps_.store.applied(), state(), deps_.store.membership(), {}, {}, {}, false};
    QD_TRY(apply_all(ready, batch));
    QD_TRY(write(ready, batch));
    send_all(std::move(ready.messages_after_sync));
    publish(ready, std::move(batch));
    handle_read_states(ready);
    if (ready.soft_state) handle_soft_state(*ready.soft_state);
    raft_->advance();
    return compact();
}

Status Node::apply_all(const raft::Ready& ready, AppliedBatch& batch) const {
    if (ready.snapshot) {
        QD_ASSIGN(batch.state, meta::State::decode(ready.snapshot->data));
        batch.index = ready.snapshot->index;
        batch.membership = {ready.snapshot->index, ready.snapshot->conf};
        batch.membership_changed = true;
    }
    for (const auto& entry : ready.committed)
        QD_TRY(apply_entry(entry, batch));
    return {};
}

/// Writes everything from this step in one batch. Applied changes are synced too, so that no
/// observer sees a change that a power loss could undo on this peer.
Status Node::write(const raft::Ready& ready, const AppliedBatch& batch) {
    auto& store = deps_.store;
    MetaWrite write;
    if (ready.snapshot) write.base = LogBase{ready.snapshot->index, ready.snapshot->term};
    if (!ready.entries.empty()) write.entries = &ready.entries;
    write.hard_state = ready.hard_state;
    if (batch.index != store.applied()) {
        write.applied = batch.index;
        write.state = &batch.state;
    }
    if (batch.membership_changed) write.membership = batch.membership;
    const auto address = batch.state.peers().find(self_);
    if (address != batch.state.peers().end() && address->second != store.identity().uri) {
        write.identity = store.identity();
        write.identity->uri = address->second;
    }
    if (ready.hard_state && !ready.hard_state->joining && !store.address_book().empty()) {
        write.address_book = AddressBook{};
    }
    write.sync = ready.must_sync || ready.snapshot || !batch.deltas.empty() || write.identity;
    if (!ready.hard_state && write.entries == nullptr && !write.applied) return {};
    QD_TRY(fault("consensus_before_write"));
    QD_TRY(store.write(write));
    return fault("consensus_after_write");
}

void Node::publish(const raft::Ready& ready, AppliedBatch batch) {
    if (!ready.snapshot && ready.committed.empty()) return;
    auto snapshot =
        std::make_shared<const MetaSnapshot>(MetaSnapshot{batch.index, std::move(batch.state)});
    deps_.published.set(snapshot);
    if (ready.snapshot) {
        history_since_ = ticks_;
        deps_.observer.on_replaced(snapshot);
        proposals_.mark_all_due();  // The snapshot may include some of them.
    } else {
        // Notify even without deltas, because the observer may be waiting for this index.
        deps_.observer.on_applied(snapshot, std::move(batch.deltas));
    }
    if (snapshot->state.removed_peers().contains(self_) || batch.left.contains(self_)) {
        removed_ = removed_ || is_own_removal_known();
    }
    record_removed_peers(batch);
    set_addresses();
    for (const auto& [id, result] : batch.results)
        proposals_.applied(id, result);
    notify_applied_waiters();
    jobs_due_ = true;
}

/// Returns false if the applied removal was that of an earlier incarnation of this peer.
bool Node::is_own_removal_known() const {
    return !deps_.store.hard_state().joining && !raft_->status().conf.contains(self_);
}

void Node::notify_applied_waiters() {
    const auto applied = deps_.store.applied();
    std::erase_if(applied_waiters_, [applied](AppliedWaiter& waiting) {
        if (waiting.index > applied) return false;
        waiting.waiter.reply(applied);
        return true;
    });
}

void Node::handle_read_states(const raft::Ready& ready) {
    for (const auto& read : ready.reads) {
        auto found = pending_reads_.extract(read.id);
        if (found.empty()) continue;
        for (auto& waiter : found.mapped())
            applied_waiters_.push_back({read.index, std::move(waiter)});
    }
    if (!ready.reads.empty()) notify_applied_waiters();
    for (const auto& id : ready.lost_reads) {
        auto found = pending_reads_.extract(id);
        if (found.empty()) continue;
        for (auto& waiter : found.mapped())
            unsent_reads_.push_back(std::move(waiter));
    }
}

void Node::handle_soft_state(const raft::SoftState& soft) {
    const bool leader_changed = soft.leader != soft_.leader;
    soft_ = soft;
    if (!leader_changed) return;
    log_info("consensus", "leader_changed", "peer={} leader={} term={}", self_.value,
             soft.leader.value, raft_->status().hard_state.term);
    proposals_.mark_all_due();
    jobs_due_ = retry_reads_ = true;
    for (auto& job : jobs_)
        job->retry_tick = 0;
    // A step-down is complete only once another peer has become leader.
    if (soft.role == raft::Role::kLeader || soft.leader == raft::kNoPeer) return;
    for (auto& waiter : std::exchange(step_downs_, {}))
        waiter.reply(true);
}

/// Keeps the newer half of the limit, so that followers that lag slightly need no snapshot.
Status Node::compact() {
    const auto keep = options_.compact_entries;
    const auto& store = deps_.store;
    const auto kept = store.applied() + 1 - std::min(store.first_index(), store.applied() + 1);
    if (keep == 0 || kept < keep) return {};
    MetaWrite write;
    write.compact_to = store.applied() - keep / 2;
    write.sync = false;
    log_debug("consensus", "raft_log_compacted", "to={}", *write.compact_to);
    return deps_.store.write(write);
}

void Node::send_all(std::vector<raft::Message> messages) {
    for (auto& message : messages)
        deps_.transport.send(std::move(message));
}

void Node::fail_all(const Error& error) {
    proposals_.fail_all(error);
    for (auto& waiter : std::exchange(unsent_reads_, {}))
        waiter.reply(error);
    for (auto& [id, waiters] : std::exchange(pending_reads_, {})) {
        for (auto& waiter : waiters)
            waiter.reply(error);
    }
    for (auto& waiting : std::exchange(applied_waiters_, {}))
        waiting.waiter.reply(error);
    for (auto& waiter : std::exchange(step_downs_, {}))
        waiter.reply(error);
    for (auto& job : std::exchange(jobs_, {}))
        job->fail(error);
}

void Node::describe(ConsensusStatus& status) const {
    const auto raft = raft_->status();
    status.identity = deps_.store.identity();
    status.term = raft.hard_state.term;
    status.commit = raft.hard_state.commit;
    status.applied = deps_.store.applied();
    status.pending = raft.hard_state.commit - std::min(raft.hard_state.commit, status.applied);
    status.leader = raft.leader;
    status.role = raft.role;
    status.is_voter = raft.conf.is_voter(self_);
}

}  // namespace qdrantd::consensus
