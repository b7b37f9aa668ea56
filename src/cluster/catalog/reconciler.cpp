// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/reconciler.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

#include "cluster/node/shard_client_factory.hpp"
#include "cluster/usage/usage_tracker.hpp"

namespace qdrantd::cluster {

namespace {

/// Other peers can add waiters for entries that never arrive, so their number is bounded.
constexpr std::size_t kReconcileWaitersMax = 4096;
/// A waiter enforces its own deadline. It is dropped this long afterwards.
constexpr Duration kWaiterGrace = std::chrono::seconds(1);
/// The most shards that are opened at startup although they could open on first use. This many take
/// a few seconds.
constexpr std::size_t kEagerOpenShardsMax = 256;

bool has_shards(const meta::CollectionRecord& record, PeerId self) {
    return std::any_of(record.shards.begin(), record.shards.end(),
                       [self](const auto& placement) { return placement.has(self); });
}

bool is_member(const meta::State& state, PeerId self) {
    return state.peers().empty() || state.peers().contains(self);
}

/// Replica sets are left out: routers get them from the replica directory as soon as they apply.
bool routes_differ(const meta::CollectionRecord& a, const meta::CollectionRecord& b) {
    return &a != &b && (a.keys_version != b.keys_version || a.config_version != b.config_version ||
                        a.schema != b.schema);
}

collection::ShardAvailability availability_of(meta::ShardStage stage) {
    using meta::ShardStage;
    if (stage == ShardStage::kActive) return collection::ShardAvailability::kAll;
    if (stage == ShardStage::kActiveRead) return collection::ShardAvailability::kMirroredToFallback;
    if (stage == ShardStage::kClosing) return collection::ShardAvailability::kClosing;
    return collection::ShardAvailability::kPopulating;
}

}  // namespace

Reconciler::Reconciler(Options options)
    : options_(std::move(options)), directories_(options_.storage_path) {
    QD_ASSERT(options_.registry != nullptr);
    QD_ASSERT(options_.strand != nullptr);
    QD_ASSERT(options_.clients != nullptr);
}

Status Reconciler::load(MetaSnapshotPtr metadata, bool joining) {
    QD_TRY(directories_.begin(metadata->state, joining));
    adopt(std::move(metadata));
    return {};
}

void Reconciler::start() {
    {
        const std::lock_guard lock(mutex_);
        started_ = true;
    }
    schedule();
}

bool Reconciler::ready() const {
    const std::lock_guard lock(mutex_);
    return ready_;
}

// The deltas are not needed, because reconciliation compares whole states.
void Reconciler::on_applied(MetaSnapshotPtr metadata, std::vector<meta::Delta> /*deltas*/) {
    adopt(std::move(metadata));
    schedule();
}

void Reconciler::on_replaced(MetaSnapshotPtr metadata) {
    {
        const std::lock_guard lock(mutex_);
        replaced_ = true;
    }
    adopt(std::move(metadata));
    schedule();
}

/// Publishes `metadata` to requests. Creates new collections but closes none, because it must not
/// block.
void Reconciler::adopt(MetaSnapshotPtr metadata) {
    const std::lock_guard lock(mutex_);
    if (metadata_ && metadata->index < metadata_->index) return;
    CollectionRegistry::Table table;
    for (const auto& [name, record] : metadata->state.collections()) {
        auto& local = local_collections_[record->uid];
        if (!local) local = make_local_collection(name, record, metadata->state, !started_);
        if (routes_differ(*local->record, *record)) set_outdated(record->uid, true);
        if (local->record->keys_version != record->keys_version)
            sharding_changed_at_ = metadata->index;
        local->record = record;
        (meta::is_staged(name) ? table.staged : table.collections).emplace(name, local->target);
        table.by_incarnation.emplace(std::pair(record->uid, record->incarnation), local->target);
    }
    for (const auto& [alias, target] : metadata->state.aliases())
        table.aliases.emplace(alias, target);
    metadata_ = std::move(metadata);
    options_.registry->publish(std::move(table));
    applied_ = metadata_->index;
}

void Reconciler::set_outdated(std::uint64_t uid, bool outdated) {
    if (outdated) {
        outdated_.insert(uid);
    } else {
        outdated_.erase(uid);
    }
    any_outdated_ = !outdated_.empty();
}

bool Reconciler::routes_current(std::string_view name) const {
    if (!any_outdated_) return true;
    const std::lock_guard lock(mutex_);
    if (name.empty()) return outdated_.empty();
    const auto record = metadata_->state.collection(options_.registry->resolve(name));
    return !record || !outdated_.contains(record->uid);
}

Reconciler::LocalCollectionPtr Reconciler::make_local_collection(const std::string& name,
                                                                 const meta::CollectionPtr& record,
                                                                 const meta::State& state,
                                                                 bool existed_at_startup) const {
    collection::CollectionOptions options;
    options.name = meta::published_name(name);
    options.directory = directories_.of(*record);
    options.config = config_of(*record);
    options.schema = record->schema;
    options.searchers = options_.searchers;
    options.open_shards = options_.open_shards;
    if (options_.usage != nullptr) options.observer = options_.usage->observer_for(name);
    options.open_concurrency = options_.open_concurrency;
    if (auto* directory = options_.clients->directory())
        options.replication = directory->options_of(*record);
    options.shard = options_.shard;
    options.shard.must_exist = must_have_shards(*record, state);
    options.shard.predates_process = existed_at_startup;
    if (const auto restored = has_shards(*record, options_.self)
                                  ? directories_.restore_quarantined(*record)
                                  : Status();
        !restored.ok()) {
        log_error("cluster", "directory_not_restored", "collection={} error={}", name,
                  describe(restored.error()));
        options.shard.must_exist = true;  // do not create empty shards in their place
    }
    auto local = std::make_shared<LocalCollection>();
    local->closed = stays_closed(*record, existed_at_startup);
    options.layout = layout_of(name, *record, is_member(state, options_.self), local->closed);
    local->name = meta::published_name(name);
    local->target = collection::Collection::make(std::move(options));
    local->record = record;
    local->existed_at_startup = existed_at_startup;
    return local;
}

/// Empty shards are created only for a collection that was created while this peer was a member.
/// The shards of an older collection date from an earlier membership, and either exist or are lost.
bool Reconciler::must_have_shards(const meta::CollectionRecord& record,
                                  const meta::State& state) const {
    return !is_member(state, options_.self) || record.uid < state.admitted_at(options_.self);
}

/// Recovery mode avoids opening what may have crashed the process. New collections are opened.
bool Reconciler::stays_closed(const meta::CollectionRecord& record, bool existed_at_startup) const {
    return options_.clients->in_recovery_mode() && (existed_at_startup || directories_.has(record));
}

model::CollectionConfig Reconciler::config_of(const meta::CollectionRecord& record) const {
    auto config = record.config;
    options_.optimizers.apply_to(config.optimizers);
    return config;
}

collection::ShardLayout Reconciler::layout_of(const std::string& name,
                                              const meta::CollectionRecord& record, bool member,
                                              bool closed) const {
    const bool replicated = options_.clients->directory() != nullptr;
    collection::ShardLayout layout;
    layout.keys_version = record.keys_version;
    if (const auto& change = record.resharding; change && !change->over()) {
        layout.ring = collection::RingChange{
            .key = change->key,
            .excluded_shard =
                change->excludes_shard() ? std::optional(change->shard) : std::nullopt,
            .held = change->blocks_writes(),
            .mixed = change->has_foreign_points(),
            .migrating = change->stage != meta::ReshardingStage::kWriteCommitted};
    }
    for (const auto& placement : record.shards) {
        if (placement.key) layout.keys.emplace(placement.shard, *placement.key);
        if (placement.stage != meta::ShardStage::kActive)
            layout.shard_availability.emplace(placement.shard, availability_of(placement.stage));
        if (placement.min_keys_version > 0)
            layout.min_keys_version.emplace(placement.shard, placement.min_keys_version);
        const bool only_local = placement.is_only_on(options_.self);
        if (member && placement.is_lost() && !placement.has(options_.self))
            layout.lost.insert(placement.shard);
        // After a forced promotion this replica holds all remaining data, so it must not be
        // recreated empty.
        if (only_local && placement.set.forced_promotions > 0)
            layout.must_exist.insert(placement.shard);
        const bool is_local = only_local || (replicated && placement.has(options_.self));
        if (is_local && closed) {
            layout.closed.emplace(placement.shard,
                                  options_.clients->make_unloaded(record, placement));
        } else if (is_local) {
            layout.local.insert(placement.shard);
        }
        if (!only_local || replicated)
            layout.clients.emplace(placement.shard,
                                   options_.clients->make(name, record, placement));
    }
    return layout;
}

void Reconciler::when_reconciled(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                                 Reply<bool> reply) {
    // Drop expired waiters first.
    notify_waiters();
    std::optional<Error> rejection;
    {
        const std::lock_guard lock(mutex_);
        if (stopping_) {
            rejection = executor_stopped();
        } else if (waiting_.size() >= kReconcileWaitersMax) {
            rejection = Error{ErrorCode::kUnavailable,
                              "too many requests are waiting for metadata changes; retry later", 1};
        } else {
            const auto expires_at =
                deadline.is_never() ? deadline : Deadline::at(deadline.when() + kWaiterGrace);
            waiting_.push_back({uid, index, expires_at, std::exchange(reply, {})});
        }
    }
    if (rejection) return reply(std::move(*rejection));
    notify_waiters();
}

void Reconciler::notify_waiters() {
    std::vector<std::pair<Reply<bool>, Result<bool>>> completed;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(waiting_, [&](Waiter& waiter) {
            Result<bool> result = true;
            bool reconciled = false;
            if (const auto local = local_collections_.find(waiter.uid);
                local != local_collections_.end()) {
                reconciled = local->second->reconciled >= waiter.index;
                if (reconciled && local->second->failure) result = *local->second->failure;
            } else {
                reconciled = metadata_ && metadata_->index >= waiter.index &&
                             metadata_->state.next_uid() > waiter.uid;
            }
            if (!reconciled && !waiter.expires_at.passed()) return false;
            if (!reconciled)
                result = Error{ErrorCode::kTimeout,
                               "timed out waiting for this peer to apply a metadata change"};
            completed.emplace_back(std::move(waiter.reply), std::move(result));
            return true;
        });
    }
    for (auto& [reply, result] : completed)
        reply(std::move(result));
}

