// SPDX-License-Identifier: Apache-2.0
#include "cluster/reconciler.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <qdrantd/common/assert.hpp>
#include <qdrantd/common/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Those of other peers count, which may ask for what never comes.
constexpr std::size_t kWaitingMax = 4096;
/// Who waits says itself what it makes of its deadline; later it is forgotten.
constexpr Duration kGrace = std::chrono::seconds(1);
/// Shards opened before this peer is ready, where they could as well be opened on first use: what
/// takes a few seconds.
constexpr std::size_t kOpenedAhead = 256;

Error server_stopping() { return {ErrorCode::kUnavailable, "the server is stopping"}; }

bool has_shards(const meta::CollectionRecord& record, PeerId self) {
    return std::any_of(record.shards.begin(), record.shards.end(),
                       [self](const auto& placement) { return placement.has(self); });
}

bool is_member(const meta::State& state, PeerId self) {
    return state.peers().empty() || state.peers().contains(self);
}

/// Replica sets are left out: routers get them from the replica directory as soon as they apply.
bool routes_differ(const meta::CollectionRecord& one, const meta::CollectionRecord& other) {
    return &one != &other &&
           (one.keys_version != other.keys_version || one.config_version != other.config_version ||
            one.schema != other.schema);
}

collection::ShardUse use_of(meta::ShardStage stage) {
    using meta::ShardStage;
    if (stage == ShardStage::kActive) return collection::ShardUse::kAll;
    if (stage == ShardStage::kActiveRead) return collection::ShardUse::kAllButFallback;
    if (stage == ShardStage::kClosing) return collection::ShardUse::kClosing;
    return collection::ShardUse::kNothing;
}

}  // namespace

Reconciler::Reconciler(Options options)
    : options_(std::move(options)), folders_(options_.storage_path) {
    QD_ASSERT(options_.registry != nullptr);
    QD_ASSERT(options_.lane != nullptr);
    QD_ASSERT(options_.elsewhere != nullptr);
}

