// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kStillNear = std::chrono::seconds(2);
constexpr Duration kAnswersWithin = std::chrono::seconds(1);
/// A write that waits says so more often.
constexpr Duration kStillWanted = std::chrono::seconds(2);
constexpr Duration kTryAgain = std::chrono::seconds(1);
constexpr std::size_t kCasesMax = 10'000;

TimePoint time_now() { return SystemClock::instance().now(); }

ShardAddress address_of(const GlobalShardId& shard) {
    return {shard.uid, shard.incarnation, shard.shard};
}

}  // namespace

void DegradedPrimaryManager::register_handlers(CallTable& table) {
    table.serve(CallKind::kGetLeader,
                [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
                    reply(encode_number_response(deps_.consensus->status().leader.value));
                });
    table.serve(CallKind::kDegradedPrimary,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    std::string_view bytes = body;
                    const auto address = consume_address(bytes);
                    if (!address.ok()) return reply(address.error());
                    const GlobalShardId shard{address->uid, address->incarnation, address->shard};
                    wanted(shard);
                    const std::lock_guard lock(mutex_);
                    const auto at = local_primaries_.find(shard);
                    reply(encode_number_response(at == local_primaries_.end() ? 0 : at->second.epoch.value));
                });
}

void DegradedPrimaryManager::stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
}

void DegradedPrimaryManager::wanted(const GlobalShardId& shard) {
    const std::lock_guard lock(mutex_);
    if (shards_.size() < kCasesMax || shards_.contains(shard)) shards_[shard].wanted = time_now();
}

std::optional<std::string> DegradedPrimaryManager::unavailable_reason(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto at = shards_.find(shard);
    // Who is within reach may have changed since a write last asked.
    if (local_primaries_.contains(shard) || at == shards_.end() || at->second.unavailable_reason.empty() ||
        time_now() - at->second.evaluated_at >= kStillWanted)
        return std::nullopt;
    return at->second.unavailable_reason;
}

void DegradedPrimaryManager::tick(bool leader_known, bool cut_off) {
    const auto now = time_now();
    if (leader_known) {
        bool any = false;
        {
            const std::lock_guard lock(mutex_);
            any = !contacts_.empty();
            contacts_.clear();
            std::erase_if(shards_,
                          [&](const auto& one) { return now - one.second.wanted >= kStillWanted; });
            for (auto& [shard, one] : shards_)
                one.evaluated_at = {};
        }
        if (any) deps_.directory->clear_remote_degraded_routes();
    } else {
        const auto published = deps_.consensus->published();
        const auto& members = published->state.peers();
        probe_peers(members, now);
        const auto reachable = reachability(members, now);
        if (cut_off) {
            check_local_replicas(now);
            follow_chosen_primaries(reachable);
        }
        std::vector<GlobalShardId> wanted;
        {
            const std::lock_guard lock(mutex_);
            for (const auto& [shard, one] : shards_) {
                if (now - one.wanted < kStillWanted) wanted.push_back(shard);
            }
        }
        for (const auto& shard : wanted)
            evaluate(shard, reachable, cut_off, now);
    }
    remove_finished(now);
    count(states());
}

void DegradedPrimaryManager::count(const std::vector<DegradedShardInfo>& now) {
    gauge("qdrantd_cluster_stand_ins",
          "Shards here whose writes have one copy, since no majority of peers is there.")
        .set(static_cast<std::int64_t>(now.size()));
    std::uint64_t operations = 0;
    for (const auto& one : now)
        operations += one.operations;
    const auto before = std::exchange(operations_, operations);
    counter("qdrantd_cluster_stand_in_operations_total",
            "Operations that one copy took without a majority of peers.")
        .add(operations - std::min(operations, before));
}

