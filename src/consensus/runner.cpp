// SPDX-License-Identifier: Apache-2.0
#include "consensus/runner.hpp"

#include <pthread.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

#include "consensus/start.hpp"

namespace qdrantd::consensus {

namespace {

constexpr std::size_t kMessagesMax = 4096;
constexpr std::size_t kMessageBytesMax = 64UL << 20;
/// After a pause, the thread makes up for at most this many ticks.
constexpr int kTicksAtOnce = 2;
constexpr auto kFirstBackoff = std::chrono::seconds(1);
constexpr auto kBackoffMax = std::chrono::seconds(300);
/// The backoff resets after this long without a failure.
constexpr auto kHealthyTime = std::chrono::minutes(5);
/// A joining peer that has received nothing for this long is most likely unreachable.
constexpr int kNoContactTicks = 100;

std::size_t bytes_of(const raft::Message& message) {
    std::size_t bytes = sizeof(message);
    for (const auto& entry : message.entries)
        bytes += raft::entry_bytes(entry);
    if (message.snapshot) bytes += message.snapshot->data.size();
    return bytes;
}

}  // namespace

Result<std::unique_ptr<Consensus>> Consensus::open(std::unique_ptr<MetaStore> store,
                                                   const Start& start, ConsensusOptions options,
                                                   Transport& transport, MetaObserver& observer) {
    // MetaStore::open() is the only factory, and it creates a DurableMeta.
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
      published_(
          std::make_shared<const MetaSnapshot>(MetaSnapshot{store->applied(), store->state()})),
      store_(std::move(store)) {}

Runner::~Runner() { stop(); }

Status Runner::make_node() {
    QD_ASSIGN(node_, Node::create({*store_, transport_, observer_, published_}, options_,
                                  Random::entropy()));
    status_.thread_state = ConsensusStatus::ThreadState::kWorking;
    status_.last_update_unix_ms = SystemClock::instance().wall_micros() / 1000;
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
    next_tick_ = healthy_since_ = SystemClock::instance().now();
    warn_no_contact_at_ = next_tick_ + options_.tick * kNoContactTicks;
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
    // Fail the tasks that are still queued because the thread never ran or exited first.
    Inbox remaining;
    {
        const std::lock_guard inbox_lock(inbox_mutex_);
        std::swap(remaining.tasks, inbox_.tasks);
        inbox_.messages.clear();
    }
    const Error reason{ErrorCode::kInternal, "the consensus of this peer has stopped"};
    for (auto& task : remaining.tasks)
        task(nullptr, reason);
    if (node_) stop_with_state(ConsensusStatus::ThreadState::kStopped, reason);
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

template <typename T, typename Method, typename... Args>
void Runner::post(Reply<T> reply, Method method, Args... args) {
    Task task = [reply = std::move(reply), method, ... args = std::move(args)](
                    Node* node, const Error& reason) mutable {
        if (node == nullptr) return reply(reason);
        (node->*method)(std::move(args)..., std::move(reply));
    };
    if (!post_task(task)) {
        task(nullptr,
             {ErrorCode::kInternal, "the consensus of this peer is overloaded or has stopped"});
    }
}

template <typename Method, typename... Args>
void Runner::post_hint(Method method, Args... args) {
    Task task = [method, args...](Node* node, const Error&) {
        if (node != nullptr) (node->*method)(args...);
    };
    post_task(task);
}

void Runner::propose(meta::Change change, Deadline deadline, Reply<bool> reply) {
    post(std::move(reply), &Node::propose, std::move(change), deadline);
}

void Runner::barrier(Deadline deadline, Reply<std::uint64_t> reply) {
    post(std::move(reply), &Node::barrier, deadline);
}

void Runner::step_down(Deadline deadline, Reply<bool> reply) {
    post(std::move(reply), &Node::step_down, deadline);
}

void Runner::admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) {
    post(std::move(reply), &Node::admit, std::move(request), deadline);
}

void Runner::remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) {
    post(std::move(reply), &Node::remove_peer, peer, force, deadline);
}

void Runner::announce(std::string uri, Deadline deadline, Reply<bool> reply) {
    post(std::move(reply), &Node::announce, std::move(uri), deadline);
}

void Runner::wait_applied(std::uint64_t index, Deadline deadline, Reply<std::uint64_t> reply) {
    // A caller that waits for an entry also relies on its observers having run, so the consensus
    // thread replies.
    if (index == 0) return reply(published_.get()->index);
    post(std::move(reply), &Node::wait_applied, index, deadline);
}

void Runner::request_snapshot() { post_hint(&Node::request_snapshot); }
void Runner::report_unreachable(PeerId peer) { post_hint(&Node::report_unreachable, peer); }
void Runner::report_reachable(PeerId peer) { post_hint(&Node::report_reachable, peer); }
void Runner::report_peer_down(PeerId peer) { post_hint(&Node::report_peer_down, peer); }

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
    ::pthread_setname_np(::pthread_self(), "consensus");
    Inbox input;
    while (wait_for_input(input)) {
        work(input);
        input = {};
    }
    const Error reason{ErrorCode::kInternal, "the consensus of this peer is stopping"};
    for (auto& task : input.tasks)
        task(nullptr, reason);
    if (node_) stop_with_state(ConsensusStatus::ThreadState::kStopped, reason);
    publish_status();
}

TimePoint Runner::next_wake() const { return node_ ? next_tick_ : retry_at_; }

bool Runner::wait_for_input(Inbox& input) {
    std::unique_lock lock(inbox_mutex_);
    const auto has_input = [this] {
        return inbox_.closed || !inbox_.tasks.empty() || !inbox_.messages.empty();
    };
    if (next_wake() == TimePoint::max()) {
        inbox_changed_.wait(lock, has_input);
    } else {
        inbox_changed_.wait_until(lock, next_wake(), has_input);
    }
    std::swap(input.messages, inbox_.messages);
    std::swap(input.tasks, inbox_.tasks);
    inbox_.message_bytes = 0;
    return !inbox_.closed;
}

