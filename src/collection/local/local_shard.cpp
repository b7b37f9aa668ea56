// SPDX-License-Identifier: Apache-2.0
#include "collection/local/local_shard.hpp"

#include <future>
#include <thread>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "collection/local/replica_set_checks.hpp"
#include "collection/local/usage_meter.hpp"

namespace qdrantd::collection {

namespace {

/// A short search that takes this long has probably waited for the disk, and so will the next ones.
constexpr auto kStallThreshold = std::chrono::milliseconds(3);
constexpr auto kStallCooldown = std::chrono::seconds(1);

Error stopping() { return collection_closing(); }

/// Wraps `reply` so that the gate pass is held until the reply has been called.
template <typename T>
Reply<T> holding(Gate::Pass pass, Reply<T> reply) {
    return [pass = std::move(pass), reply = std::move(reply)](Result<T> result) mutable {
        reply(std::move(result));
        const auto released = std::move(pass);
    };
}

/// Malformed limits cannot occur here, because they are rejected when they are set.
model::StrictMode limits_of(const model::CollectionConfig& config) {
    const auto limits = model::parse_strict_mode(config.strict_mode_json);
    return limits.ok() ? *limits : model::StrictMode{};
}

/// A read together with its request, which determines the payload indexes that it needs.
template <typename Request, typename Work>
struct BoundRead {
    Request request;
    Work work;