/// A copy ends it by itself: with a new set, when its files are opened anew, or when it hears of a
/// later epoch.
void DegradedPrimaryManager::remove_finished(TimePoint now) {
    std::vector<std::pair<GlobalShardId, Epoch>> old;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [shard, one] : local_primaries_) {
            // It tells of itself a moment later.
            if (now - one.started_at >= kTryAgain) old.emplace_back(shard, one.epoch);
        }
    }
    for (const auto& [shard, epoch] : old) {
        const auto copy = deps_.directory->local_replica(shard);
        const auto report = copy ? copy->report() : std::nullopt;
        if (report && copy->degraded_mode() && report->epoch <= epoch) continue;
        const std::lock_guard lock(mutex_);
        local_primaries_.erase(shard);
    }
}

void DegradedPrimaryManager::probe_peers(const std::map<PeerId, std::string>& members, TimePoint now) {
    std::vector<PeerId> asked;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [peer, uri] : members) {
            if (peer == deps_.self || std::exchange(contacts_[peer].request_pending, true)) continue;
            asked.push_back(peer);
        }
    }
    for (const auto peer : asked) {
        deps_.calls->call(peer, CallKind::kGetLeader, {}, Deadline::at(now + kAnswersWithin),
                           [held = weak_from_this(), peer](const Result<std::string>& answer) {
                               const auto self = held.lock();
                               if (!self) return;
                               const auto leader = answer.ok()
                                                       ? decode_number_response(*answer)
                                                       : Result<std::uint64_t>(answer.error());
                               const std::lock_guard lock(self->mutex_);
                               auto& heard = self->contacts_[peer];
                               heard.request_pending = false;
                               if (!leader.ok()) return;
                               heard.at = time_now();
                               heard.leader = PeerId(*leader);
                           });
    }
}

Reachability DegradedPrimaryManager::reachability(const std::map<PeerId, std::string>& members, TimePoint now) const {
    Reachability found;
    found.members = members.size();
    found.reachable.insert(deps_.self);
    const std::lock_guard lock(mutex_);
    for (const auto& [peer, heard] : contacts_) {
        if (!members.contains(peer) || now - heard.at >= kStillNear) continue;
        found.reachable.insert(peer);
        // It takes some seconds to forget a leader whose process is gone.
        found.leader_known = found.leader_known || (heard.leader != PeerId() && heard.leader != deps_.self &&
                                  !deps_.calls->connection_refused(heard.leader));
    }
    return found;
}

/// Who served alone before a restart goes on: nothing else may have what it took.
void DegradedPrimaryManager::check_local_replicas(TimePoint now) {
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        const auto copy = deps_.directory->local_replica(shard);
        const auto report = copy ? copy->report() : std::nullopt;
        if (!report || !report->divergence || !set->in_sync(deps_.self)) continue;
        const std::lock_guard lock(mutex_);
        shards_[shard].wanted = now;
    }
}

/// Where several peers are left, all send what they are asked for to the same one.
void DegradedPrimaryManager::follow_chosen_primaries(const Reachability& reachability) {
    if (reachability.reachable.size() < 2) return;
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        {
            // What it took is nowhere else, whoever is back.
            const std::lock_guard lock(mutex_);
            if (local_primaries_.contains(shard)) continue;
        }
        const auto choice = choose_degraded_primary(*set, policy_for(shard), reachability);
        if (choice.peer != replication::kNoPeer && choice.peer != deps_.self)
            deps_.directory->route_to_degraded_primary(shard, set->version, choice.peer, set->epoch);
    }
}

DegradedWritePolicy DegradedPrimaryManager::policy_for(const GlobalShardId& shard) const {
    return {deps_.allowed, deps_.directory->has_timestamps(), deps_.directory->replication_factor(shard)};
}

