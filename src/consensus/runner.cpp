// SPDX-License-Identifier: Apache-2.0
#include "consensus/runner.hpp"

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

#include "consensus/start.hpp"

namespace qdrantd::consensus {

namespace {

constexpr std::size_t kMessagesMax = 4096;
constexpr std::size_t kMessageBytesMax = 64UL << 20;
/// A lane that was paused does not make up for more ticks than these.
constexpr int kTicksAtOnce = 2;
constexpr auto kFirstPause = std::chrono::seconds(1);
constexpr auto kLongestPause = std::chrono::seconds(300);
/// After so much health the pauses begin anew.
constexpr auto kHealthyTime = std::chrono::minutes(5);
/// A joining peer that was sent nothing for so long cannot be reached, most likely.
constexpr int kUnheardTicks = 100;

std::size_t bytes_of(const raft::Message& message) {
    std::size_t bytes = sizeof(message);
    for (const auto& entry : message.entries)
        bytes += raft::entry_bytes(entry);
    if (message.snapshot) bytes += message.snapshot->data.size();
    return bytes;
}

const SystemClock& the_clock() { return SystemClock::instance(); }

}  // namespace

Result<std::unique_ptr<Consensus>> Consensus::open(std::unique_ptr<MetaStore> store,
                                                   const Start& start, ConsensusOptions options,
                                                   Transport& transport, MetaObserver& observer) {
    // Only MetaStore::open() makes one.
    auto durable = std::unique_ptr<DurableMeta>(static_cast<DurableMeta*>(store.release()));
    QD_TRY(prepare_start(*durable, start));
    auto runner = std::make_unique<Runner>(std::move(durable), options, transport, observer);
    QD_TRY(runner->make_node());
    return std::unique_ptr<Consensus>(std::move(runner));
}

Runner::Runner(std::unique_ptr<DurableMeta> store, ConsensusOptions options, Transport& transport,
               MetaObserver& observer)
    : options_(options),
      transport_(transport),
      observer_(observer),
      published_(std::make_shared<const MetaSnapshot>(MetaSnapshot{store->applied(), store->state()})),
      store_(std::move(store)) {}

Runner::~Runner() { stop(); }

Status Runner::make_node() {
    QD_ASSIGN(node_, Node::create({*store_, transport_, observer_, published_}, options_,
                                  Random::entropy()));
    status_.lane = ConsensusStatus::ThreadState::kWorking;
    status_.last_update_unix_ms = the_clock().wall_micros() / 1000;
    if (node_->removed()) {
        stop_with_state(ConsensusStatus::ThreadState::kStopped,
                 {ErrorCode::kInternal, "this peer was removed from the cluster"});
    }
    publish_status();
    return {};
}

void Runner::start() {
    const std::lock_guard lock(thread_mutex_);
    if (thread_.joinable()) return;
    next_tick_ = healthy_since_ = the_clock().now();
    warn_no_contact_at_ = next_tick_ + options_.tick * kUnheardTicks;
    thread_ = std::thread([this] { run(); });
}

void Runner::stop() {
    {
        const std::lock_guard lock(inbox_mutex_);
        inbox_.closed = true;
    }
    inbox_changed_.notify_all();
    const std::lock_guard lock(thread_mutex_);
    if (thread_.joinable()) thread_.join();
    // What came before the end, if the lane never ran or ended first.
    Inbox rest;
    {
        const std::lock_guard inbox_lock(inbox_mutex_);
        std::swap(rest.tasks, inbox_.tasks);
        inbox_.messages.clear();
    }
    const Error why{ErrorCode::kInternal, "the consensus of this peer has stopped"};
    for (auto& task : rest.tasks)
        task(nullptr, why);
    if (node_) stop_with_state(ConsensusStatus::ThreadState::kStopped, why);
}

bool Runner::post_task(Task& task) {
    {
        const std::lock_guard lock(inbox_mutex_);
        if (inbox_.closed || inbox_.tasks.size() >= options_.proposals_max) return false;
        inbox_.tasks.push_back(std::move(task));
    }
    inbox_changed_.notify_one();
    return true;
}

template <typename T, typename Work>
void Runner::post(Reply<T> reply, Work work) {
    Task task = [reply = std::move(reply), work = std::move(work)](Node* node,
                                                                   const Error& why) mutable {
        if (node == nullptr) {
            reply(why);
        } else {
            work(*node, std::move(reply));
        }
    };
    if (!post_task(task)) {
        task(nullptr,
             {ErrorCode::kInternal, "the consensus of this peer is overloaded or has stopped"});
    }
}

void Runner::propose(meta::Change change, Deadline deadline, Reply<bool> reply) {
    post<bool>(std::move(reply),
               [change = std::move(change), deadline](Node& node, Reply<bool> answer) mutable {
                   node.propose(std::move(change), deadline, std::move(answer));
               });
}

void Runner::barrier(Deadline deadline, Reply<std::uint64_t> reply) {
    post<std::uint64_t>(std::move(reply), [deadline](Node& node, Reply<std::uint64_t> answer) {
        node.barrier(deadline, std::move(answer));
    });
}

void Runner::step_down(Deadline deadline, Reply<bool> reply) {
    post<bool>(std::move(reply), [deadline](Node& node, Reply<bool> answer) {
        node.step_down(deadline, std::move(answer));
    });
}

void Runner::admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) {
    post<JoinResult>(std::move(reply), [request = std::move(request), deadline](
                                           Node& node, Reply<JoinResult> answer) mutable {
        node.admit(std::move(request), deadline, std::move(answer));
    });
}

