// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/replication/lease_release.hpp>

namespace qdrantd::cluster {

namespace {

Counter& unread_messages() {
    return counter("qdrantd_cluster_unread_replication_messages_total",
                   "Messages between copies that did not read.");
}

bool catches_up(const replication::ReplicaSet& set) {
    return std::any_of(set.replicas.begin(), set.replicas.end(), [](const auto& copy) {
        return copy.state == replication::ReplicaState::kCatchingUp;
    });
}

}  // namespace

/// What one copy here says to others.
class ReplicaDirectory::Port final : public shard::ReplicationPort {
  public:
    Port(ReplicaDirectory& directory, GlobalShardId name) : directory_(directory), name_(name) {}

    void send(replication::Message message) override {
        const auto to = message.to;
        directory_.deps_.calls->send_message(
            to, encode(ShardMessage{name_, std::move(message)}, directory_.has_timestamps()));
    }
    void propose(const replication::SetChange& change) override {
        directory_.propose_({name_, change});
    }
    void transfer_needed(const replication::ResyncRequest& need) override {
        directory_.resync_needed_(name_, need);
    }
    [[nodiscard]] bool lease_valid() override {
        return directory_.lease_.may_serve(directory_.applied(), SystemClock::boot_now());
    }
    [[nodiscard]] replication::WriteTime now() override {
        return directory_.has_timestamps() ? directory_.time_.now() : replication::WriteTime();
    }
    [[nodiscard]] bool may_forget_times() override {
        return directory_.may_forget_times_(name_.uid);
    }
    [[nodiscard]] std::vector<ShardId> ring() override {
        const auto record = find_collection(directory_.published_()->state, name_);
        return record ? serving_ring(*record, name_.shard) : std::vector<ShardId>();
    }

  private:
    ReplicaDirectory& directory_;
    const GlobalShardId name_;
};

/// The sets and ports of one collection's shards. A port outlives its shard, so none goes before
/// the whole.
struct ReplicaDirectory::CollectionReplicas {
    struct Slot {
        SetPtr set = std::make_shared<const replication::ReplicaSet>();
        /// `set` with the one copy that serves without a majority; null: there is none.
        SetPtr alone;
        std::unique_ptr<Port> port;
    };
    mutable std::mutex mutex;
    std::map<ShardId, Slot> slots;