    auto operator()(const shard::Shard& shard) const { return work(shard, request); }
    [[nodiscard]] bool needs_loading_index(const shard::Shard& shard) const {
        return shard.needs_loading_index(model::referenced_fields(request));
    }
};
template <typename Request, typename Work>
BoundRead(Request, Work) -> BoundRead<Request, Work>;

/// Blocks until the reply. A shard that stops still completes its outstanding replies.
template <typename Call>
Status wait_for_reply(Call call) {
    std::promise<Status> promise;
    call([&promise](Status status) { promise.set_value(std::move(status)); });
    return promise.get_future().get();
}

}  // namespace

LocalShard::LocalShard(shard::ShardOptions options, Replication replication, Executor& searchers,
                       std::shared_ptr<OpenShardCache> open_shards,
                       std::shared_ptr<UsageObserver> observer)
    : searchers_(searchers),
      replication_(std::move(replication)),
      open_shards_(std::move(open_shards)),
      observer_(std::move(observer)),
      options_(std::move(options)) {
    rates_.set(limits_of(options_.config));
    has_indexes_ = !options_.schema.empty();
}

LocalShard::~LocalShard() { stop(); }

Result<shard::Shard*> LocalShard::open() {
    if (auto* shard = opened_.load(std::memory_order_acquire)) return shard;
    const std::lock_guard lock(mutex_);
    if (shard_) return shard_.get();
    if (gate_.closed()) return stopping();
    OpenShardCache::Registration registration;
    if (open_shards_) {
        QD_ASSIGN(registration, open_shards_->enter(weak_from_this()));
    }
    if (replication_) options_.replication = replication_();
    auto options = options_;
    if (const auto last_report = std::exchange(*report_.lock(), std::nullopt);
        last_report && options.replication) {
        options.replication->start = last_report->start;
        options.replication->resumes_term = true;
    }
    if (options.must_exist && options.replication && may_begin_empty(*options.replication)) {
        // Its admission to the in-sync set may be in flight, based on what the lost files had
        // acknowledged.
        options.must_exist = false;
        options.replication->replaces_lost_files = true;
    }
    // If the replica is created empty in place of lost files, it must be fenced, even if no record
    // of those files remains.
    if (options.predates_process && options.replication && has_in_sync_peer(*options.replication))
        options.replication->replaces_lost_files = true;
    auto opened = shard::Shard::open(std::move(options));
    open_failure_.lock()->reset();
    if (!opened.ok())
        *open_failure_.lock() = {shard::ReplicaFault::Kind::kNotOpened, opened.error().message,
                                 false};
    QD_ASSIGN(shard_, std::move(opened));
    registration_ = std::move(registration);
    cached_info_.lock()->reset();
    publish_shard();
    return shard_.get();
}

Gate::Pass LocalShard::enter() {
    auto pass = gate_.enter();
    if (!open_shards_) return pass;
    const auto tick = open_shards_->tick();
    // Most uses find the current tick, and skipping the store avoids cache line contention.
    if (last_used_.load(std::memory_order_relaxed) != tick)
        last_used_.store(tick, std::memory_order_relaxed);
    return pass;
}

/// Wraps `reply` so that the shard is not evicted until it has been called.
template <typename T>
Reply<T> LocalShard::awaited(Reply<T> reply) {
    awaited_->fetch_add(1);
    return [awaited = awaited_, reply = std::move(reply)](Result<T> result) mutable {
        awaited->fetch_sub(1);
        reply(std::move(result));
    };
}

/// The gate is left before the reply, so that closing the collection can cancel the operation
/// instead of waiting for it.
template <typename T, typename Call>
void LocalShard::call_shard(Reply<T> reply, Call call) {
    auto pass = std::make_shared<Gate::Pass>(enter());
    if (!*pass) return reply(stopping());
    auto shared_reply = std::make_shared<Reply<T>>(std::move(reply));
    auto posted = searchers_.post([this, pass, shared_reply, call = std::move(call)]() mutable {
        auto shard = open();
        if (shard.ok()) {
            call(**shard, awaited(std::move(*shared_reply)));
        } else {
            (*shared_reply)(std::move(shard).error());
        }
        *pass = Gate::Pass();
    });
    if (!posted.ok()) (*shared_reply)(std::move(posted).error());
}

bool LocalShard::is_only_replica() const {
    if (!replication_) return true;
    const auto current = replication_();
    const auto report = shard_->report();
    return current && report && is_sole_primary(*current, report->start);
}

bool LocalShard::close_if_idle() {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock || !shard_ || gate_.closed() || !shard_->can_close_idle() || !is_only_replica())
        return false;
    const bool was_idle = gate_.run_if_empty([this] {
        idle_closed_.store(true);
        opened_.store(nullptr);
        replication_shard_.store(nullptr);
    });
    if (!was_idle) return false;
    auto info = shard_->info();
    if (awaited_->load() > 0 || info.optimizing || !info.failure.empty() ||
        !shard_->can_close_idle() || !is_only_replica()) {
        publish_shard();
        return false;
    }
    *report_.lock() = shard_->report();
    *cached_info_.lock() = std::make_shared<const shard::ShardInfo>(std::move(info));
    shard_->close_idle();
    shard_.reset();
    registration_ = {};
    log_debug("collection", "idle_shard_closed", "directory={}", options_.directory);
    return true;
}

/// Publishes the shard to replication first, then to readers.
void LocalShard::publish_shard() {
    replication_shard_.store(shard_.get(), std::memory_order_release);
    idle_closed_.store(false);
    // Catch up on changes to the replica set that arrived while the shard was closed, before any
    // read.
    if (const auto current = replication_ ? replication_() : std::nullopt)
        shard_->set_replicas(current->set);
    opened_.store(shard_.get(), std::memory_order_release);
}

std::size_t LocalShard::open_files() {
    const auto pass = gate_.enter();
    const auto* shard = pass ? opened_.load() : nullptr;
    return shard == nullptr ? 0 : shard->open_files();
}

bool LocalShard::is_pinned_open() const {
    const auto current = replication_ ? replication_() : std::nullopt;
    return current && current->set.replicas.size() > 1;
}

Result<shard::SnapshotFileList> LocalShard::snapshot(
    const std::string& directory, const std::function<Status()>& check_cancelled) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(auto* shard, open());
    return shard->snapshot(directory, check_cancelled);
}