void Reconciler::schedule() {
    {
        const std::lock_guard lock(mutex_);
        if (!started_ || posted_ || stopping_) return;
        posted_ = true;
    }
    // The strand holds at most this one task, so it rejects the task only after it has stopped.
    if (!options_.strand->post([this] { run(); }).ok())
        log_info("cluster", "reconciler_stopped", "");
}

void Reconciler::run() {
    {
        const std::lock_guard lock(mutex_);
        posted_ = false;
    }
    while (!stopping() && reconcile_all()) {
    }
}

bool Reconciler::reconcile_all() {
    MetaSnapshotPtr metadata;
    std::vector<std::pair<std::uint64_t, LocalCollectionPtr>> locals;
    bool replaced = false;
    {
        const std::lock_guard lock(mutex_);
        metadata = metadata_;
        replaced = std::exchange(replaced_, false);
        // Newest first, because the creator of a new collection is waiting for it.
        locals.assign(local_collections_.rbegin(), local_collections_.rend());
    }
    std::set<std::uint64_t> live_uids;
    for (const auto& [name, record] : metadata->state.collections())
        live_uids.insert(record->uid);
    // After a metadata snapshot, files are removed synchronously so that remove_leftovers() below
    // does not race with the removal.
    for (const auto& [uid, local] : locals) {
        if (!live_uids.contains(uid) && !local->retired) retire(uid, *local, replaced);
    }
    // A metadata snapshot can skip both the creation and the deletion of a collection.
    if (const auto cleaned = replaced ? directories_.remove_leftovers(metadata->state) : Status();
        !cleaned.ok())
        log_warn("cluster", "directory_cleanup_failed", "error={}", describe(cleaned.error()));
    for (const auto& [uid, local] : locals) {
        if (stopping()) return false;
        if (live_uids.contains(uid) && !reconcile(*local, metadata->index)) return true;
    }
    for (const auto& [uid, local] : locals) {
        if (stopping()) return false;
        if (is_newer(metadata->index)) return true;
        if (!live_uids.contains(uid) || local->opened) continue;
        const auto opened = opens_eagerly(*local) ? open(*local, metadata->index) : Status();
        if (!opened.ok() && opened.error().code == ErrorCode::kCancelled) return !stopping();
        // Shards that failed to open are retried on first use.
        local->opened = true;
        if (!opened.ok()) {
            log_error("cluster", "collection_not_opened", "collection={} error={}", local->name,
                      describe(opened.error()));
        }
    }
    bool first = false;
    bool more = false;
    {
        const std::lock_guard lock(mutex_);
        first = !std::exchange(ready_, true);
        more = metadata_->index > metadata->index;
    }
    if (first) log_info("cluster", "collections_opened", "count={}", locals.size());
    if (first && options_.on_ready) options_.on_ready();
    return more;
}