Status Reconciler::load(PublishedPtr now, bool joining) {
    QD_TRY(folders_.begin(now->state, joining));
    adopt(std::move(now));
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

// What changed does not matter here: the state tells what to do.
void Reconciler::on_applied(PublishedPtr now, std::vector<meta::Delta> /*deltas*/) {
    adopt(std::move(now));
    schedule();
}

void Reconciler::on_replaced(PublishedPtr now) {
    {
        const std::lock_guard lock(mutex_);
        replaced_ = true;
    }
    adopt(std::move(now));
    schedule();
}

/// Shows `now` to requests. Makes what is new; closes nothing, for this must not block.
void Reconciler::adopt(PublishedPtr now) {
    const std::lock_guard lock(mutex_);
    if (now_ && now->index < now_->index) return;
    Registry::Table table;
    for (const auto& [name, record] : now->state.collections()) {
        auto& local = locals_[record->uid];
        if (!local) local = make_local(name, record, now->state, !started_);
        if (routes_differ(*local->record, *record)) set_outdated(record->uid, true);
        if (local->record->keys_version != record->keys_version) sharding_changed_at_ = now->index;
        local->record = record;
        (meta::is_staged(name) ? table.staged : table.collections).emplace(name, local->target);
        table.lives.emplace(std::pair(record->uid, record->incarnation), local->target);
    }
    for (const auto& [alias, target] : now->state.aliases())
        table.aliases.emplace(alias, target);
    now_ = std::move(now);
    options_.registry->publish(std::move(table));
    applied_ = now_->index;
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
    const auto record = now_->state.collection(options_.registry->resolve(name));
    return !record || !outdated_.contains(record->uid);
}

Reconciler::LocalPtr Reconciler::make_local(const std::string& name,
                                            const meta::CollectionPtr& record,
                                            const meta::State& state, bool from_start) const {
    collection::CollectionOptions options;
    options.name = meta::published_name(name);
    options.folder = folders_.of(*record);
    options.config = config_of(*record);
    options.schema = record->schema;
    options.searchers = options_.searchers;
    options.open_shards = options_.open_shards;
    if (options_.watch) options.watch = options_.watch(name);
    options.opened_at_once = options_.opened_at_once;
    if (options_.replication) options.replication = options_.replication(*record);
    options.shard = options_.shard;
    options.shard.must_exist = must_have_shards(*record, state);
    options.shard.is_old = from_start;
    if (const auto back =
            has_shards(*record, options_.self) ? folders_.bring_back(*record) : Status();
        !back.ok()) {
        log_error("cluster", "folder_not_brought_back", "collection={} error={}", name,
                  describe(back.error()));
        options.shard.must_exist = true;  // rather than empty ones in their place
    }
    auto local = std::make_shared<Local>();
    local->closed = stays_closed(*record, from_start);
    options.placing = placing_of(name, *record, is_member(state, options_.self), local->closed);
    local->name = meta::published_name(name);
    local->target = collection::Collection::make(std::move(options));
    local->record = record;
    local->from_start = from_start;
    return local;
}

/// Shards are made empty for a collection that came to be while this peer was a member. Those of an
/// older one it had in an earlier life: they are here, or they are lost.
bool Reconciler::must_have_shards(const meta::CollectionRecord& record,
                                  const meta::State& state) const {
    return !is_member(state, options_.self) || record.uid < state.admitted_at(options_.self);
}

/// Recovery mode spares what may have ended the process before. What is made meanwhile is opened.
bool Reconciler::stays_closed(const meta::CollectionRecord& record, bool from_start) const {
    return options_.closed && (from_start || folders_.has(record));
}

model::CollectionConfig Reconciler::config_of(const meta::CollectionRecord& record) const {
    auto config = record.config;
    options_.optimizers.apply_to(config.optimizers);
    return config;
}

collection::Placing Reconciler::placing_of(const std::string& name,
                                           const meta::CollectionRecord& record, bool member,
                                           bool closed) const {
    collection::Placing placing;
    placing.keys_version = record.keys_version;
    if (const auto& change = record.resharding; change && !change->over()) {
        placing.ring = collection::RingChange{
            .key = change->key,
            .left_out = change->leaves_out_shard() ? std::optional(change->shard) : std::nullopt,
            .held = change->holds_writes(),
            .mixed = change->mixes_points(),
            .filling = change->stage != meta::ReshardingStage::kWriteCommitted};
    }
    for (const auto& placement : record.shards) {
        if (placement.key) placing.keys.emplace(placement.shard, *placement.key);
        if (placement.stage != meta::ShardStage::kActive)
            placing.uses.emplace(placement.shard, use_of(placement.stage));
        if (placement.writes_from > 0)
            placing.writes_from.emplace(placement.shard, placement.writes_from);
        const bool alone = placement.is_only_on(options_.self);
        if (member && placement.is_lost() && !placement.has(options_.self))
            placing.lost.insert(placement.shard);
        // Made its only copy by force: what it holds is all that is left, and is here or is lost.
        if (alone && placement.set.forced_promotions > 0)
            placing.must_exist.insert(placement.shard);
        const bool here = alone || (options_.replication && placement.has(options_.self));
        if (here && closed) {
            placing.closed.emplace(placement.shard, options_.closed(record, placement));
        } else if (here) {
            placing.here.insert(placement.shard);
        }
        if (!alone || options_.replication)
            placing.clients.emplace(placement.shard, options_.elsewhere(name, record, placement));
    }
    return placing;
}

void Reconciler::when_settled(std::uint64_t uid, std::uint64_t index, Deadline deadline,
                              Reply<bool> reply) {
    // Those whose time is over make room first.
    answer_settled();
    std::optional<Error> refusal;
    {
        const std::lock_guard lock(mutex_);
        if (stopping_) {
            refusal = server_stopping();
        } else if (waiting_.size() >= kWaitingMax) {
            refusal = Error{ErrorCode::kUnavailable, "too many wait for changes of metadata", 1};
        } else {
            const auto over =
                deadline.is_never() ? deadline : Deadline::at(deadline.when() + kGrace);
            waiting_.push_back({uid, index, over, std::exchange(reply, {})});
        }
    }
    if (refusal) return reply(std::move(*refusal));
    answer_settled();
}

void Reconciler::answer_settled() {
    std::vector<std::pair<Reply<bool>, Result<bool>>> answers;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(waiting_, [&](Waiting& one) {
            Result<bool> answer = true;
            bool settled = false;
            if (const auto local = locals_.find(one.uid); local != locals_.end()) {
                settled = local->second->settled >= one.index;
                if (settled && local->second->failure) answer = *local->second->failure;
            } else {
                settled = now_ && now_->index >= one.index && now_->state.next_uid() > one.uid;
            }
            if (!settled && !one.over.passed()) return false;
            if (!settled)
                answer = Error{ErrorCode::kTimeout, "the change of metadata was not seen in time"};
            answers.emplace_back(std::move(one.reply), std::move(answer));
            return true;
        });
    }
    for (auto& [reply, answer] : answers)
        reply(std::move(answer));
}

