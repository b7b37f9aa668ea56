// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/replication/lease_release.hpp>

namespace qdrantd::cluster {

namespace {

bool has_catching_up_replica(const replication::ReplicaSet& set) {
    return std::any_of(set.replicas.begin(), set.replicas.end(), [](const auto& replica) {
        return replica.state == replication::ReplicaState::kCatchingUp;
    });
}

}  // namespace

/// The channel through which one local replica reaches the rest of the cluster.
class ReplicaDirectory::Port final : public shard::ReplicationPort {
  public:
    Port(ReplicaDirectory& directory, GlobalShardId name) : directory_(directory), name_(name) {}

    void send(replication::Message message) override {
        directory_.send(name_, std::move(message), directory_.has_timestamps());
    }
    void propose(const replication::SetChange& change) override {
        directory_.propose_({name_, change});
    }
    void transfer_needed(const replication::ResyncRequest& request) override {
        directory_.resync_needed_(name_, request);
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

/// The replica sets and ports of one collection's shards. A port must outlive its shard, so no slot
/// is removed before the whole collection.
struct ReplicaDirectory::CollectionReplicas {
    struct Slot {
        SetPtr set = std::make_shared<const replication::ReplicaSet>();
        /// `set` reduced to the degraded primary; null if there is none.
        SetPtr degraded;
        std::unique_ptr<Port> port;
    };
    mutable std::mutex mutex;
    std::map<ShardId, Slot> slots;

    /// The replica set by which requests are routed.
    SetPtr set_of(ShardId shard) {
        const std::lock_guard lock(mutex);
        const auto& slot = slots[shard];
        return slot.degraded ? slot.degraded : slot.set;
    }
    void route_to_degraded_primary(ShardId shard, replication::SetVersion version, PeerId peer,
                                   Epoch epoch) {
        const std::lock_guard lock(mutex);
        auto& slot = slots[shard];
        const auto* replica = slot.set->find(peer);
        if (replica == nullptr || slot.set->version != version) return;
        if (slot.degraded && slot.degraded->primary == peer && slot.degraded->epoch == epoch)
            return;
        auto degraded = *slot.set;
        degraded.replicas = {*replica};
        degraded.replicas.front().state = replication::ReplicaState::kActive;
        degraded.primary = peer;
        degraded.epoch = epoch;
        slot.degraded = std::make_shared<const replication::ReplicaSet>(std::move(degraded));
    }
    void clear_degraded_routes_except(PeerId self) {
        const std::lock_guard lock(mutex);
        for (auto& [shard, slot] : slots) {
            if (slot.degraded && slot.degraded->primary != self) slot.degraded.reset();
        }
    }
    /// Empties the replica sets of shards whose key was deleted. Their ports stay, because a
    /// replica that is being closed may still use them.
    void clear_removed_shards(const meta::CollectionRecord& record) {
        std::set<ShardId> listed;
        for (const auto& placement : record.shards)
            listed.insert(placement.shard);
        const std::lock_guard lock(mutex);
        for (auto& [shard, slot] : slots) {
            if (listed.contains(shard)) continue;
            slot.set = Slot().set;
            slot.degraded.reset();
        }
    }
};

ReplicaDirectory::ReplicaDirectory(Dependencies dependencies)
    : deps_(std::move(dependencies)), lease_(deps_.self, deps_.start) {}

ReplicaDirectory::~ReplicaDirectory() = default;

void ReplicaDirectory::connect(std::function<void(ShardChange)> propose,
                               std::function<MetaSnapshotPtr()> published) {
    propose_ = std::move(propose);
    published_ = std::move(published);
}

void ReplicaDirectory::on_applied(MetaSnapshotPtr snapshot, std::vector<meta::Delta> deltas) {
    adopt(snapshot);
    deps_.next->on_applied(std::move(snapshot), std::move(deltas));
}

void ReplicaDirectory::on_replaced(MetaSnapshotPtr snapshot) {
    adopt(snapshot);
    deps_.next->on_replaced(std::move(snapshot));
}

std::shared_ptr<ReplicaDirectory::CollectionReplicas> ReplicaDirectory::replicas_of(
    std::uint64_t uid) {
    const std::lock_guard lock(mutex_);
    auto& known = collections_[uid];
    if (!known.replicas) known.replicas = std::make_shared<CollectionReplicas>();
    return known.replicas;
}

void ReplicaDirectory::adopt(const MetaSnapshotPtr& snapshot) {
    std::set<std::uint64_t> alive;
    for (const auto& [name, record] : snapshot->state.collections()) {
        alive.insert(record->uid);
        const auto replicas = replicas_of(record->uid);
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
                slot.degraded.reset();
                before = std::exchange(
                    set, std::make_shared<const replication::ReplicaSet>(placement.set));
            }
            if (has_catching_up_replica(placement.set)) catch_up_changed_();
            const GlobalShardId shard{record->uid, record->incarnation, placement.shard};
            if (const auto replica = local_replica(shard)) replica->set_replicas(placement.set);
            for (auto& message : replication::release_messages(*before, placement.set, deps_.self))
                send(shard, std::move(message));
        }
        replicas->clear_removed_shards(*record);
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(collections_, [&](const auto& known) {
        const auto& record = known.second.record;
        // This collection was requested before its metadata entry was applied here.
        if (record == nullptr) return snapshot->state.next_uid() > known.first;
        return !alive.contains(known.first);
    });
    adopted_ = snapshot;
}

std::uint64_t ReplicaDirectory::applied() const {
    const auto newest = published_();
    const std::lock_guard lock(mutex_);
    if (!adopted_) return 0;
    // Observers are not notified of entries that change no collection.
    const bool same = &newest->state.collections() == &adopted_->state.collections();
    return same ? std::max(newest->index, adopted_->index) : adopted_->index;
}

std::function<std::optional<shard::ReplicationOptions>(ShardId)> ReplicaDirectory::options_of(
    const meta::CollectionRecord& record) {
    return [this, replicas = replicas_of(record.uid), uid = record.uid,
            incarnation =
                record.incarnation](ShardId shard) -> std::optional<shard::ReplicationOptions> {
        shard::ReplicationOptions options;
        options.self = deps_.self;
        options.start = deps_.start;
        options.boot_id = deps_.boot_id;
        const std::lock_guard lock(replicas->mutex);
        auto& slot = replicas->slots[shard];
        if (!slot.port)
            slot.port = std::make_unique<Port>(*this, GlobalShardId{uid, incarnation, shard});
        options.set = *slot.set;
        options.port = slot.port.get();
        return options;
    };
}

void ReplicaDirectory::route_to_degraded_primary(const GlobalShardId& shard,
                                                 replication::SetVersion version, PeerId peer,
                                                 Epoch epoch) {
    replicas_of(shard.uid)->route_to_degraded_primary(shard.shard, version, peer, epoch);
}

void ReplicaDirectory::clear_remote_degraded_routes() {
    std::vector<std::shared_ptr<CollectionReplicas>> all;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, entry] : collections_) {
            if (entry.replicas) all.push_back(entry.replicas);
        }
    }
    for (const auto& replicas : all)
        replicas->clear_degraded_routes_except(deps_.self);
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
    return [replicas = replicas_of(shard.uid), number = shard.shard] {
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

std::optional<replication::ReplicaReport> ReplicaDirectory::local_report(
    const GlobalShardId& shard) const {
    const auto replica = local_replica(shard);
    return replica ? replica->report() : std::nullopt;
}

Error ReplicaDirectory::not_open_error(ErrorCode code, const GlobalShardId& shard) const {
    return {code, fmt::format("shard {} of `{}` is not open on peer {}", shard.shard.value,
                              collection_of(shard), deps_.self.value)};
}

void ReplicaDirectory::send(const GlobalShardId& shard, replication::Message message,
                            bool has_timestamps) const {
    const auto to = message.to;
    deps_.calls->send_message(to, encode({shard, std::move(message), has_timestamps}));
}

void ReplicaDirectory::receive(PeerId from, std::string_view bytes) {
    auto message = from_wire<ShardMessage>(bytes);
    if (!message.ok() || message->message.from != from || message->message.to != deps_.self) {
        counter("qdrantd_cluster_unread_replication_messages_total",
                "Malformed replication messages from other peers.")
            .add();
        return;
    }
    if (message->message.kind == replication::MessageKind::kReleaseRequest) {
        handle_release_request(*message);
    } else if (const auto replica = local_replica(message->shard)) {
        replica->receive(std::move(message->message));
    } else {
        respond_for_closed_replica(*message);
    }
}

void ReplicaDirectory::handle_release_request(const ShardMessage& request) const {
    const auto set = find_set(request.shard);
    if (!set) return;
    auto message = replication::release_message_for(request.message.from, *set, deps_.self);
    if (!message) return;
    // As in adopt(), the replica must learn of its removal before any other peer relies on it.
    if (const auto replica = local_replica(request.shard)) replica->set_replicas(*set);
    send(request.shard, std::move(*message));
}

/// In recovery mode a replica exists but accepts nothing. Without a response, the primary would
/// assume that it is gone.
void ReplicaDirectory::respond_for_closed_replica(const ShardMessage& request) const {
    if (request.message.kind != replication::MessageKind::kAppend) return;
    const auto& name = request.shard;
    const auto found = deps_.registry->find(name.uid, name.incarnation);
    const auto set = find_set(name);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    if (replica == nullptr || !found || found->here(name.shard) == nullptr) return;
    replication::Message response;
    response.kind = replication::MessageKind::kClosed;
    response.from = deps_.self;
    response.to = request.message.from;
    response.epoch = request.message.epoch;
    response.incarnation = replica->incarnation;
    response.start = deps_.start;
    send(name, std::move(response));
}

std::vector<std::pair<GlobalShardId, ReplicaDirectory::SetPtr>> ReplicaDirectory::local_shards()
    const {
    std::vector<std::pair<GlobalShardId, SetPtr>> shards;
    std::vector<CollectionEntry> known;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, entry] : collections_) {
            if (entry.record) known.push_back(entry);
        }
    }
    for (const auto& entry : known) {
        const std::lock_guard lock(entry.replicas->mutex);
        for (const auto& [shard, slot] : entry.replicas->slots) {
            const auto* replica = slot.set->find(deps_.self);
            if (replica == nullptr || replica->state == replication::ReplicaState::kDropped)
                continue;
            shards.emplace_back(GlobalShardId{entry.record->uid, entry.record->incarnation, shard},
                                slot.set);
        }
    }
    return shards;
}