void Reconciler::retire(std::uint64_t uid, LocalCollection& local, bool synchronous) {
    local.retired = true;
    meta::CollectionPtr record;
    {
        const std::lock_guard lock(mutex_);
        record = local.record;
        set_outdated(uid, false);
    }
    local.target->abandon();
    const auto removal = [this, uid, name = local.name, record] {
        remove_files(uid, name, *record);
    };
    if (synchronous || !removals_.post(removal).ok()) removal();
}

void Reconciler::remove_files(std::uint64_t uid, const std::string& name,
                              const meta::CollectionRecord& record) {
    if (!fault_point("cluster.collection.remove_files")) directories_.remove(record);
    LocalCollectionPtr removed;  // destroyed outside the lock
    {
        const std::lock_guard lock(mutex_);
        removed = std::move(local_collections_.at(uid));
        local_collections_.erase(uid);
    }
    log_info("cluster", "collection_removed", "collection={}", name);
    notify_waiters();
}

bool Reconciler::reconcile(LocalCollection& local, std::uint64_t index) {
    meta::CollectionPtr record;
    bool member = false;
    {
        const std::lock_guard lock(mutex_);
        record = local.record;
        member = is_member(metadata_->state, options_.self);
    }
    if (record != local.applied_record) update_shards(local, record, member);
    if (any_outdated_) {
        const std::lock_guard lock(mutex_);
        set_outdated(record->uid, routes_differ(*record, *local.record));
    }
    Status opened;
    if (!local.existed_at_startup && !local.opened) {
        opened = open(local, index);
        if (!opened.ok() && opened.error().code == ErrorCode::kCancelled) return false;
        local.opened = opened.ok();
        if (opened.ok() && local.reconciled == 0) {
            log_info("cluster", "collection_created", "collection={} shards={}", local.name,
                     record->shards.size());
        } else if (!opened.ok()) {
            log_error("cluster", "collection_not_opened", "collection={} error={}", local.name,
                      describe(opened.error()));
        }
    }
    {
        const std::lock_guard lock(mutex_);
        local.reconciled = index;
        local.failure.reset();
        if (!opened.ok()) local.failure = opened.error();
    }
    notify_waiters();
    return true;
}