void Reconciler::schedule() {
    {
        const std::lock_guard lock(mutex_);
        if (!started_ || posted_ || stopping_) return;
        posted_ = true;
    }
    // The lane is for this alone and holds at most this one task: it refuses only when it ended.
    if (!options_.lane->post([this] { run(); }).ok()) log_info("cluster", "lane_ended", "");
}

void Reconciler::run() {
    {
        const std::lock_guard lock(mutex_);
        posted_ = false;
    }
    while (!stopping() && walk()) {
    }
}

bool Reconciler::walk() {
    PublishedPtr now;
    std::vector<std::pair<std::uint64_t, LocalPtr>> locals;
    bool replaced = false;
    {
        const std::lock_guard lock(mutex_);
        now = now_;
        replaced = std::exchange(replaced_, false);
        // Newest first: who has just made one is waiting for it.
        locals.assign(locals_.rbegin(), locals_.rend());
    }
    std::set<std::uint64_t> wanted;
    for (const auto& [name, record] : now->state.collections())
        wanted.insert(record->uid);
    for (const auto& [uid, local] : locals) {
        if (!wanted.contains(uid)) retire(uid, *local);
    }
    // What was made and removed while this peer had nothing to tell it by.
    if (const auto tidied = replaced ? folders_.tidy(now->state) : Status(); !tidied.ok())
        log_warn("cluster", "folders_not_tidied", "error={}", describe(tidied.error()));
    for (const auto& [uid, local] : locals) {
        if (stopping()) return false;
        if (wanted.contains(uid) && !settle(*local, now->index)) return true;
    }
    for (const auto& [uid, local] : locals) {
        if (stopping()) return false;
        if (is_newer(now->index)) return true;
        if (!wanted.contains(uid) || local->opened) continue;
        const auto opened = opens_ahead(*local) ? open(*local, now->index) : Status();
        if (!opened.ok() && opened.error().code == ErrorCode::kCancelled) return !stopping();
        // Its shards are tried again when they are asked for.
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
        more = now_->index > now->index;
    }
    if (first) log_info("cluster", "collections_opened", "count={}", locals.size());
    if (first && options_.on_ready) options_.on_ready();
    return more;
}

void Reconciler::retire(std::uint64_t uid, Local& local) {
    local.target->abandon();
    meta::CollectionPtr record;
    {
        const std::lock_guard lock(mutex_);
        record = local.record;
    }
    folders_.remove(*record);
    {
        const std::lock_guard lock(mutex_);
        locals_.erase(uid);
        set_outdated(uid, false);
    }
    log_info("cluster", "collection_removed", "collection={}", local.name);
    answer_settled();
}