void ReplicaDirectory::set_quorum_available(bool available) {
    for (const auto& [shard, set] : local_shards()) {
        if (const auto replica = local_replica(shard)) replica->set_quorum_available(available);
    }
}

std::vector<ShardReport> ReplicaDirectory::reports() const {
    std::vector<ShardReport> reports;
    for (const auto& [shard, set] : local_shards()) {
        const auto replica = local_replica(shard);
        auto report = replica ? replica->report() : std::nullopt;
        const bool resyncing = set->primary != deps_.self && is_resyncing_(shard);
        // The replica's files are being swapped.
        if (!report && resyncing) report.emplace().start = deps_.start;
        if (!report) continue;
        report->resyncing = resyncing;
        report->is_listener = deps_.is_listener;
        // The controller compares the index backlogs while an in-sync replica is still indexing.
        const bool indexing =
            std::any_of(set->replicas.begin(), set->replicas.end(), [](const auto& entry) {
                return entry.in_sync && entry.state == replication::ReplicaState::kCatchingUp;
            });
        if (indexing && replica) report->unindexed_vectors = replica->unindexed_vectors();
        reports.push_back({shard, *report});
    }
    return reports;
}

void ReplicaDirectory::transfer_leadership(const std::vector<ShardChange>& changes) {
    for (const auto& [shard, change] : changes) {
        const auto local = local_replica(shard);
        if (!local) continue;
        log_info("cluster", "primary_rebalanced", "collection={:?} shard={} from={} to={}",
                 collection_of(shard), shard.shard.value, deps_.self.value, change.peer.value);
        local->transfer_leadership(change.peer, [](const Status& started) {
            ignore_result(started, "the controller checks the outcome");
        });
    }
}

std::size_t ReplicaDirectory::transfer_leadership() {
    std::size_t started_count = 0;
    for (const auto& [shard, set] : local_shards()) {
        if (set->primary != deps_.self) continue;
        const bool has_successor =
            std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& replica) {
                return replica.in_sync && replica.peer != deps_.self &&
                       !deps_.calls->connection_refused(replica.peer);
            });
        const auto local = local_replica(shard);
        if (!has_successor || !local) continue;
        ++started_count;
        local->transfer_leadership(replication::kNoPeer, [](const Status& started) {
            // The caller repeats this until the transfer is done.
            ignore_result(started, "a transfer may already be running");
        });
    }
    return started_count;
}

}  // namespace qdrantd::cluster