    /// By whom it is served.
    SetPtr set_of(ShardId shard) {
        const std::lock_guard lock(mutex);
        const auto& slot = slots[shard];
        return slot.alone ? slot.alone : slot.set;
    }
    void route_to_degraded_primary(ShardId shard, replication::SetVersion version, PeerId peer, Epoch epoch) {
        const std::lock_guard lock(mutex);
        auto& slot = slots[shard];
        const auto* copy = slot.set->find(peer);
        if (copy == nullptr || slot.set->version != version) return;
        if (slot.alone && slot.alone->primary == peer && slot.alone->epoch == epoch) return;
        auto alone = *slot.set;
        alone.replicas = {*copy};
        alone.replicas.front().state = replication::ReplicaState::kActive;
        alone.primary = peer;
        alone.epoch = epoch;
        slot.alone = std::make_shared<const replication::ReplicaSet>(std::move(alone));
    }
    void end_serving_but(PeerId self) {
        const std::lock_guard lock(mutex);
        for (auto& [shard, slot] : slots) {
            if (slot.alone && slot.alone->primary != self) slot.alone.reset();
        }
    }
    /// Shards whose key was removed have no copies any more. Their ports stay: a copy that is being
    /// closed may use them.
    void remove_other_peers(const meta::CollectionRecord& record) {
        std::set<ShardId> listed;
        for (const auto& placement : record.shards)
            listed.insert(placement.shard);
        const std::lock_guard lock(mutex);
        for (auto& [shard, slot] : slots) {
            if (listed.contains(shard)) continue;
            slot.set = Slot().set;
            slot.alone.reset();
        }
    }
};

ReplicaDirectory::ReplicaDirectory(Dependencies parts)
    : deps_(std::move(parts)), lease_(deps_.self, deps_.start) {}

ReplicaDirectory::~ReplicaDirectory() = default;

void ReplicaDirectory::connect(std::function<void(ShardChange)> propose,
                               std::function<MetaSnapshotPtr()> published) {
    propose_ = std::move(propose);
    published_ = std::move(published);
}

void ReplicaDirectory::on_applied(MetaSnapshotPtr now, std::vector<meta::Delta> deltas) {
    adopt(now);
    deps_.next->on_applied(std::move(now), std::move(deltas));
}

void ReplicaDirectory::on_replaced(MetaSnapshotPtr now) {
    adopt(now);
    deps_.next->on_replaced(std::move(now));
}

std::shared_ptr<ReplicaDirectory::CollectionReplicas> ReplicaDirectory::replicas_of(std::uint64_t uid,
                                                                      std::uint64_t /*life*/) {
    const std::lock_guard lock(mutex_);
    auto& known = collections_[uid];
    if (!known.replicas) known.replicas = std::make_shared<CollectionReplicas>();
    return known.replicas;
}

void ReplicaDirectory::adopt(const MetaSnapshotPtr& now) {
    std::set<std::uint64_t> alive;
    for (const auto& [name, record] : now->state.collections()) {
        alive.insert(record->uid);
        const auto replicas = replicas_of(record->uid, record->incarnation);
        {
            const std::lock_guard lock(mutex_);
            auto& known = collections_[record->uid];
            if (known.record == record) continue;
            known.record = record;
            known.name = name;
        }
        for (const auto& placement : record->shards) {
            SetPtr before;
            {
                const std::lock_guard lock(replicas->mutex);
                auto& slot = replicas->slots[placement.shard];
                auto& set = slot.set;
                if (*set == placement.set) continue;
                slot.alone.reset();
                before = std::exchange(
                    set, std::make_shared<const replication::ReplicaSet>(placement.set));
            }
            if (catches_up(placement.set)) catch_up_changed_();
            const GlobalShardId shard{record->uid, record->incarnation, placement.shard};
            if (const auto copy = local_replica(shard)) copy->set_replicas(placement.set);
            for (auto& message : replication::release_messages(*before, placement.set, deps_.self)) {
                const auto to = message.to;
                deps_.calls->send_message(to, encode(ShardMessage{shard, std::move(message)}));
            }
        }
        replicas->remove_other_peers(*record);
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(collections_, [&](const auto& known) {
        const auto& record = known.second.record;
        // One that was asked for before its entry was applied here.
        if (record == nullptr) return now->state.next_uid() > known.first;
        return !alive.contains(known.first);
    });
    adopted_ = now;
}

std::uint64_t ReplicaDirectory::applied() const {
    const auto newest = published_();
    const std::lock_guard lock(mutex_);
    if (!adopted_) return 0;
    // Entries that changed no collection are not told of.
    const bool same = &newest->state.collections() == &adopted_->state.collections();
    return same ? std::max(newest->index, adopted_->index) : adopted_->index;
}

std::function<std::optional<shard::ReplicationOptions>(ShardId)> ReplicaDirectory::options_of(
    const meta::CollectionRecord& record) {
    return [this, replicas = replicas_of(record.uid, record.incarnation), uid = record.uid,
            life = record.incarnation](ShardId shard) -> std::optional<shard::ReplicationOptions> {
        shard::ReplicationOptions options;
        options.self = deps_.self;
        options.start = deps_.start;
        options.boot_id = deps_.boot_id;
        const std::lock_guard lock(replicas->mutex);
        auto& slot = replicas->slots[shard];
        if (!slot.port) slot.port = std::make_unique<Port>(*this, GlobalShardId{uid, life, shard});
        options.set = *slot.set;
        options.port = slot.port.get();
        return options;
    };
}

void ReplicaDirectory::route_to_degraded_primary(const GlobalShardId& shard, replication::SetVersion version,
                                PeerId peer, Epoch epoch) {
    replicas_of(shard.uid, shard.incarnation)->route_to_degraded_primary(shard.shard, version, peer, epoch);
}

void ReplicaDirectory::clear_remote_degraded_routes() {
    std::vector<std::shared_ptr<CollectionReplicas>> all;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, one] : collections_) {
            if (one.replicas) all.push_back(one.replicas);
        }
    }
    for (const auto& replicas : all)
        replicas->end_serving_but(deps_.self);
}

std::string ReplicaDirectory::collection_of(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto known = collections_.find(shard.uid);
    return known == collections_.end() ? std::string() : known->second.name;
}

std::uint32_t ReplicaDirectory::replication_factor(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto known = collections_.find(shard.uid);
    if (known == collections_.end() || !known->second.record) return 1;
    return known->second.record->config.params.replication_factor;
}

void ReplicaDirectory::set_feature_version(std::uint32_t feature_version) {
    if (feature_version >= meta::kFeatureVersionDegradedWrites) has_timestamps_ = true;
}

std::function<ReplicaDirectory::SetPtr()> ReplicaDirectory::set_of(const GlobalShardId& shard) {
    return [replicas = replicas_of(shard.uid, shard.incarnation), number = shard.shard] {
        return replicas->set_of(number);
    };
}

ReplicaDirectory::SetPtr ReplicaDirectory::find_set(const GlobalShardId& shard) const {
    std::shared_ptr<CollectionReplicas> replicas;
    {
        const std::lock_guard lock(mutex_);
        const auto known = collections_.find(shard.uid);
        if (known == collections_.end() || !known->second.record ||
            known->second.record->incarnation != shard.incarnation)
            return nullptr;
        replicas = known->second.replicas;
    }
    const std::lock_guard lock(replicas->mutex);
    const auto slot = replicas->slots.find(shard.shard);
    return slot == replicas->slots.end() ? nullptr : slot->second.set;
}

std::shared_ptr<collection::ShardReplica> ReplicaDirectory::local_replica(
    const GlobalShardId& shard) const {
    const auto table = deps_.registry->table();
    const auto found = table->by_incarnation.find({shard.uid, shard.incarnation});
    return found == table->by_incarnation.end() ? nullptr : found->second->replica(shard.shard);
}