Status LocalShard::checkpoint_for_snapshot() {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(auto* shard, open());
    return shard->checkpoint_for_snapshot();
}

Status LocalShard::link_snapshot(const std::string& directory, Deadline deadline) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(auto* shard, open());
    return shard->link_snapshot(directory, deadline);
}

Status LocalShard::install(const std::string& snapshot, const replication::SnapshotPosition& mark,
                           const shard::SnapshotTarget& target) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(auto* shard, open());
    QD_TRY(
        wait_for_reply([&](Reply<void> reply) { shard->begin_install(mark, std::move(reply)); }));
    auto installed = shard::install_snapshot(snapshot, target);
    auto opened = wait_for_reply(
        [&](Reply<void> reply) { shard->end_install(installed.ok(), std::move(reply)); });
    return installed.ok() ? opened : installed;
}

void LocalShard::stop() {
    // Requests that wait for an index would keep the gate from closing.
    if_open([](shard::Shard& shard) { shard.stop_waiting_for_index(); });
    gate_.close();
    const std::lock_guard lock(mutex_);
    if (shard_) shard_->stop();
    registration_ = {};
}

void LocalShard::abandon() {
    if_open([](shard::Shard& shard) { shard.stop_waiting_for_index(); });
    gate_.close();
    const std::lock_guard lock(mutex_);
    if (shard_) shard_->abandon();
    registration_ = {};
}

/// Runs `work(shard)` and replies with its result.
template <typename T, typename Work>
void LocalShard::run(Executor& on, Deadline deadline, Reply<T> reply, Work work) {
    auto pass = enter();
    if (!pass) return reply(stopping());
    // The reply is shared because the pool destroys a task that it rejects.
    auto shared_reply = std::make_shared<Reply<T>>(holding(std::move(pass), std::move(reply)));
    auto posted = on.post([this, shared_reply, deadline, work = std::move(work)]() mutable {
        if (deadline.passed()) {
            (*shared_reply)(
                Error{ErrorCode::kTimeout, "the request waited in the queue past its deadline"});
            return;
        }
        auto shard = open();
        if (!shard.ok()) return (*shared_reply)(std::move(shard).error());
        reply_when_loaded<T>(**shard, deadline, shared_reply, std::move(work));
    });
    if (!posted.ok()) (*shared_reply)(std::move(posted).error());
}

/// Runs `work` now, unless it needs a payload index that is still loading. In that case the work is
/// posted again later, and the thread is free for other searches.
template <typename T, typename Work>
void LocalShard::reply_when_loaded(shard::Shard& shard, Deadline deadline,
                                   const std::shared_ptr<Reply<T>>& shared_reply, Work work) {
    if constexpr (requires { work.needs_loading_index(shard); }) {
        if (work.needs_loading_index(shard)) {
            return shard.when_loaded(deadline, [this, &shard, shared_reply,
                                                work = std::move(work)](Status loaded) mutable {
                if (!loaded.ok()) return (*shared_reply)(std::move(loaded).error());
                auto posted = searchers_.post([&shard, shared_reply, work = std::move(work)] {
                    (*shared_reply)(catch_out_of_memory([&] { return work(shard); }));
                });
                if (!posted.ok()) (*shared_reply)(std::move(posted).error());
            });
        }
    }
    (*shared_reply)(catch_out_of_memory([&] { return work(shard); }));
}

/// Like run(), but a replica first passes the read barrier, which confirms that it has every
/// acknowledged write. The barrier is skipped if the caller allows stale reads.
template <typename T, typename Work>
void LocalShard::read(Executor& on, ReadOptions options, Reply<T> reply, Work work) {
    if (!replication_ || options.stale_allowed)
        return run<T>(on, options.deadline, std::move(reply), std::move(work));
    auto pass = enter();
    if (!pass) return reply(stopping());
    auto shared_reply = std::make_shared<Reply<T>>(holding(std::move(pass), std::move(reply)));
    auto posted = on.post(
        [this, shared_reply, deadline = options.deadline, work = std::move(work)]() mutable {
            auto shard = open();
            if (!shard.ok()) return (*shared_reply)(std::move(shard).error());
            read_after_barrier<T>(**shard, deadline, shared_reply, std::move(work));
        });
    if (!posted.ok()) (*shared_reply)(std::move(posted).error());
}