void Runner::remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) {
    post<bool>(std::move(reply), [peer, force, deadline](Node& node, Reply<bool> answer) {
        node.remove_peer(peer, force, deadline, std::move(answer));
    });
}

void Runner::announce(std::string uri, Deadline deadline, Reply<bool> reply) {
    post<bool>(std::move(reply),
               [uri = std::move(uri), deadline](Node& node, Reply<bool> answer) mutable {
                   node.announce(std::move(uri), deadline, std::move(answer));
               });
}

void Runner::wait_applied(std::uint64_t index, Deadline deadline, Reply<std::uint64_t> reply) {
    // Whoever asks for an entry also counts on what follows from it here, so the lane answers.
    if (index == 0) return reply(published_.get()->index);
    post<std::uint64_t>(std::move(reply),
                        [index, deadline](Node& node, Reply<std::uint64_t> answer) {
                            node.wait_applied(index, deadline, std::move(answer));
                        });
}

void Runner::request_snapshot() {
    Task task = [](Node* node, const Error&) {
        if (node != nullptr) node->request_snapshot();
    };
    post_task(task);  // lost when the inbox is full, as when there is no leader
}

void Runner::report_unreachable(PeerId peer) {
    Task task = [peer](Node* node, const Error&) {
        if (node != nullptr) node->report_unreachable(peer);
    };
    post_task(task);  // only a hint
}

void Runner::report_reachable(PeerId peer) {
    Task task = [peer](Node* node, const Error&) {
        if (node != nullptr) node->report_reachable(peer);
    };
    post_task(task);  // the next heartbeat says the same
}

void Runner::report_peer_down(PeerId peer) {
    Task task = [peer](Node* node, const Error&) {
        if (node != nullptr) node->report_peer_down(peer);
    };
    post_task(task);  // an election comes later then
}

bool Runner::receive(raft::Message message) {
    const auto bytes = bytes_of(message);
    {
        const std::lock_guard lock(inbox_mutex_);
        if (inbox_.closed || inbox_.messages.size() >= kMessagesMax ||
            (inbox_.message_bytes > 0 && inbox_.message_bytes + bytes > kMessageBytesMax)) {
            return false;
        }
        inbox_.message_bytes += bytes;
        inbox_.messages.push_back(std::move(message));
    }
    inbox_changed_.notify_one();
    return true;
}

void Runner::run() {
    Inbox taken;
    while (wait_for_input(taken)) {
        work(taken);
        taken = {};
    }
    const Error why{ErrorCode::kInternal, "the consensus of this peer is stopping"};
    for (auto& task : taken.tasks)
        task(nullptr, why);
    if (node_) stop_with_state(ConsensusStatus::ThreadState::kStopped, why);
    publish_status();
}

TimePoint Runner::next_wake() const { return node_ ? next_tick_ : retry_at_; }

bool Runner::wait_for_input(Inbox& taken) {
    std::unique_lock lock(inbox_mutex_);
    const auto has_input = [this] {
        return inbox_.closed || !inbox_.tasks.empty() || !inbox_.messages.empty();
    };
    if (next_wake() == TimePoint::max()) {
        inbox_changed_.wait(lock, has_input);
    } else {
        inbox_changed_.wait_until(lock, next_wake(), has_input);
    }
    std::swap(taken.messages, inbox_.messages);
    std::swap(taken.tasks, inbox_.tasks);
    inbox_.message_bytes = 0;
    return !inbox_.closed;
}

void Runner::work(Inbox& taken) {
    const auto now = the_clock().now();
    if (!node_ && now >= retry_at_) restart(now);
    if (node_) {
        node_->set_time(now);
        run_ticks(now);
        for (const auto& message : taken.messages)
            node_->receive(message);
        check_join_progress(now, !taken.messages.empty());
    }
    for (auto& task : taken.tasks)
        task(node_.get(), rejection_);
    if (!node_) return;
    const auto done = node_->process_ready();
    if (!done.ok()) {
        fail(done.error());
    } else if (node_->removed()) {
        log_warn("consensus", "removed", "peer={}", store_->identity().peer.value);
        stop_with_state(ConsensusStatus::ThreadState::kStopped,
                 {ErrorCode::kInternal, "this peer was removed from the cluster"});
    } else if (attempt_ > 0 && now - healthy_since_ >= kHealthyTime) {
        attempt_ = 0;
    }
    publish_status();
}

