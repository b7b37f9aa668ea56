// SPDX-License-Identifier: Apache-2.0
#include "collection/local/local_shard.hpp"

#include <future>
#include <thread>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "collection/local/usage_meter.hpp"

namespace qdrantd::collection {

namespace {

/// A short search that takes so long has waited, for a disk most likely; others will, too.
constexpr auto kStall = std::chrono::milliseconds(3);
constexpr auto kStallsFor = std::chrono::seconds(1);

Error stopping() { return collection_closing(); }

/// `reply`, keeping the gate open until it was called.
template <typename T>
Reply<T> holding(Gate::Pass pass, Reply<T> reply) {
    return [pass = std::move(pass), reply = std::move(reply)](Result<T> result) mutable {
        reply(std::move(result));
        const auto left = std::move(pass);
    };
}

/// Limits that do not read were refused when they were set.
model::StrictMode limits_of(const model::CollectionConfig& config) {
    const auto limits = model::parse_strict_mode(config.strict_mode_json);
    return limits.ok() ? *limits : model::StrictMode{};
}

/// A read with what it asks for.
template <typename Request, typename Work>
struct Asking {
    Request request;
    Work work;

    auto operator()(const shard::Shard& shard) const { return work(shard, request); }
    [[nodiscard]] bool needs_loading_index(const shard::Shard& shard) const {
        return shard.needs_loading_index(model::referenced_fields(request));
    }
};
template <typename Request, typename Work>
Asking(Request, Work) -> Asking<Request, Work>;

/// Waits for an answer that comes: the shard answers what it still has when it stops.
template <typename Ask>
Status told_by(Ask call_shard) {
    std::promise<Status> told;
    call_shard([&told](Status status) { told.set_value(std::move(status)); });
    return told.get_future().get();
}

/// A copy that is not in sync may begin with nothing: the others have it all.
bool may_begin_empty(const shard::ReplicationOptions& replication) {
    const auto* copy = replication.set.find(replication.self);
    if (copy == nullptr || copy->in_sync) return false;
    return copy->is_catching_up() || copy->incarnation == replication::Incarnation(1);
}

/// Another copy in sync has what this one may have lost.
bool has_in_sync_peer(const shard::ReplicationOptions& replication) {
    const auto& set = replication.set;
    return set.in_sync_count() > (set.in_sync(replication.self) ? 1U : 0U);
}

/// This copy is all there is of the shard, and was promoted as the one that `start` names.
bool reigns_alone(const shard::ReplicationOptions& now, replication::ProcessStart start) {
    const auto& set = now.set;
    return set.replicas.size() == 1 && set.in_sync(now.self) && set.primary == now.self &&
           set.primary_start == start;
}

}  // namespace

LocalShard::LocalShard(shard::ShardOptions options, Replication replication, Executor& searchers,
                       std::shared_ptr<OpenShardCache> open_shards, std::shared_ptr<UsageObserver> watch)
    : searchers_(searchers),
      replication_(std::move(replication)),
      open_shards_(std::move(open_shards)),
      observer_(std::move(watch)),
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
    OpenShardCache::Registration place;
    if (open_shards_) {
        QD_ASSIGN(place, open_shards_->enter(weak_from_this()));
    }
    if (replication_) options_.replication = replication_();
    auto options = options_;
    if (const auto rested = std::exchange(*report_.lock(), std::nullopt);
        rested && options.replication) {
        options.replication->start = rested->start;
        options.replication->resumes_term = true;
    }
    if (options.must_exist && options.replication && may_begin_empty(*options.replication)) {
        // Its admission may be on the way, by what the lost files answered.
        options.must_exist = false;
        options.replication->replaces_lost_files = true;
    }
    // Made empty in place of lost files, it doubts, whatever record of them is left.
    if (options.predates_process && options.replication && has_in_sync_peer(*options.replication))
        options.replication->replaces_lost_files = true;
    auto opened = shard::Shard::open(std::move(options));
    open_failure_.lock()->reset();
    if (!opened.ok())
        *open_failure_.lock() = {shard::ReplicaFault::Kind::kNotOpened, opened.error().message, false};
    QD_ASSIGN(shard_, std::move(opened));
    registration_ = std::move(place);
    cached_info_.lock()->reset();
    publish_shard();
    return shard_.get();
}

Gate::Pass LocalShard::enter() {
    auto pass = gate_.enter();
    if (!open_shards_) return pass;
    const auto tick = open_shards_->tick();
    // Most uses find it noted, and leave the cache line to others.
    if (last_used_.load(std::memory_order_relaxed) != tick)
        last_used_.store(tick, std::memory_order_relaxed);
    return pass;
}