namespace {

/// Distinguishes a failed replica from one that is merely behind and is worth waiting for.
Error barrier_error(const shard::Shard& shard) {
    if (auto sizes = shard.sizes(); !sizes.ok()) return std::move(sizes).error();
    return {ErrorCode::kPreconditionFailed,
            "this replica cannot confirm that it has every acknowledged write"};
}

}  // namespace

template <typename T, typename Work>
void LocalShard::read_after_barrier(shard::Shard& shard, Deadline deadline,
                                    const std::shared_ptr<Reply<T>>& shared_reply, Work work) {
    const auto caller = std::this_thread::get_id();
    shard.wait_until_applied(deadline, [this, &shard, caller, deadline, shared_reply,
                                        work = std::move(work)](Result<bool> caught_up) mutable {
        // A read that arrives after its deadline says nothing about the replica; it times out
        // below.
        const bool arrived_late = std::this_thread::get_id() == caller && deadline.passed();
        if (!arrived_late && (!caught_up.ok() || !*caught_up))
            return (*shared_reply)(barrier_error(shard));
        auto run_read = [this, &shard, shared_reply, deadline, work = std::move(work)]() mutable {
            if (deadline.passed()) {
                (*shared_reply)(Error{ErrorCode::kTimeout,
                                      "the request waited for the replica past its deadline"});
                return;
            }
            reply_when_loaded<T>(shard, deadline, shared_reply, std::move(work));
        };
        if (std::this_thread::get_id() == caller) return run_read();
        auto posted = searchers_.post(std::move(run_read));
        if (!posted.ok()) (*shared_reply)(std::move(posted).error());
    });
}

template <typename Action>
bool LocalShard::if_open(Action action) {
    const auto pass = gate_.enter();
    auto* shard = pass ? replication_shard_.load(std::memory_order_acquire) : nullptr;
    if (shard == nullptr) return false;
    action(*shard);
    return true;
}

void LocalShard::receive(replication::Message message) {
    if_open([&](shard::Shard& shard) { shard.receive(std::move(message)); });
}

void LocalShard::set_replicas(const replication::ReplicaSet& set) {
    const bool was_open = if_open([&](shard::Shard& shard) { shard.set_replicas(set); });
    // A shard with other replicas must stay open.
    if (!was_open && idle_closed_.load() && set.replicas.size() > 1) wake();
}

void LocalShard::wake() {
    auto pass = std::make_shared<Gate::Pass>(enter());
    if (!*pass) return;
    const auto posted = searchers_.post([this, pass] {
        wake_again_.store(!open().ok());
        *pass = Gate::Pass();
    });
    if (!posted.ok()) wake_again_.store(true);
}

void LocalShard::set_quorum_available(bool available) {
    if_open([&](shard::Shard& shard) { shard.set_quorum_available(available); });
}

std::optional<replication::ReplicaReport> LocalShard::report() {
    if (wake_again_.exchange(false)) wake();
    std::optional<replication::ReplicaReport> report;
    const bool was_open = if_open([&](const shard::Shard& shard) { report = shard.report(); });
    // Nothing has changed since the eviction.
    if (!was_open && !gate_.closed()) report = *report_.read();
    return report;
}

Result<shard::ChangedPoints> LocalShard::changed_since(OpSeq seq) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(const auto* shard, open());
    return shard->changed_since(seq);
}