void Runner::run_ticks(TimePoint now) {
    for (int i = 0; i < kTicksAtOnce && now >= next_tick_; ++i) {
        node_->tick();
        next_tick_ += options_.tick;
    }
    if (now >= next_tick_) next_tick_ = now + options_.tick;
}

/// Others reach a new peer only by the address that it gave; nothing else shows a wrong one.
void Runner::check_join_progress(TimePoint now, bool heard) {
    if (heard || !store_->hard_state().joining) warn_no_contact_at_ = TimePoint::max();
    if (now < warn_no_contact_at_) return;
    const auto wait = options_.tick * kUnheardTicks;
    log_warn("consensus", "no member has sent this joining peer anything; is its address right?",
             "uri={} seconds={}", store_->identity().uri,
             std::chrono::ceil<std::chrono::seconds>(wait).count());
    warn_no_contact_at_ = now + wait;
}

void Runner::fail(const Error& error) {
    log_error("consensus", "lane_failed", "error={}", describe(error));
    auto retry_at = TimePoint::max();
    // An entry that this build does not know would stop it again: only another build helps.
    if (error.code != ErrorCode::kFormat) {
        ++attempt_;
        const auto factor = std::int64_t{1} << std::min<std::uint32_t>(attempt_ - 1, 16);
        retry_at = the_clock().now() + std::min<Duration>(kFirstPause * factor, kLongestPause);
    }
    stop_with_state(ConsensusStatus::ThreadState::kStoppedWithError,
             {ErrorCode::kInternal, "consensus has stopped: " + error.message}, retry_at);
}

void Runner::restart(TimePoint now) {
    retry_at_ = TimePoint::max();
    auto ready = store_->reopen();
    if (ready.ok()) {
        publish_recovered_state();
        auto node =
            Node::create({*store_, transport_, observer_, published_}, options_, Random::entropy());
        if (node.ok()) {
            node_ = std::move(*node);
            next_tick_ = healthy_since_ = now;
            rejection_ = {};
            log_info("consensus", "lane_restarted", "attempt={}", attempt_);
            const std::lock_guard lock(status_mutex_);
            status_.lane = ConsensusStatus::ThreadState::kWorking;
            status_.lane_error.clear();
            status_retry_at_ = TimePoint::max();
            return;
        }
        ready = node.error();
    }
    fail(ready.error());
}

/// A write that was reported as failed may be durable all the same, and no later entry tells of it.
void Runner::publish_recovered_state() {
    if (store_->applied() <= published_.get()->index) return;
    const auto now =
        std::make_shared<const MetaSnapshot>(MetaSnapshot{store_->applied(), store_->state()});
    published_.set(now);
    observer_.on_replaced(now);
}

void Runner::stop_with_state(ConsensusStatus::ThreadState lane, const Error& why, TimePoint retry_at) {
    rejection_ = why;
    retry_at_ = retry_at;
    {
        const std::lock_guard lock(status_mutex_);
        status_.lane = lane;
        status_.leader = {};
        status_.role.reset();
        status_.lane_error = lane == ConsensusStatus::ThreadState::kStoppedWithError ? why.message : "";
        status_retry_at_ = retry_at;
        status_attempt_ = attempt_;
    }
    // Those who are told find the status as it is.
    if (node_) node_->fail_all(why);
    node_.reset();
}

void Runner::publish_status() {
    const std::lock_guard lock(status_mutex_);
    if (!node_) {
        status_.identity = store_->identity();
        return;
    }
    node_->describe(status_);
    if (node_->take_progress()) status_.last_update_unix_ms = the_clock().wall_micros() / 1000;
}

ConsensusStatus Runner::status_at(const std::shared_ptr<const MetaSnapshot>& now) const {
    ConsensusStatus status;
    {
        const std::lock_guard lock(status_mutex_);
        status = status_;
        if (status_retry_at_ != TimePoint::max()) {
            const auto left = std::max(Duration::zero(), status_retry_at_ - the_clock().now());
            status.lane_error +=
                fmt::format("; attempt {} was made, the next one is in {} s", status_attempt_,
                            std::chrono::ceil<std::chrono::seconds>(left).count());
        }
    }
    status.applied = now->index;
    status.pending = status.commit - std::min(status.commit, now->index);
    return status;
}

ConsensusStatus Runner::hashed_status() const {
    const auto now = published_.get();
    auto status = status_at(now);
    {
        const std::lock_guard lock(status_mutex_);
        if (hashed_ == now) status.state_hash = hash_;
    }
    if (status.state_hash == 0) {
        // Outside the lock: the lane must not wait for it.
        status.state_hash = now->state.hash();
        const std::lock_guard lock(status_mutex_);
        hash_ = status.state_hash;
        hashed_ = now;
    }
    return status;
}

}  // namespace qdrantd::consensus