/// `reply`, until which the shard is not closed for others.
template <typename T>
Reply<T> LocalShard::awaited(Reply<T> reply) {
    awaited_->fetch_add(1);
    return [awaited = awaited_, reply = std::move(reply)](Result<T> result) mutable {
        awaited->fetch_sub(1);
        reply(std::move(result));
    };
}

/// The gate is left before the answer comes, so that closing the collection ends what it waits for.
template <typename T, typename Ask>
void LocalShard::call_shard(Reply<T> reply, Ask call_shard) {
    auto pass = std::make_shared<Gate::Pass>(enter());
    if (!*pass) {
        reply(stopping());
        return;
    }
    auto answer = std::make_shared<Reply<T>>(std::move(reply));
    auto posted = searchers_.post([this, pass, answer, call_shard = std::move(call_shard)]() mutable {
        auto shard = open();
        if (shard.ok()) {
            call_shard(**shard, awaited(std::move(*answer)));
        } else {
            (*answer)(std::move(shard).error());
        }
        *pass = Gate::Pass();
    });
    if (!posted.ok()) (*answer)(std::move(posted).error());
}

bool LocalShard::is_only_replica() const {
    if (!replication_) return true;
    const auto now = replication_();
    const auto report = shard_->report();
    return now && report && reigns_alone(*now, report->start);
}

bool LocalShard::close_if_idle() {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock || !shard_ || gate_.closed() || !shard_->can_close_idle() || !is_only_replica()) return false;
    const bool left = gate_.run_if_empty([this] {
        idle_closed_.store(true);
        opened_.store(nullptr);
        replication_shard_.store(nullptr);
    });
    if (!left) return false;
    auto info = shard_->info();
    if (awaited_->load() > 0 || info.optimizing || !info.failure.empty() || !shard_->can_close_idle() ||
        !is_only_replica()) {
        publish_shard();
        return false;
    }
    *report_.lock() = shard_->report();
    *cached_info_.lock() = std::make_shared<const shard::ShardInfo>(std::move(info));
    shard_->close_idle();
    shard_.reset();
    registration_ = {};
    log_debug("collection", "idle_shard_closed", "folder={}", options_.directory);
    return true;
}

/// To who tells it, then to who uses it.
void LocalShard::publish_shard() {
    replication_shard_.store(shard_.get(), std::memory_order_release);
    idle_closed_.store(false);
    // What changed before it could be told; nobody reads before that.
    if (const auto now = replication_ ? replication_() : std::nullopt)
        shard_->set_replicas(now->set);
    opened_.store(shard_.get(), std::memory_order_release);
}

std::size_t LocalShard::open_files() {
    const auto pass = gate_.enter();
    const auto* shard = pass ? opened_.load() : nullptr;
    return shard == nullptr ? 0 : shard->open_files();
}

bool LocalShard::is_pinned_open() const {
    const auto now = replication_ ? replication_() : std::nullopt;
    return now && now->set.replicas.size() > 1;
}

Result<shard::SnapshotFileList> LocalShard::snapshot(const std::string& directory,
                                                 const std::function<Status()>& check_cancelled) {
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
                           const shard::SnapshotTarget& home) {
    const auto pass = enter();
    if (!pass) return stopping();
    QD_ASSIGN(auto* shard, open());
    QD_TRY(told_by([&](Reply<void> reply) { shard->begin_install(mark, std::move(reply)); }));
    auto installed = shard::install_snapshot(snapshot, home);
    auto opened =
        told_by([&](Reply<void> reply) { shard->end_install(installed.ok(), std::move(reply)); });
    return installed.ok() ? opened : installed;
}