std::optional<std::uint64_t> LocalShard::unindexed_vectors() {
    std::optional<std::uint64_t> unindexed_vectors;
    if_open([&](const shard::Shard& shard) { unindexed_vectors = shard.unindexed_vectors(); });
    return unindexed_vectors;
}

void LocalShard::transfer_leadership(PeerId target, Reply<void> reply) {
    if (!if_open([&](shard::Shard& shard) { shard.transfer_leadership(target, std::move(reply)); }))
        reply(stopping());
}

void LocalShard::pin(PeerId target, Reply<replication::SnapshotPosition> reply) {
    if (!if_open([&](shard::Shard& shard) { shard.pin(target, std::move(reply)); }))
        reply(stopping());
}

void LocalShard::unpin(PeerId target) {
    if_open([&](shard::Shard& shard) { shard.unpin(target); });
}

void LocalShard::become_degraded_primary(Epoch epoch, Reply<void> reply) {
    if (!if_open(
            [&](shard::Shard& shard) { shard.become_degraded_primary(epoch, std::move(reply)); }))
        reply(stopping());
}

std::optional<shard::DegradedStatus> LocalShard::degraded_mode() {
    std::optional<shard::DegradedStatus> degraded_mode;
    if_open([&](const shard::Shard& shard) { degraded_mode = shard.degraded_mode(); });
    return degraded_mode;
}

std::optional<replication::DivergentRange> LocalShard::divergence() {
    std::optional<replication::DivergentRange> divergence;
    if_open([&](const shard::Shard& shard) { divergence = shard.divergence(); });
    return divergence;
}

Result<shard::DivergentLogPage> LocalShard::read_divergent_log(shard::DivergentLogCursor from,
                                                               std::size_t bytes) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(const auto* shard, open());
    return shard->read_divergent_log(from, bytes);
}

void LocalShard::divergence_merged() {
    if_open([](shard::Shard& shard) { shard.divergence_merged(); });
}

void LocalShard::merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
                       Reply<shard::MergeOutcome> reply) {
    const bool was_open = if_open([&](shard::Shard& shard) {
        shard.merge(std::move(entries), id, deadline, std::move(reply));
    });
    if (!was_open) reply(stopping());
}

void LocalShard::digest(Reply<shard::StateDigest> reply) {
    call_shard<shard::StateDigest>(std::move(reply), [](shard::Shard& shard, auto on_done) {
        shard.digest(std::move(on_done));
    });
}

void LocalShard::digest_at(OpSeq seq, Reply<shard::StateDigest> reply) {
    if (!if_open([&](shard::Shard& shard) { shard.digest_at(seq, std::move(reply)); }))
        reply(stopping());
}

std::optional<shard::ReplicaCorruption> LocalShard::corruption() {
    std::optional<shard::ReplicaCorruption> corruption;
    if_open([&](const shard::Shard& shard) { corruption = shard.corruption(); });
    return corruption;
}

void LocalShard::report_corruption(const Error& reason) {
    if_open([&](shard::Shard& shard) { shard.report_corruption(reason); });
}

std::optional<shard::ReplicaFault> LocalShard::fault() {
    auto fault = *open_failure_.read();
    if_open([&](const shard::Shard& shard) { fault = shard.fault(); });
    return fault;
}

/// A write costs one token per point. The points that a filter selects are counted first.
struct LocalShard::Cost {
    std::optional<std::uint64_t> point_count;
    model::CountRequest count_request;
};

LocalShard::Cost LocalShard::cost_of(const model::UpdateOperation& operation) const {
    if (!rates_.limits_writes()) return {0, {}};
    if (const auto point_count = explicit_point_count(operation)) return {point_count, {}};
    return {std::nullopt, {*selector_filter(operation), false}};
}

