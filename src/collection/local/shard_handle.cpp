// SPDX-License-Identifier: Apache-2.0
#include "collection/local/shard_handle.hpp"

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::collection {

namespace {

/// A replica that is not in sync may start empty, because the other replicas have all the data.
bool may_begin_empty(const shard::ReplicationOptions& replication) {
    const auto* replica = replication.set.find(replication.self);
    if (replica == nullptr || replica->in_sync) return false;
    return replica->is_catching_up() || replica->incarnation == replication::Incarnation(1);
}

/// True if another in-sync replica has whatever this one may have lost.
bool has_in_sync_peer(const shard::ReplicationOptions& replication) {
    const auto& set = replication.set;
    return set.in_sync_count() > (set.in_sync(replication.self) ? 1U : 0U);
}

}  // namespace

Gate::Pass ShardHandle::enter() {
    auto pass = gate_.enter();
    if (!options_.open_shards) return pass;
    const auto tick = options_.open_shards->tick();
    // Most uses find the current tick, and skipping the store avoids cache line contention.
    if (last_used() != tick) last_used_.store(tick, std::memory_order_relaxed);
    return pass;
}

Result<PinnedShard> ShardHandle::acquire() {
    auto pass = enter();
    if (!pass) return collection_closing();
    QD_ASSIGN(auto* shard, open());
    return PinnedShard{std::move(pass), shard};
}

void ShardHandle::acquire_in_pool(Deadline deadline, Reply<PinnedShard> reply) {
    auto pass = enter();
    if (!pass) return reply(collection_closing());
    resume_on(searchers(), [this, deadline, pass = std::move(pass),
                            reply = std::move(reply)](Status posted) mutable {
        auto held = std::move(pass);
        if (!posted.ok()) return reply(std::move(posted).error());
        if (deadline.passed())
            return reply(
                Error{ErrorCode::kTimeout, "the request waited in the queue past its deadline"});
        auto shard = open();
        if (!shard.ok()) return reply(std::move(shard).error());
        reply(PinnedShard{std::move(held), *shard});
    });
}

PinnedShard ShardHandle::if_serving() {
    auto pass = enter();
    auto* shard = pass ? serving_.load(std::memory_order_acquire) : nullptr;
    return shard == nullptr ? PinnedShard() : PinnedShard{std::move(pass), shard};
}

PinnedShard ShardHandle::if_open() {
    auto pass = gate_.enter();
    auto* shard = pass ? replicating_.load(std::memory_order_acquire) : nullptr;
    return shard == nullptr ? PinnedShard() : PinnedShard{std::move(pass), shard};
}

shard::ShardOptions ShardHandle::opening_options() {
    auto options = options_.shard;
    if (replicated()) options.replication = replication();
    const auto last_report = std::exchange(*evicted_report_.lock(), std::nullopt);
    if (!options.replication) return options;
    auto& replica = *options.replication;
    if (last_report) {
        replica.start = last_report->start;
        replica.resumes_term = true;
    }
    if (options.must_exist && may_begin_empty(replica)) {
        // Its admission to the in-sync set may be in flight, based on what the lost files had
        // acknowledged.
        options.must_exist = false;
        replica.replaces_lost_files = true;
    }
    // If the replica is created empty in place of lost files, it must be fenced, even if no record
    // of those files remains.
    if (options.predates_process && has_in_sync_peer(replica)) replica.replaces_lost_files = true;
    return options;
}

Result<shard::Shard*> ShardHandle::open() {
    if (auto* shard = serving_.load(std::memory_order_acquire)) return shard;
    const std::lock_guard lock(mutex_);
    if (shard_) return shard_.get();
    if (gate_.closed()) return collection_closing();
    OpenShardCache::Registration registration;
    if (options_.open_shards) {
        QD_ASSIGN(registration, options_.open_shards->enter(weak_from_this()));
    }
    auto opened = shard::Shard::open(opening_options());
    open_failure_.lock()->reset();
    if (!opened.ok())
        *open_failure_.lock() = {shard::ReplicaFault::Kind::kNotOpened, opened.error().message,
                                 false};
    QD_ASSIGN(shard_, std::move(opened));
    registration_ = std::move(registration);
    evicted_info_.lock()->reset();
    publish();
    return shard_.get();
}

/// Publishes the shard to replication first, then to readers.
void ShardHandle::publish() {
    replicating_.store(shard_.get(), std::memory_order_release);
    evicted_.store(false);
    // Catch up on changes to the replica set that arrived while the shard was closed, before any
    // read.
    if (const auto current = replication()) shard_->set_replicas(current->set);
    serving_.store(shard_.get(), std::memory_order_release);
}

/// True if this is the shard's only replica, and it became primary since the process started.
bool ShardHandle::is_only_replica() const {
    if (!replicated()) return true;
    const auto current = replication();
    const auto last_report = shard_->report();
    if (!current || !last_report) return false;
    const auto& set = current->set;
    return set.replicas.size() == 1 && set.in_sync(current->self) && set.primary == current->self &&
           set.primary_start == last_report->start;
}

bool ShardHandle::close_if_idle() {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock || !shard_ || gate_.closed() || !shard_->can_close_idle() || !is_only_replica())
        return false;
    const bool was_idle = gate_.run_if_empty([this] {
        evicted_.store(true);
        serving_.store(nullptr);
        replicating_.store(nullptr);
    });
    if (!was_idle) return false;
    auto info = shard_->info();
    if (awaited_->load() > 0 || info.optimizing || !info.failure.empty() ||
        !shard_->can_close_idle() || !is_only_replica()) {
        publish();
        return false;
    }
    *evicted_report_.lock() = shard_->report();
    *evicted_info_.lock() = std::make_shared<const shard::ShardInfo>(std::move(info));
    shard_->close_idle();
    shard_.reset();
    registration_ = {};
    log_debug("collection", "idle_shard_closed", "collection={} shard={}", options_.collection,
              id().value);
    return true;
}

