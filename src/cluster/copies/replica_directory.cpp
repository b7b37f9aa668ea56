// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/replica_directory.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/cluster/copies/unmerged_rules.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/common/metrics.hpp>
#include <qdrantd/meta/metadata_level.hpp>
#include <qdrantd/replication/release.hpp>

namespace qdrantd::cluster {

namespace {

Counter& unread_messages() {
    return counter("qdrantd_cluster_unread_replication_messages_total",
                   "Messages between copies that did not read.");
}

bool catches_up(const replication::ReplicaSet& set) {
    return std::any_of(set.copies.begin(), set.copies.end(), [](const auto& copy) {
        return copy.state == replication::CopyState::kCatchingUp;
    });
}

}  // namespace

/// What one copy here says to others.
class ReplicaDirectory::Port final : public shard::ReplicationPort {
  public:
    Port(ReplicaDirectory& directory, ShardName name) : directory_(directory), name_(name) {}

    void send(replication::Message message) override {
        const auto to = message.to;
        directory_.parts_.calls->tell(
            to, encode(ShardMessage{name_, std::move(message)}, directory_.timed()));
    }
    void propose(const replication::SetChange& change) override {
        directory_.propose_({name_, change});
    }
    void transfer_needed(const replication::TransferNeeded& need) override {
        directory_.needed_(name_, need);
    }
    [[nodiscard]] bool lease_valid() override {
        return directory_.lease_.may_serve(directory_.applied(), SystemClock::boot_now());
    }
    [[nodiscard]] replication::WriteTime now() override {
        return directory_.timed() ? directory_.time_.now() : replication::WriteTime();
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
    const ShardName name_;
};

/// The sets and ports of one collection's shards. A port outlives its shard, so none goes before
/// the whole.
struct ReplicaDirectory::Copies {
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
    void serve_by(ShardId shard, replication::SetVersion version, PeerId peer, Epoch epoch) {
        const std::lock_guard lock(mutex);
        auto& slot = slots[shard];
        const auto* copy = slot.set->find(peer);
        if (copy == nullptr || slot.set->version != version) return;
        if (slot.alone && slot.alone->primary == peer && slot.alone->epoch == epoch) return;
        auto alone = *slot.set;
        alone.copies = {*copy};
        alone.copies.front().state = replication::CopyState::kActive;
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
    void forget_others(const meta::CollectionRecord& record) {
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

ReplicaDirectory::ReplicaDirectory(Parts parts)
    : parts_(std::move(parts)), lease_(parts_.self, parts_.start) {}

ReplicaDirectory::~ReplicaDirectory() = default;

void ReplicaDirectory::connect(std::function<void(ShardChange)> propose,
                               std::function<PublishedPtr()> published) {
    propose_ = std::move(propose);
    published_ = std::move(published);
}

void ReplicaDirectory::on_applied(PublishedPtr now, std::vector<meta::Delta> deltas) {
    adopt(now);
    parts_.next->on_applied(std::move(now), std::move(deltas));
}

void ReplicaDirectory::on_replaced(PublishedPtr now) {
    adopt(now);
    parts_.next->on_replaced(std::move(now));
}

std::shared_ptr<ReplicaDirectory::Copies> ReplicaDirectory::copies_of(std::uint64_t uid,
                                                                      std::uint64_t /*life*/) {
    const std::lock_guard lock(mutex_);
    auto& known = known_[uid];
    if (!known.copies) known.copies = std::make_shared<Copies>();
    return known.copies;
}

void ReplicaDirectory::adopt(const PublishedPtr& now) {
    std::set<std::uint64_t> alive;
    for (const auto& [name, record] : now->state.collections()) {
        alive.insert(record->uid);
        const auto copies = copies_of(record->uid, record->incarnation);
        {
            const std::lock_guard lock(mutex_);
            auto& known = known_[record->uid];
            if (known.record == record) continue;
            known.record = record;
            known.name = name;
        }
        for (const auto& placement : record->shards) {
            SetPtr before;
            {
                const std::lock_guard lock(copies->mutex);
                auto& slot = copies->slots[placement.shard];
                auto& set = slot.set;
                if (*set == placement.set) continue;
                slot.alone.reset();
                before = std::exchange(
                    set, std::make_shared<const replication::ReplicaSet>(placement.set));
            }
            if (catches_up(placement.set)) moved_();
            const ShardName shard{record->uid, record->incarnation, placement.shard};
            if (const auto copy = copy_here(shard)) copy->set_replicas(placement.set);
            for (auto& message : replication::release(*before, placement.set, parts_.self)) {
                const auto to = message.to;
                parts_.calls->tell(to, encode(ShardMessage{shard, std::move(message)}));
            }
        }
        copies->forget_others(*record);
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(known_, [&](const auto& known) {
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
    return [this, copies = copies_of(record.uid, record.incarnation), uid = record.uid,
            life = record.incarnation](ShardId shard) -> std::optional<shard::ReplicationOptions> {
        shard::ReplicationOptions options;
        options.self = parts_.self;
        options.start = parts_.start;
        options.boot_id = parts_.boot_id;
        const std::lock_guard lock(copies->mutex);
        auto& slot = copies->slots[shard];
        if (!slot.port) slot.port = std::make_unique<Port>(*this, ShardName{uid, life, shard});
        options.set = *slot.set;
        options.port = slot.port.get();
        return options;
    };
}

void ReplicaDirectory::serve_by(const ShardName& shard, replication::SetVersion version,
                                PeerId peer, Epoch epoch) {
    copies_of(shard.uid, shard.incarnation)->serve_by(shard.shard, version, peer, epoch);
}

void ReplicaDirectory::end_serving_elsewhere() {
    std::vector<std::shared_ptr<Copies>> all;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, one] : known_) {
            if (one.copies) all.push_back(one.copies);
        }
    }
    for (const auto& copies : all)
        copies->end_serving_but(parts_.self);
}

std::string ReplicaDirectory::collection_of(const ShardName& shard) const {
    const std::lock_guard lock(mutex_);
    const auto known = known_.find(shard.uid);
    return known == known_.end() ? std::string() : known->second.name;
}

std::uint32_t ReplicaDirectory::replication_factor(const ShardName& shard) const {
    const std::lock_guard lock(mutex_);
    const auto known = known_.find(shard.uid);
    if (known == known_.end() || !known->second.record) return 1;
    return known->second.record->config.params.replication_factor;
}

void ReplicaDirectory::follow_level(std::uint32_t level) {
    if (level >= meta::kLevelOfStandIns) timed_ = true;
}

std::function<ReplicaDirectory::SetPtr()> ReplicaDirectory::set_of(const ShardName& shard) {
    return [copies = copies_of(shard.uid, shard.incarnation), number = shard.shard] {
        return copies->set_of(number);
    };
}

ReplicaDirectory::SetPtr ReplicaDirectory::find_set(const ShardName& shard) const {
    std::shared_ptr<Copies> copies;
    {
        const std::lock_guard lock(mutex_);
        const auto known = known_.find(shard.uid);
        if (known == known_.end() || !known->second.record ||
            known->second.record->incarnation != shard.incarnation)
            return nullptr;
        copies = known->second.copies;
    }
    const std::lock_guard lock(copies->mutex);
    const auto slot = copies->slots.find(shard.shard);
    return slot == copies->slots.end() ? nullptr : slot->second.set;
}

std::shared_ptr<collection::ShardReplica> ReplicaDirectory::copy_here(
    const ShardName& shard) const {
    const auto table = parts_.registry->table();
    const auto found = table->lives.find({shard.uid, shard.incarnation});
    return found == table->lives.end() ? nullptr : found->second->replica(shard.shard);
}

void ReplicaDirectory::take(PeerId from, std::string_view bytes) {
    auto message = decode_shard_message(bytes);
    if (!message.ok() || message->message.from != from || message->message.to != parts_.self) {
        unread_messages().add();
        return;
    }
    if (message->message.kind == replication::MessageKind::kReleaseWanted) {
        answer_release_wanted(*message);
    } else if (const auto copy = copy_here(message->shard)) {
        copy->receive(std::move(message->message));
    } else {
        answer_for_closed(*message);
    }
}

void ReplicaDirectory::answer_release_wanted(const ShardMessage& asked) const {
    const auto set = find_set(asked.shard);
    if (!set) return;
    auto message = replication::release_for(asked.message.from, *set, parts_.self);
    if (!message) return;
    // As in adopt(): the copy hears of its removal before anybody counts on that.
    if (const auto copy = copy_here(asked.shard)) copy->set_replicas(*set);
    parts_.calls->tell(asked.message.from, encode(ShardMessage{asked.shard, std::move(*message)}));
}

/// In recovery mode a copy is there, but takes nothing; silence would say that it is gone.
void ReplicaDirectory::answer_for_closed(const ShardMessage& asked) const {
    if (asked.message.kind != replication::MessageKind::kAppend) return;
    const auto& name = asked.shard;
    const auto found = parts_.registry->find(name.uid, name.incarnation);
    const auto set = find_set(name);
    const auto* copy = set ? set->find(parts_.self) : nullptr;
    if (copy == nullptr || !found || found->here(name.shard) == nullptr) return;
    replication::Message answer;
    answer.kind = replication::MessageKind::kClosed;
    answer.from = parts_.self;
    answer.to = asked.message.from;
    answer.epoch = asked.message.epoch;
    answer.incarnation = copy->incarnation;
    answer.start = parts_.start;
    parts_.calls->tell(asked.message.from, encode(ShardMessage{name, std::move(answer)}));
}

std::vector<std::pair<ShardName, ReplicaDirectory::SetPtr>> ReplicaDirectory::own_shards() const {
    std::vector<std::pair<ShardName, SetPtr>> own;
    std::vector<Known> known;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [uid, one] : known_) {
            if (one.record) known.push_back(one);
        }
    }
    for (const auto& one : known) {
        const std::lock_guard lock(one.copies->mutex);
        for (const auto& [shard, slot] : one.copies->slots) {
            const auto* copy = slot.set->find(parts_.self);
            if (copy == nullptr || copy->state == replication::CopyState::kGone) continue;
            own.emplace_back(ShardName{one.record->uid, one.record->incarnation, shard}, slot.set);
        }
    }
    return own;
}

void ReplicaDirectory::majority_seen(bool seen) {
    for (const auto& [shard, set] : own_shards()) {
        if (const auto copy = copy_here(shard)) copy->majority_seen(seen);
    }
}

std::vector<ShardReport> ReplicaDirectory::reports() const {
    std::vector<ShardReport> reports;
    for (const auto& [shard, set] : own_shards()) {
        const auto copy = copy_here(shard);
        auto report = copy ? copy->report() : std::nullopt;
        const bool filling = set->primary != parts_.self && filling_(shard);
        // Its files are being exchanged.
        if (!report && filling) report.emplace().start = parts_.start;
        if (!report) continue;
        report->filling = filling;
        report->listens = parts_.listens;
        // Its index is compared with those of the others.
        const bool compared =
            std::any_of(set->copies.begin(), set->copies.end(), [](const auto& one) {
                return one.in_sync && one.state == replication::CopyState::kCatchingUp;
            });
        if (compared && copy) report->unlinked = copy->unlinked();
        reports.push_back({shard, *report});
    }
    return reports;
}

void ReplicaDirectory::hand_over(const std::vector<ShardChange>& wanted) {
    for (const auto& [shard, change] : wanted) {
        const auto here = copy_here(shard);
        if (!here) continue;
        log_info("cluster", "hands_back", "uid={} shard={} to={}", shard.uid, shard.shard.value,
                 change.peer.value);
        here->hand_over(change.peer, [](const Status& begun) {
            ignore_result(begun, "the controller looks at what became of it");
        });
    }
}

std::size_t ReplicaDirectory::hand_over() {
    std::size_t left = 0;
    for (const auto& [shard, set] : own_shards()) {
        if (set->primary != parts_.self) continue;
        const bool others =
            std::any_of(set->copies.begin(), set->copies.end(), [&](const auto& copy) {
                return copy.in_sync && copy.peer != parts_.self &&
                       !parts_.calls->refuses(copy.peer);
            });
        const auto here = copy_here(shard);
        if (!others || !here) continue;
        ++left;
        here->hand_over(replication::kNoPeer, [](const Status& begun) {
            // Asked again while it is not done.
            ignore_result(begun, "it may be under way");
        });
    }
    return left;
}

}  // namespace qdrantd::cluster