bool Reconciler::settle(Local& local, std::uint64_t index) {
    meta::CollectionPtr record;
    bool member = false;
    {
        const std::lock_guard lock(mutex_);
        record = local.record;
        member = is_member(now_->state, options_.self);
    }
    if (record != local.told) tell(local, record, member);
    if (any_outdated_) {
        const std::lock_guard lock(mutex_);
        set_outdated(record->uid, routes_differ(*record, *local.record));
    }
    Status opened;
    if (!local.from_start && !local.opened) {
        opened = open(local, index);
        if (!opened.ok() && opened.error().code == ErrorCode::kCancelled) return false;
        local.opened = opened.ok();
        if (opened.ok() && local.settled == 0) {
            log_info("cluster", "collection_created", "collection={} shards={}", local.name,
                     record->shards.size());
        } else if (!opened.ok()) {
            log_error("cluster", "collection_not_opened", "collection={} error={}", local.name,
                      describe(opened.error()));
        }
    }
    {
        const std::lock_guard lock(mutex_);
        local.settled = index;
        local.failure.reset();
        if (!opened.ok()) local.failure = opened.error();
    }
    answer_settled();
    return true;
}

/// The collection was made from its first record, so only what differs from it is told.
void Reconciler::tell(Local& local, const meta::CollectionPtr& record, bool member) {
    const auto* before = local.told.get();
    const bool placed = before == nullptr || before->shards != record->shards;
    if (placed || before->keys_version != record->keys_version)
        local.target->place(placing_of(local.name, *record, member, local.closed));
    if (placed) {
        folders_.remove_other_shards(*record, options_.self, member);
        // Shards that came here are opened with the others.
        if (before != nullptr) local.opened = false;
    }
    if (before == nullptr || before->config_version != record->config_version)
        local.target->set_config(config_of(*record));
    if (before == nullptr || before->schema != record->schema)
        local.target->set_field_indexes(record->schema);
    local.told = record;
}

/// Copies take part in what the others do from the start; for the rest there may be no room.
bool Reconciler::opens_ahead(const Local& local) const {
    const auto& shards = local.told->shards;
    return !options_.open_shards ||
           std::any_of(shards.begin(), shards.end(),
                       [this](const auto& placement) {
                           return placement.has(options_.self) &&
                                  !placement.is_only_on(options_.self);
                       }) ||
           (options_.open_shards->count() < kOpenedAhead && options_.open_shards->has_room());
}

/// Opens at least one shard, then makes way for what is newer (kCancelled).
Status Reconciler::open(Local& local, std::uint64_t index) {
    bool first = true;
    const auto start = SystemClock::instance().now();
    auto opened = local.target->open([this, index, &first]() -> Status {
        const bool go_on = !stopping() && (first || !is_newer(index));
        first = false;
        if (go_on) return {};
        return Error{ErrorCode::kCancelled, "something newer is to be done first"};
    });
    local.open_time = local.open_time.load() + (SystemClock::instance().now() - start);
    return opened;
}

Duration Reconciler::open_time(std::uint64_t uid) const {
    const std::lock_guard lock(mutex_);
    const auto local = locals_.find(uid);
    return local == locals_.end() ? Duration() : local->second->open_time.load();
}

bool Reconciler::is_newer(std::uint64_t index) const {
    const std::lock_guard lock(mutex_);
    return now_->index > index;
}

bool Reconciler::stopping() const {
    const std::lock_guard lock(mutex_);
    return stopping_;
}

void Reconciler::refuse() {
    std::vector<Waiting> waiting;
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        waiting.swap(waiting_);
    }
    for (auto& one : waiting)
        one.reply(server_stopping());
}

void Reconciler::stop() {
    refuse();
    std::map<std::uint64_t, LocalPtr> locals;
    {
        const std::lock_guard lock(mutex_);
        locals = locals_;
    }
    for (const auto& [uid, local] : locals)
        local->target->stop();
}

}  // namespace qdrantd::cluster