void ShardHandle::reopen_if_evicted() {
    if (evicted_.load()) reopen();
}

/// If the attempt fails, the next report() repeats it.
void ShardHandle::reopen() {
    acquire_in_pool(Deadline::never(),
                    [this](const Result<PinnedShard>& shard) { reopen_failed_ = !shard.ok(); });
}

std::optional<replication::ReplicaReport> ShardHandle::report() {
    if (reopen_failed_.exchange(false)) reopen();
    if (const auto shard = if_open()) return shard->report();
    if (gate_.closed()) return std::nullopt;
    return *evicted_report_.read();  // nothing has changed since the eviction
}

std::size_t ShardHandle::open_files() {
    const auto shard = if_open();
    return shard ? shard->open_files() : 0;
}

std::uint64_t ShardHandle::memory_bytes() {
    const auto shard = if_open();
    return shard ? shard->info().memory_bytes : 0;
}

bool ShardHandle::is_pinned_open() const {
    const auto current = replication();
    return current && current->set.replicas.size() > 1;
}

model::FieldSchemas ShardHandle::schema() {
    const std::lock_guard lock(mutex_);
    return options_.shard.schema;
}

void ShardHandle::set_field_indexes(const model::FieldSchemas& fields) {
    const auto pass = gate_.enter();
    if (!pass) return;
    const std::lock_guard lock(mutex_);
    options_.shard.schema = fields;
    has_payload_indexes_ = !fields.empty();
    evicted_info_.lock()->reset();
    if (shard_) shard_->set_field_indexes(fields);
}

void ShardHandle::set_config(const model::CollectionConfig& config) {
    const auto pass = gate_.enter();
    if (!pass) return;
    const std::lock_guard lock(mutex_);
    options_.shard.config = config;
    evicted_info_.lock()->reset();
    if (shard_) shard_->set_config(config);
}

void ShardHandle::close(void (shard::Shard::*how)()) {
    // Requests that wait for an index would keep the gate from closing.
    if (const auto shard = if_open()) shard->stop_waiting_for_index();
    gate_.close();
    const std::lock_guard lock(mutex_);
    if (shard_) (*shard_.*how)();
    registration_ = {};
}

}  // namespace qdrantd::collection