void DegradedPrimaryManager::evaluate(const GlobalShardId& shard, const Reachability& reachability, bool cut_off,
                     TimePoint now) {
    const auto set = deps_.directory->find_set(shard);
    if (!set) return;
    auto choice = choose_degraded_primary(*set, policy_for(shard), reachability);
    bool begins = false;
    {
        const std::lock_guard lock(mutex_);
        auto& one = shards_[shard];
        begins = cut_off && choice.peer != replication::kNoPeer && !local_primaries_.contains(shard) &&
                 now - one.started_at >= kTryAgain;
        if (begins) one.started_at = now;
    }
    if (begins && choice.peer == deps_.self) {
        choice.unavailable_reason = start_locally(shard, *set).value_or("");
    } else if (begins) {
        request_remote_start(shard, *set, choice.peer);
    }
    const std::lock_guard lock(mutex_);
    auto& one = shards_[shard];
    // A try that was refused is not forgotten until the next one.
    if (begins || choice.peer == replication::kNoPeer) one.unavailable_reason = std::move(choice.unavailable_reason);
    one.evaluated_at = now;
}

/// Why the copy here does not.
std::optional<std::string> DegradedPrimaryManager::start_locally(const GlobalShardId& shard,
                                                const replication::ReplicaSet& set) {
    const auto copy = deps_.directory->local_replica(shard);
    auto report = copy ? copy->report() : std::nullopt;
    if (report) report->is_listener = deps_.directory->is_listener();
    if (auto why = ineligibility_reason(report)) return why;
    const auto epoch =
        degraded_epoch(std::max(report->epoch, set.epoch), deps_.self, report->start);
    copy->become_degraded_primary(epoch, [held = weak_from_this(), shard, epoch,
                           version = set.version](const Status& done) {
        const auto self = held.lock();
        if (!self) return;
        if (!done.ok()) {
            log_info("cluster", "does_not_take_writes_alone", "collection={:?} shard={} why={:?}",
                     self->deps_.directory->collection_of(shard), shard.shard.value,
                     done.error().message);
            return;
        }
        {
            const std::lock_guard lock(self->mutex_);
            if (self->stopped_) return;
            self->local_primaries_[shard] = {epoch, time_now()};
        }
        log_warn("cluster", "takes_writes_alone",
                 "collection={:?} shard={} epoch={} reason=\"no majority of the cluster's peers is "
                 "there\"",
                 self->deps_.directory->collection_of(shard), shard.shard.value, epoch.value);
        self->deps_.directory->route_to_degraded_primary(shard, version, self->deps_.self, epoch);
    });
    return std::nullopt;
}

/// Its peer judges by itself, and tells once its copy serves.
void DegradedPrimaryManager::request_remote_start(const GlobalShardId& shard, const replication::ReplicaSet& set, PeerId peer) {
    std::string body;
    append_address(address_of(shard), body);
    deps_.calls->call(peer, CallKind::kDegradedPrimary, std::move(body), Deadline::after(kAnswersWithin),
                       [held = weak_from_this(), shard, peer,
                        version = set.version](const Result<std::string>& answer) {
                           const auto self = held.lock();
                           const auto epoch = answer.ok() ? decode_number_response(*answer)
                                                          : Result<std::uint64_t>(answer.error());
                           if (!self || !epoch.ok() || *epoch == 0) return;
                           {
                               const std::lock_guard lock(self->mutex_);
                               if (self->stopped_) return;
                           }
                           self->deps_.directory->route_to_degraded_primary(shard, version, peer, Epoch(*epoch));
                       });
}

std::vector<DegradedShardInfo> DegradedPrimaryManager::states() const {
    std::vector<GlobalShardId> here;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [shard, one] : local_primaries_)
            here.push_back(shard);
    }
    std::vector<DegradedShardInfo> states;
    if (here.empty()) return states;
    for (const auto& shard : here) {
        const auto copy = deps_.directory->local_replica(shard);
        const auto now = copy ? copy->degraded_mode() : std::nullopt;
        if (!now) continue;
        states.push_back({deps_.directory->collection_of(shard), shard.shard, deps_.self,
                          static_cast<std::int64_t>(now->since.value), now->operations});
    }
    return states;
}

}  // namespace qdrantd::cluster