/// Passes on only what differs from the record that the shards already reflect.
void Reconciler::update_shards(LocalCollection& local, const meta::CollectionPtr& record,
                               bool member) {
    const auto* before = local.applied_record.get();
    const bool placed = before == nullptr || before->shards != record->shards;
    if (placed || before->keys_version != record->keys_version)
        local.target->place(layout_of(local.name, *record, member, local.closed));
    if (placed) {
        directories_.remove_other_shards(*record, options_.self, member);
        // Newly placed shards must be opened too.
        if (before != nullptr) local.opened = false;
    }
    if (before == nullptr || before->config_version != record->config_version)
        local.target->set_config(config_of(*record));
    if (before == nullptr || before->schema != record->schema)
        local.target->set_field_indexes(record->schema);
    local.applied_record = record;
}

/// A replicated shard must take part in replication from the start. Other shards open early only
/// while there is capacity.
bool Reconciler::opens_eagerly(const LocalCollection& local) const {
    const auto& shards = local.applied_record->shards;
    return !options_.open_shards ||
           std::any_of(shards.begin(), shards.end(),
                       [this](const auto& placement) {
                           return placement.has(options_.self) &&
                                  !placement.is_only_on(options_.self);
                       }) ||
           (options_.open_shards->count() < kEagerOpenShardsMax &&
            options_.open_shards->has_capacity());
}

/// Opens at least one shard, and then yields with kCancelled if newer metadata has arrived.
Status Reconciler::open(LocalCollection& local, std::uint64_t index) {
    bool first = true;
    const auto start = SystemClock::instance().now();
    auto opened = local.target->open([this, index, &first]() -> Status {
        const bool proceed = !stopping() && (first || !is_newer(index));
        first = false;
        if (proceed) return {};
        return Error{ErrorCode::kCancelled, "opening was interrupted by newer metadata"};
    });
    local.open_time = local.open_time.load() + (SystemClock::instance().now() - start);
    return opened;
}

Duration Reconciler::open_time(std::uint64_t uid) const {
    const std::lock_guard lock(mutex_);
    const auto local = local_collections_.find(uid);
    return local == local_collections_.end() ? Duration() : local->second->open_time.load();
}

bool Reconciler::is_newer(std::uint64_t index) const {
    const std::lock_guard lock(mutex_);
    return metadata_->index > index;
}

bool Reconciler::stopping() const {
    const std::lock_guard lock(mutex_);
    return stopping_;
}

void Reconciler::begin_shutdown() {
    std::vector<Waiter> waiting;
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        waiting.swap(waiting_);
    }
    for (auto& waiter : waiting)
        waiter.reply(executor_stopped());
}

void Reconciler::stop() {
    begin_shutdown();
    removals_.stop();
    std::map<std::uint64_t, LocalCollectionPtr> locals;
    {
        const std::lock_guard lock(mutex_);
        locals = local_collections_;
    }
    for (const auto& [uid, local] : locals)
        local->target->stop();
}

}  // namespace qdrantd::cluster