void LocalShard::stop() {
    // Who waits for an index would keep the gate.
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

/// Runs `work(shard)` and answers with what it returns.
template <typename T, typename Work>
void LocalShard::run(Executor& on, Deadline deadline, Reply<T> reply, Work work) {
    auto pass = enter();
    if (!pass) return reply(stopping());
    // Shared, for the pool destroys a task that it refuses.
    auto answer = std::make_shared<Reply<T>>(holding(std::move(pass), std::move(reply)));
    auto posted = on.post([this, answer, deadline, work = std::move(work)]() mutable {
        if (deadline.passed()) {
            (*answer)(
                Error{ErrorCode::kTimeout, "the request waited in the queue past its deadline"});
            return;
        }
        auto shard = open();
        if (!shard.ok()) return (*answer)(std::move(shard).error());
        reply_when_loaded<T>(**shard, deadline, answer, std::move(work));
    });
    if (!posted.ok()) (*answer)(std::move(posted).error());
}

/// Answers now, unless `work` needs a payload index that is still being loaded: then the thread
/// goes on with other searches until it is there.
template <typename T, typename Work>
void LocalShard::reply_when_loaded(shard::Shard& shard, Deadline deadline,
                               const std::shared_ptr<Reply<T>>& answer, Work work) {
    if constexpr (requires { work.needs_loading_index(shard); }) {
        if (work.needs_loading_index(shard)) {
            return shard.when_loaded(
                deadline, [this, &shard, answer, work = std::move(work)](Status loaded) mutable {
                    if (!loaded.ok()) return (*answer)(std::move(loaded).error());
                    auto posted = searchers_.post([&shard, answer, work = std::move(work)] {
                        (*answer)(catch_out_of_memory([&] { return work(shard); }));
                    });
                    if (!posted.ok()) (*answer)(std::move(posted).error());
                });
        }
    }
    (*answer)(catch_out_of_memory([&] { return work(shard); }));
}

/// run() of a read. A copy of a replicated shard answers once it is known to have every
/// acknowledged write; where that cannot be known, from what is there, if the caller allows it.
template <typename T, typename Work>
void LocalShard::read(Executor& on, ReadOptions options, Reply<T> reply, Work work) {
    if (!replication_ || options.stale_allowed)
        return run<T>(on, options.deadline, std::move(reply), std::move(work));
    auto pass = enter();
    if (!pass) return reply(stopping());
    auto answer = std::make_shared<Reply<T>>(holding(std::move(pass), std::move(reply)));
    auto posted =
        on.post([this, answer, deadline = options.deadline, work = std::move(work)]() mutable {
            auto shard = open();
            if (!shard.ok()) {
                (*answer)(std::move(shard).error());
                return;
            }
            read_after_barrier<T>(**shard, deadline, answer, std::move(work));
        });
    if (!posted.ok()) (*answer)(std::move(posted).error());
}

namespace {

/// A copy that has failed is not worth waiting for, which one that has not settled is.
Error why_unsettled(const shard::Shard& shard) {
    if (auto sizes = shard.sizes(); !sizes.ok()) return std::move(sizes).error();
    return {ErrorCode::kPreconditionFailed,
            "this replica cannot show that it has every acknowledged write"};
}

}  // namespace

template <typename T, typename Work>
void LocalShard::read_after_barrier(shard::Shard& shard, Deadline deadline,
                              const std::shared_ptr<Reply<T>>& answer, Work work) {
    const auto asker = std::this_thread::get_id();
    shard.wait_until_applied(deadline, [this, &shard, asker, deadline, answer,
                            work = std::move(work)](Result<bool> settled) mutable {
        if (!settled.ok() || !*settled) {
            (*answer)(why_unsettled(shard));
            return;
        }
        auto answer_now = [this, &shard, answer, deadline, work = std::move(work)]() mutable {
            if (deadline.passed()) {
                (*answer)(Error{ErrorCode::kTimeout,
                                "the request waited for the replica past its deadline"});
                return;
            }
            reply_when_loaded<T>(shard, deadline, answer, std::move(work));
        };
        if (std::this_thread::get_id() == asker) return answer_now();
        auto posted = searchers_.post(std::move(answer_now));
        if (!posted.ok()) (*answer)(std::move(posted).error());
    });
}

template <typename Tell>
bool LocalShard::if_open(Tell tell) {
    const auto pass = gate_.enter();
    auto* shard = pass ? replication_shard_.load(std::memory_order_acquire) : nullptr;
    if (shard == nullptr) return false;
    tell(*shard);
    return true;
}

void LocalShard::receive(replication::Message message) {
    if_open([&](shard::Shard& shard) { shard.receive(std::move(message)); });
}

void LocalShard::set_replicas(const replication::ReplicaSet& set) {
    const bool told = if_open([&](shard::Shard& shard) { shard.set_replicas(set); });
    // It has others to work with now.
    if (!told && idle_closed_.load() && set.replicas.size() > 1) wake();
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

void LocalShard::set_quorum_available(bool seen) {
    if_open([&](shard::Shard& shard) { shard.set_quorum_available(seen); });
}

std::optional<replication::ReplicaReport> LocalShard::report() {
    if (wake_again_.exchange(false)) wake();
    std::optional<replication::ReplicaReport> report;
    const bool told = if_open([&](const shard::Shard& shard) { report = shard.report(); });
    // Nothing has changed since it was closed.
    if (!told && !gate_.closed()) report = *report_.read();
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
    if (!if_open([&](shard::Shard& shard) { shard.become_degraded_primary(epoch, std::move(reply)); }))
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

Result<shard::DivergentLogPage> LocalShard::read_divergent_log(shard::DivergentLogCursor from, std::size_t bytes) {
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
    const bool told = if_open([&](shard::Shard& shard) {
        shard.merge(std::move(entries), id, deadline, std::move(reply));
    });
    if (!told) reply(stopping());
}

void LocalShard::digest(Reply<shard::StateDigest> reply) {
    call_shard<shard::StateDigest>(std::move(reply), [](shard::Shard& shard, auto answer) {
        shard.digest(std::move(answer));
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

/// What a write costs: the points it changes; those that a filter chooses are counted first.
struct LocalShard::Cost {
    std::optional<std::uint64_t> named;
    model::CountRequest chosen;
};

LocalShard::Cost LocalShard::cost_of(const model::UpdateOperation& operation) const {
    if (!rates_.limits_writes()) return {0, {}};
    if (const auto named = explicit_point_count(operation)) return {named, {}};
    return {std::nullopt, {*selector_filter(operation), false}};
}

void LocalShard::charge(Cost cost, Deadline deadline, UniqueFunction<void(Status)> then) {
    if (cost.named) {
        then(*cost.named == 0 ? Status() : rates_.charge_write(*cost.named));
        return;
    }
    run<std::uint64_t>(
        searchers_, deadline,
        [this, then = std::move(then)](Result<std::uint64_t> points) mutable {
            then(points.ok() ? rates_.charge_write(std::max<std::uint64_t>(*points, 1))
                             : Status(std::move(points).error()));
        },
        Asking{std::move(cost.chosen), [deadline](const auto& shard, const auto& chosen) {
                   return shard.count(chosen, deadline, true);
               }});
}

bool LocalShard::has_unapplied_entries() {
    // What is read elsewhere is charged there.
    if (rates_.limits_reads()) return false;
    bool has_unapplied_entries = false;
    if_open([&](const shard::Shard& shard) { has_unapplied_entries = shard.has_unapplied_entries(); });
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
    if (!pass) {
        reply(stopping());
        return;
    }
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
        // It may wait long for other copies; closing the collection answers it.
        shard->update(std::move(operation), options, awaited(std::move(reply)));
        return;
    }
    if (replication_) {
        return call_shard<model::UpdateResult>(
            std::move(reply),
            [operation = std::move(operation), options](shard::Shard& shard, auto answer) mutable {
                shard.update(std::move(operation), options, std::move(answer));
            });
    }
    auto answer = holding(std::move(pass), std::move(reply));
    if (auto* shard = opened_.load(std::memory_order_acquire)) {
        shard->update(std::move(operation), options, std::move(answer));
        return;
    }
    auto held = std::make_shared<Reply<model::UpdateResult>>(std::move(answer));
    auto posted =
        searchers_.post([this, held, operation = std::move(operation), options]() mutable {
            auto shard = open();
            if (!shard.ok()) {
                (*held)(std::move(shard).error());
                return;
            }
            (*shard)->update(std::move(operation), options, std::move(*held));
        });
    if (!posted.ok()) (*held)(std::move(posted).error());
}

/// Keeps the gate open, so that closing the shard waits for the update.
class LocalShard::QueuePermit final : public shard::UpdatePermit {
  public:
    QueuePermit(Gate::Pass pass, std::unique_ptr<shard::UpdatePermit> room, std::shared_ptr<UsageObserver> watch,
         bool indexed)
        : pass_(std::move(pass)),
          room_(std::move(room)),
          observer_(std::move(watch)),
          indexed_(indexed) {}
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        reply = metered_write(observer_, operation, indexed_, std::move(reply));
        room_->update(std::move(operation), options, holding(std::move(pass_), std::move(reply)));
    }

  private:
    Gate::Pass pass_;  // left after the room was given back
    std::unique_ptr<shard::UpdatePermit> room_;
    const std::shared_ptr<UsageObserver> observer_;
    const bool indexed_;
};

void LocalShard::reserve_queue_permit(std::size_t bytes, Deadline deadline,
                              Reply<std::unique_ptr<shard::UpdatePermit>> reply) {
    auto pass = enter();
    if (!pass) {
        reply(stopping());
        return;
    }
    Reply<std::unique_ptr<shard::UpdatePermit>> answer =
        [pass = std::move(pass), watch = observer_, indexed = has_indexes_.load(),
         reply = std::move(reply)](Result<std::unique_ptr<shard::UpdatePermit>> room) mutable {
            if (room.ok()) {
                reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<QueuePermit>(
                    std::move(pass), std::move(*room), std::move(watch), indexed)));
            } else {
                reply(std::move(room).error());
                const auto left = std::move(pass);
            }
        };
    if (auto* shard = opened_.load(std::memory_order_acquire)) {
        shard->reserve(bytes, deadline, std::move(answer));
        return;
    }
    auto held = std::make_shared<Reply<std::unique_ptr<shard::UpdatePermit>>>(std::move(answer));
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
                                                     const Request& asked) -> Result<T> {
        // A try that another copy takes over costs nothing here.
        QD_TRY(rates_.charge_read(cost));
        MeteredShard by{observer_.get(), options.report.get(), {}, options_.id, [this] {
                            const std::lock_guard lock(mutex_);
                            return options_.schema;
                        }};
        if (by.stage != nullptr && replication_) {
            if (const auto now = replication_()) by.peer = now->self;
        }
        return metered_read(by, name, asked, [&](model::ReadReport* report) {
            return work(shard, asked, options, *report);
        });
    };
    read<T>(on, options, std::move(reply), Asking{std::move(request), std::move(charged)});
}

bool LocalShard::is_short_query(const model::QueryRequest& request) {
    if (SystemClock::instance().now() < stalled_until_.load()) return false;
    const auto* shard = opened_.load(std::memory_order_acquire);
    return shard != nullptr && shard->is_cheap(request);
}

void LocalShard::query(model::QueryRequest request, ReadOptions options,
                       Reply<std::vector<model::ScoredPoint>> reply) {
    const auto cost = query_cost(request);
    const auto began = SystemClock::instance().now();
    const auto pass = gate_.enter();  // This lives until the end.
    const bool stays = options.may_run_inline && pass && EventThread::is_current() && is_short_query(request);
    auto& on = stays ? static_cast<Executor&>(inline_budget_) : searchers_;
    metered(on, "query", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& asked, const auto& how, auto& report) {
                return shard.query(asked, how.deadline, how.room.get(), &report);
            });
    const auto now = SystemClock::instance().now();
    if (stays && now - began > kStall) stalled_until_.store(now + kStallsFor);
}