void LocalShard::charge(Cost cost, Deadline deadline, UniqueFunction<void(Status)> then) {
    if (cost.point_count) {
        then(*cost.point_count == 0 ? Status() : rates_.charge_write(*cost.point_count));
        return;
    }
    run<std::uint64_t>(
        searchers_, deadline,
        [this, then = std::move(then)](Result<std::uint64_t> points) mutable {
            then(points.ok() ? rates_.charge_write(std::max<std::uint64_t>(*points, 1))
                             : Status(std::move(points).error()));
        },
        BoundRead{std::move(cost.count_request),
                  [deadline](const auto& shard, const auto& count_request) {
                      return shard.count(count_request, deadline, true);
                  }});
}

bool LocalShard::has_unapplied_entries() {
    // A redirected read would be charged to the primary's rate limit instead of this replica's.
    if (rates_.limits_reads()) return false;
    bool has_unapplied_entries = false;
    if_open(
        [&](const shard::Shard& shard) { has_unapplied_entries = shard.has_unapplied_entries(); });
    return has_unapplied_entries;
}

void LocalShard::update(model::UpdateOperation operation, WriteOptions options,
                        Reply<model::UpdateResult> reply) {
    auto cost = cost_of(operation);
    charge(std::move(cost), options.deadline,
           [this, operation = std::move(operation), options,
            reply = std::move(reply)](Status charged) mutable {
               if (!charged.ok()) return reply(std::move(charged).error());
               submit(std::move(operation), options, std::move(reply));
           });
}

void LocalShard::reserve(const model::UpdateOperation& operation, Deadline deadline,
                         Reply<std::unique_ptr<shard::UpdatePermit>> reply) {
    charge(cost_of(operation), deadline,
           [this, bytes = shard::update_bytes(operation), deadline,
            reply = std::move(reply)](Status charged) mutable {
               if (!charged.ok()) return reply(std::move(charged).error());
               reserve_queue_permit(bytes, deadline, std::move(reply));
           });
}

void LocalShard::submit(model::UpdateOperation operation, WriteOptions options,
                        Reply<model::UpdateResult> reply) {
    auto pass = enter();
    if (!pass) return reply(stopping());
    reply = metered_write(observer_, operation, has_indexes_, std::move(reply));
    if (options.routing_version != 0) {
        if (auto entered = fence_->enter(options.routing_version); !entered.ok())
            return reply(std::move(entered).error());
        reply = [fence = fence_, version = options.routing_version,
                 reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
            fence->leave(version);
            reply(std::move(result));
        };
    }
    if (auto* shard = opened_.load(std::memory_order_acquire); shard && replication_) {
        // The write may wait a long time for other replicas. Closing the collection completes it.
        shard->update(std::move(operation), options, awaited(std::move(reply)));
        return;
    }
    if (replication_) {
        return call_shard<model::UpdateResult>(
            std::move(reply),
            [operation = std::move(operation), options](shard::Shard& shard, auto on_done) mutable {
                shard.update(std::move(operation), options, std::move(on_done));
            });
    }
    auto on_done = holding(std::move(pass), std::move(reply));
    if (auto* shard = opened_.load(std::memory_order_acquire)) {
        shard->update(std::move(operation), options, std::move(on_done));
        return;
    }
    auto held = std::make_shared<Reply<model::UpdateResult>>(std::move(on_done));
    auto posted =
        searchers_.post([this, held, operation = std::move(operation), options]() mutable {
            auto shard = open();
            if (!shard.ok()) return (*held)(std::move(shard).error());
            (*shard)->update(std::move(operation), options, std::move(*held));
        });
    if (!posted.ok()) (*held)(std::move(posted).error());
}

/// Holds a gate pass, so that closing the shard waits for the update.
class LocalShard::QueuePermit final : public shard::UpdatePermit {
  public:
    QueuePermit(Gate::Pass pass, std::unique_ptr<shard::UpdatePermit> permit,
                std::shared_ptr<UsageObserver> observer, bool indexed)
        : pass_(std::move(pass)),
          permit_(std::move(permit)),
          observer_(std::move(observer)),
          indexed_(indexed) {}
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        reply = metered_write(observer_, operation, indexed_, std::move(reply));
        permit_->update(std::move(operation), options, holding(std::move(pass_), std::move(reply)));
    }

  private:
    Gate::Pass pass_;  // released after the permit
    std::unique_ptr<shard::UpdatePermit> permit_;
    const std::shared_ptr<UsageObserver> observer_;
    const bool indexed_;
};