void ReplicaDirectory::take(PeerId from, std::string_view bytes) {
    auto message = decode_shard_message(bytes);
    if (!message.ok() || message->message.from != from || message->message.to != deps_.self) {
        unread_messages().add();
        return;
    }
    if (message->message.kind == replication::MessageKind::kReleaseRequest) {
        handle_release_request(*message);
    } else if (const auto copy = local_replica(message->shard)) {
        copy->receive(std::move(message->message));
    } else {
        respond_for_closed_replica(*message);
    }
}

void ReplicaDirectory::handle_release_request(const ShardMessage& asked) const {
    const auto set = find_set(asked.shard);
    if (!set) return;
    auto message = replication::release_message_for(asked.message.from, *set, deps_.self);
    if (!message) return;
    // As in adopt(): the copy hears of its removal before anybody counts on that.
    if (const auto copy = local_replica(asked.shard)) copy->set_replicas(*set);
    deps_.calls->send_message(asked.message.from, encode(ShardMessage{asked.shard, std::move(*message)}));
}

/// In recovery mode a copy is there, but takes nothing; silence would say that it is gone.
void ReplicaDirectory::respond_for_closed_replica(const ShardMessage& asked) const {
    if (asked.message.kind != replication::MessageKind::kAppend) return;
    const auto& name = asked.shard;
    const auto found = deps_.registry->find(name.uid, name.incarnation);
    const auto set = find_set(name);
    const auto* copy = set ? set->find(deps_.self) : nullptr;
    if (copy == nullptr || !found || found->here(name.shard) == nullptr) return;
    replication::Message answer;
    answer.kind = replication::MessageKind::kClosed;
    answer.from = deps_.self;
    answer.to = asked.message.from;
    answer.epoch = asked.message.epoch;
    answer.incarnation = copy->incarnation;
    answer.start = deps_.start;
    deps_.calls->send_message(asked.message.from, encode(ShardMessage{name, std::move(answer)}));
}

std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>> ReplicaDirectory::local_shards() const {
    std::vector<std::pair<GlobalShardId, SetPtr>> own;
    std::vector<CollectionEntry> known;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, one] : collections_) {
            if (one.record) known.push_back(one);
        }
    }
    for (const auto& one : known) {
        const std::lock_guard lock(one.replicas->mutex);
        for (const auto& [shard, slot] : one.replicas->slots) {
            const auto* copy = slot.set->find(deps_.self);
            if (copy == nullptr || copy->state == replication::ReplicaState::kDropped) continue;
            own.emplace_back(GlobalShardId{one.record->uid, one.record->incarnation, shard}, slot.set);
        }
    }
    return own;
}

void ReplicaDirectory::set_quorum_available(bool seen) {
    for (const auto& [shard, set] : local_shards()) {
        if (const auto copy = local_replica(shard)) copy->set_quorum_available(seen);
    }
}

std::vector<ShardReport> ReplicaDirectory::reports() const {
    std::vector<ShardReport> reports;
    for (const auto& [shard, set] : local_shards()) {
        const auto copy = local_replica(shard);
        auto report = copy ? copy->report() : std::nullopt;
        const bool filling = set->primary != deps_.self && is_resyncing_(shard);
        // Its files are being exchanged.
        if (!report && filling) report.emplace().start = deps_.start;
        if (!report) continue;
        report->filling = filling;
        report->is_listener = deps_.is_listener;
        // Its index is compared with those of the others.
        const bool compared =
            std::any_of(set->replicas.begin(), set->replicas.end(), [](const auto& one) {
                return one.in_sync && one.state == replication::ReplicaState::kCatchingUp;
            });
        if (compared && copy) report->unindexed_vectors = copy->unindexed_vectors();
        reports.push_back({shard, *report});
    }
    return reports;
}

void ReplicaDirectory::transfer_leadership(const std::vector<ShardChange>& wanted) {
    for (const auto& [shard, change] : wanted) {
        const auto here = local_replica(shard);
        if (!here) continue;
        log_info("cluster", "hands_back", "uid={} shard={} to={}", shard.uid, shard.shard.value,
                 change.peer.value);
        here->transfer_leadership(change.peer, [](const Status& begun) {
            ignore_result(begun, "the controller looks at what became of it");
        });
    }
}

std::size_t ReplicaDirectory::transfer_leadership() {
    std::size_t left = 0;
    for (const auto& [shard, set] : local_shards()) {
        if (set->primary != deps_.self) continue;
        const bool others =
            std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& copy) {
                return copy.in_sync && copy.peer != deps_.self &&
                       !deps_.calls->connection_refused(copy.peer);
            });
        const auto here = local_replica(shard);
        if (!others || !here) continue;
        ++left;
        here->transfer_leadership(replication::kNoPeer, [](const Status& begun) {
            // Asked again while it is not done.
            ignore_result(begun, "it may be under way");
        });
    }
    return left;
}

}  // namespace qdrantd::cluster