/// Not metered: the query that follows is charged against the rate limit.
void LocalShard::term_statistics(model::QueryRequest request, ReadOptions options,
                                 Reply<model::TermStatistics> reply) {
    auto work = [deadline = options.deadline](const auto& shard, const auto& asked) {
        return shard.term_statistics(asked, deadline);
    };
    read(searchers_, std::move(options), std::move(reply), Asking{std::move(request), work});
}

void LocalShard::retrieve(model::RetrieveRequest request, ReadOptions options,
                          Reply<std::vector<model::Record>> reply) {
    const auto cost = request.ids.size();
    metered(searchers_, "retrieve", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& asked, const auto& how, auto& report) {
                return shard.retrieve(asked, how.deadline, how.room.get(), how.include_deferred, &report);
            });
}

void LocalShard::scroll(model::ScrollRequest request, ReadOptions options,
                        Reply<model::ScrollPage> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "scroll", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& asked, const auto& how, auto& report) {
                return shard.scroll(asked, how.deadline, how.room.get(), how.include_deferred, &report);
            });
}

void LocalShard::count(model::CountRequest request, ReadOptions options,
                       Reply<std::uint64_t> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "count", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& asked, const auto& how, auto& report) {
                return shard.count(asked, how.deadline, how.include_deferred, &report);
            });
}

void LocalShard::facet(model::FacetRequest request, ReadOptions options,
                       Reply<std::vector<model::FacetHit>> reply) {
    const auto cost = 1 + model::count_conditions(request.filter);
    metered(searchers_, "facet", cost, std::move(request), options, std::move(reply),
            [](const auto& shard, const auto& asked, const auto& how, auto& report) {
                return shard.facet(asked, how.deadline, how.room.get(), &report);
            });
}

/// No other copy can have taken a write that this one does not know of.
bool LocalShard::is_leased() const {
    const auto now = replication_ ? replication_() : std::nullopt;
    return !now || now->port->lease_valid();
}

void LocalShard::info(ReadOptions options, Reply<shard::ShardInfo> reply) {
    if (const auto known = *cached_info_.read(); known && (options.stale_allowed || is_leased()))
        return reply(*known);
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
    call_shard<OpSeq>(std::move(reply), [path, schema](shard::Shard& shard, auto answer) {
        shard.when_indexed(path, schema, std::move(answer));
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