void LocalShard::reserve_queue_permit(std::size_t bytes, Deadline deadline,
                                      Reply<std::unique_ptr<shard::UpdatePermit>> reply) {
    auto pass = enter();
    if (!pass) return reply(stopping());
    Reply<std::unique_ptr<shard::UpdatePermit>> on_done =
        [pass = std::move(pass), observer = observer_, indexed = has_indexes_.load(),
         reply = std::move(reply)](Result<std::unique_ptr<shard::UpdatePermit>> permit) mutable {
            if (permit.ok()) {
                reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<QueuePermit>(
                    std::move(pass), std::move(*permit), std::move(observer), indexed)));
            } else {
                reply(std::move(permit).error());
                const auto released = std::move(pass);
            }
        };
    if (auto* shard = opened_.load(std::memory_order_acquire)) {
        shard->reserve(bytes, deadline, std::move(on_done));
        return;
    }
    auto held = std::make_shared<Reply<std::unique_ptr<shard::UpdatePermit>>>(std::move(on_done));
    auto posted = searchers_.post([this, held, bytes, deadline]() mutable {
        auto shard = open();
        if (shard.ok()) {
            (*shard)->reserve(bytes, deadline, std::move(*held));
        } else {
            (*held)(std::move(shard).error());
        }
    });
    if (!posted.ok()) (*held)(std::move(posted).error());
}

template <typename T, typename Request, typename Work>
void LocalShard::metered(Executor& on, std::string_view name, std::uint64_t cost, Request request,
                         ReadOptions options, Reply<T> reply, Work work) {
    auto charged = [this, name, cost, options, work](const shard::Shard& shard,
                                                     const Request& input) -> Result<T> {
        // Charge after the read barrier, so that an attempt that moves to another replica is free.
        QD_TRY(rates_.charge_read(cost));
        MeteredShard metering{observer_.get(), options.report.get(), {}, options_.id, [this] {
                                  const std::lock_guard lock(mutex_);
                                  return options_.schema;
                              }};
        if (metering.stage != nullptr && replication_) {
            if (const auto current = replication_()) metering.peer = current->self;
        }
        return metered_read(metering, name, input, [&](model::ReadReport* report) {
            return work(shard, input, options, *report);
        });
    };
    read<T>(on, options, std::move(reply), BoundRead{std::move(request), std::move(charged)});
}

bool LocalShard::is_short_query(const model::QueryRequest& request) {
    if (SystemClock::instance().now() < stalled_until_.load()) return false;
    const auto* shard = opened_.load(std::memory_order_acquire);
    return shard != nullptr && shard->is_cheap(request);
}

void LocalShard::query(model::QueryRequest request, ReadOptions options,
                       Reply<std::vector<model::ScoredPoint>> reply) {
    const auto cost = query_cost(request);
    const auto started_at = SystemClock::instance().now();
    const auto pass = gate_.enter();  // keeps the shard alive for this call
    const bool runs_inline =
        options.may_run_inline && pass && EventThread::is_current() && is_short_query(request);
    auto& on = runs_inline ? static_cast<Executor&>(inline_executor_) : searchers_;
    metered(on, "query", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& input, const auto& opts, auto& report) {
                return shard.query(input, opts.deadline, opts.room.get(), &report);
            });
    const auto now = SystemClock::instance().now();
    if (runs_inline && now - started_at > kStallThreshold)
        stalled_until_.store(now + kStallCooldown);
}