void Runner::work(Inbox& input) {
    const auto now = SystemClock::instance().now();
    if (!node_ && now >= retry_at_) restart(now);
    if (node_) {
        node_->set_time(now);
        run_ticks(now);
        for (const auto& message : input.messages)
            node_->receive(message);
        check_join_progress(now, !input.messages.empty());
    }
    for (auto& task : input.tasks)
        task(node_.get(), rejection_);
    if (!node_) return;
    const auto processed = node_->process_ready();
    if (!processed.ok()) {
        fail(processed.error());
    } else if (node_->removed()) {
        log_warn("consensus", "peer_removed", "peer={}", store_->identity().peer.value);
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

/// Members reach a new peer only at its announced address, and nothing else reveals a wrong one.
void Runner::check_join_progress(TimePoint now, bool contacted) {
    if (contacted || !store_->hard_state().joining) warn_no_contact_at_ = TimePoint::max();
    if (now < warn_no_contact_at_) return;
    const auto wait = options_.tick * kNoContactTicks;
    log_warn("consensus", "joining_peer_unreachable",
             "uri={} seconds={} hint=no member has contacted this peer; check its URI",
             store_->identity().uri, std::chrono::ceil<std::chrono::seconds>(wait).count());
    warn_no_contact_at_ = now + wait;
}

void Runner::fail(const Error& error) {
    log_error("consensus", "consensus_failed", "error={}", describe(error));
    auto retry_at = TimePoint::max();
    // An entry that this build cannot decode would fail again, so only an upgrade helps.
    if (error.code != ErrorCode::kFormat) {
        ++attempt_;
        const auto factor = std::int64_t{1} << std::min<std::uint32_t>(attempt_ - 1, 16);
        retry_at =
            SystemClock::instance().now() + std::min<Duration>(kFirstBackoff * factor, kBackoffMax);
    }
    stop_with_state(ConsensusStatus::ThreadState::kStoppedWithError,
                    {ErrorCode::kInternal, "consensus has stopped: " + error.message}, retry_at);
}

void Runner::restart(TimePoint now) {
    retry_at_ = TimePoint::max();
    auto reopened = store_->reopen();
    if (reopened.ok()) {
        publish_recovered_state();
        auto node =
            Node::create({*store_, transport_, observer_, published_}, options_, Random::entropy());
        if (node.ok()) {
            node_ = std::move(*node);
            next_tick_ = healthy_since_ = now;
            rejection_ = {};
            log_info("consensus", "consensus_restarted", "attempt={}", attempt_);
            const std::lock_guard lock(status_mutex_);
            status_.thread_state = ConsensusStatus::ThreadState::kWorking;
            status_.thread_error.clear();
            status_retry_at_ = TimePoint::max();
            return;
        }
        reopened = node.error();
    }
    fail(reopened.error());
}

/// A write that reported a failure may still be durable, and no later entry would publish it.
void Runner::publish_recovered_state() {
    if (store_->applied() <= published_.get()->index) return;
    const auto snapshot =
        std::make_shared<const MetaSnapshot>(MetaSnapshot{store_->applied(), store_->state()});
    published_.set(snapshot);
    observer_.on_replaced(snapshot);
}

void Runner::stop_with_state(ConsensusStatus::ThreadState state, const Error& reason,
                             TimePoint retry_at) {
    rejection_ = reason;
    retry_at_ = retry_at;
    {
        const std::lock_guard lock(status_mutex_);
        status_.thread_state = state;
        status_.leader = {};
        status_.role.reset();
        status_.thread_error =
            state == ConsensusStatus::ThreadState::kStoppedWithError ? reason.message : "";
        status_retry_at_ = retry_at;
        status_attempt_ = attempt_;
    }
    // The status is updated first, so that the waiters see it when they fail.
    if (node_) node_->fail_all(reason);
    node_.reset();
}

void Runner::publish_status() {
    const std::lock_guard lock(status_mutex_);
    if (!node_) {
        status_.identity = store_->identity();
        return;
    }
    node_->describe(status_);
    if (node_->take_progress())
        status_.last_update_unix_ms = SystemClock::instance().wall_micros() / 1000;
}

ConsensusStatus Runner::status_at(const std::shared_ptr<const MetaSnapshot>& snapshot) const {
    ConsensusStatus status;
    {
        const std::lock_guard lock(status_mutex_);
        status = status_;
        if (status_retry_at_ != TimePoint::max()) {
            const auto remaining =
                std::max(Duration::zero(), status_retry_at_ - SystemClock::instance().now());
            status.thread_error +=
                fmt::format("; attempt {} failed, retrying in {} s", status_attempt_,
                            std::chrono::ceil<std::chrono::seconds>(remaining).count());
        }
    }
    status.applied = snapshot->index;
    status.pending = status.commit - std::min(status.commit, snapshot->index);
    return status;
}

ConsensusStatus Runner::hashed_status() const {
    const auto snapshot = published_.get();
    auto status = status_at(snapshot);
    {
        const std::lock_guard lock(status_mutex_);
        if (hashed_ == snapshot) status.state_hash = hash_;
    }
    if (status.state_hash == 0) {
        // Hash outside the lock, so that the consensus thread does not wait.
        status.state_hash = snapshot->state.hash();
        const std::lock_guard lock(status_mutex_);
        hash_ = status.state_hash;
        hashed_ = snapshot;
    }
    return status;
}

}  // namespace qdrantd::consensus