/// Charges the conditions of the IDF corpus filter, which may read every payload before the query
/// that follows meets the rate limit. Without that filter, the charge of the query covers this
/// read.
void LocalShard::term_statistics(model::QueryRequest request, ReadOptions options,
                                 Reply<model::TermStatistics> reply) {
    const auto cost = model::count_conditions(request.params.idf_corpus);
    auto work = [this, cost, deadline = options.deadline](
                    const shard::Shard& shard,
                    const model::QueryRequest& input) -> Result<model::TermStatistics> {
        QD_TRY(rates_.charge_read(cost));
        return shard.term_statistics(input, deadline);
    };
    read(searchers_, std::move(options), std::move(reply), BoundRead{std::move(request), work});
}

void LocalShard::retrieve(model::RetrieveRequest request, ReadOptions options,
                          Reply<std::vector<model::Record>> reply) {
    const auto cost = request.ids.size();
    metered(searchers_, "retrieve", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& input, const auto& opts, auto& report) {
                return shard.retrieve(input, opts.deadline, opts.room.get(), opts.include_deferred,
                                      &report);
            });
}

void LocalShard::scroll(model::ScrollRequest request, ReadOptions options,
                        Reply<model::ScrollPage> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "scroll", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& input, const auto& opts, auto& report) {
                return shard.scroll(input, opts.deadline, opts.room.get(), opts.include_deferred,
                                    &report);
            });
}

void LocalShard::count(model::CountRequest request, ReadOptions options,
                       Reply<std::uint64_t> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "count", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& input, const auto& opts, auto& report) {
                return shard.count(input, opts.deadline, opts.include_deferred, &report);
            });
}

void LocalShard::facet(model::FacetRequest request, ReadOptions options,
                       Reply<std::vector<model::FacetHit>> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "facet", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& input, const auto& opts, auto& report) {
                return shard.facet(input, opts.deadline, opts.room.get(), &report);
            });
}

/// True if no other replica can have accepted a write that this one does not know about.
bool LocalShard::is_leased() const {
    const auto current = replication_ ? replication_() : std::nullopt;
    return !current || current->port->lease_valid();
}

void LocalShard::info(ReadOptions options, Reply<shard::ShardInfo> reply) {
    if (const auto cached = *cached_info_.read(); cached && (options.stale_allowed || is_leased()))
        return reply(*cached);
    read<shard::ShardInfo>(
        searchers_, options, std::move(reply),
        [](const shard::Shard& shard) -> Result<shard::ShardInfo> { return shard.info(); });
}

void LocalShard::sizes(ReadOptions options, Reply<model::StoredSizes> reply) {
    read<model::StoredSizes>(searchers_, options, std::move(reply),
                             [](const shard::Shard& shard) { return shard.sizes(); });
}

void LocalShard::memory(Deadline deadline, Reply<model::MemoryReport> reply) {
    run<model::MemoryReport>(searchers_, deadline, std::move(reply),
                             [](const shard::Shard& shard) { return shard.memory(); });
}

void LocalShard::set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields) {
    const auto pass = gate_.enter();
    if (!pass) return;
    const std::lock_guard lock(mutex_);
    options_.schema = fields;
    has_indexes_ = !fields.empty();
    cached_info_.lock()->reset();
    if (shard_) shard_->set_field_indexes(fields);
}

void LocalShard::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                              Deadline /*deadline*/, Reply<OpSeq> reply) {
    call_shard<OpSeq>(std::move(reply), [path, schema](shard::Shard& shard, auto on_done) {
        shard.when_indexed(path, schema, std::move(on_done));
    });
}

void LocalShard::set_config(const model::CollectionConfig& config) {
    const auto pass = gate_.enter();
    if (!pass) return;
    rates_.set(limits_of(config));
    const std::lock_guard lock(mutex_);
    options_.config = config;
    cached_info_.lock()->reset();
    if (shard_) shard_->set_config(config);
}

}  // namespace qdrantd::collection
