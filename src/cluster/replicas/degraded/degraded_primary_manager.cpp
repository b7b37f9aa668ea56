// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReachabilityTtl = std::chrono::seconds(2);
constexpr Duration kDegradedCallTimeout = std::chrono::seconds(1);
/// A stalled write renews its request more often than this.
constexpr Duration kDegradedDemandTtl = std::chrono::seconds(2);
constexpr Duration kDegradedRetryInterval = std::chrono::seconds(1);
constexpr std::size_t kDegradedShardsMax = 10'000;

TimePoint time_now() { return SystemClock::instance().now(); }

}  // namespace

void DegradedPrimaryManager::register_handlers(CallTable& table) {
    replica_calls::kGetLeader.serve_inline(table, [this](PeerId, NoFields) {
        return NumberResponse{deps_.consensus->status().leader.value};
    });
    replica_calls::kDegradedPrimary.serve_inline(table, [this](PeerId, const auto& request) {
        on_stalled(request.shard);
        const std::lock_guard lock(mutex_);
        const auto it = local_primaries_.find(request.shard);
        return NumberResponse{it == local_primaries_.end() ? 0 : it->second.epoch.value};
    });
}

void DegradedPrimaryManager::stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
}

void DegradedPrimaryManager::on_stalled(const GlobalShardId& shard) {
    const std::lock_guard lock(mutex_);
    if (shards_.size() < kDegradedShardsMax || shards_.contains(shard))
        shards_[shard].stalled_at = time_now();
}

std::optional<std::string> DegradedPrimaryManager::unavailable_reason(
    const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto it = shards_.find(shard);
    // The reason expires, because reachability may have changed since it was evaluated.
    if (local_primaries_.contains(shard) || it == shards_.end() ||
        it->second.unavailable_reason.empty() ||
        time_now() - it->second.evaluated_at >= kDegradedDemandTtl)
        return std::nullopt;
    return it->second.unavailable_reason;
}

void DegradedPrimaryManager::tick(bool leader_known, bool partitioned) {
    const auto now = time_now();
    if (leader_known) {
        bool had_contacts = false;
        {
            const std::lock_guard lock(mutex_);
            had_contacts = !contacts_.empty();
            contacts_.clear();
            std::erase_if(shards_, [&](const auto& entry) {
                return now - entry.second.stalled_at >= kDegradedDemandTtl;
            });
            for (auto& [shard, entry] : shards_)
                entry.evaluated_at = {};
        }
        if (had_contacts) deps_.directory->clear_remote_degraded_routes();
    } else {
        const auto published = deps_.consensus->published();
        const auto& members = published->state.peers();
        probe_peers(members, now);
        const auto reachable = reachability(members, now);
        if (partitioned) {
            check_local_replicas(now);
            follow_chosen_primaries(reachable);
        }
        std::vector<GlobalShardId> stalled;
        {
            const std::lock_guard lock(mutex_);
            for (const auto& [shard, entry] : shards_) {
                if (now - entry.stalled_at < kDegradedDemandTtl) stalled.push_back(shard);
            }
        }
        for (const auto& shard : stalled)
            evaluate(shard, reachable, partitioned, now);
    }
    review_local_primaries(now);
}

/// A replica leaves degraded mode on its own: when the replica set changes, when it is reopened, or
/// when it learns of a later epoch.
void DegradedPrimaryManager::review_local_primaries(TimePoint now) {
    std::unique_lock lock(mutex_);
    const auto primaries = local_primaries_;
    lock.unlock();
    std::int64_t active = 0;
    std::uint64_t operations = 0;
    for (const auto& [shard, primary] : primaries) {
        const auto replica = deps_.directory->local_replica(shard);
        const auto report = replica ? replica->report() : std::nullopt;
        const auto mode = replica ? replica->degraded_mode() : std::nullopt;
        // A replica that has just started may not report its mode yet.
        if (now - primary.started_at >= kDegradedRetryInterval &&
            !(report && mode && report->epoch <= primary.epoch)) {
            const auto set = deps_.directory->find_set(shard);
            log_info("cluster", "degraded_primary_ended",
                     "collection={:?} shard={} peer={} primary={}",
                     deps_.directory->collection_of(shard), shard.shard.value, deps_.self.value,
                     set ? set->primary.value : 0);
            const std::lock_guard erasing(mutex_);
            local_primaries_.erase(shard);
        } else if (mode) {
            ++active;
            operations += mode->operations;
        }
    }
    gauge("qdrantd_cluster_stand_ins",
          "Shards for which this peer is the degraded primary, accepting writes without quorum.")
        .set(active);
    const auto before = std::exchange(operations_, operations);
    counter("qdrantd_cluster_stand_in_operations_total",
            "Operations that a degraded primary accepted without quorum.")
        .add(operations - std::min(operations, before));
}

void DegradedPrimaryManager::probe_peers(const std::map<PeerId, std::string>& members,
                                         TimePoint now) {
    std::vector<PeerId> targets;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [peer, uri] : members) {
            if (peer == deps_.self || std::exchange(contacts_[peer].request_pending, true))
                continue;
            targets.push_back(peer);
        }
    }
    // Not a broadcast, because an unresponsive peer must not delay the responses of the others.
    for (const auto peer : targets) {
        replica_calls::kGetLeader.call(
            *deps_.calls, peer, {}, Deadline::at(now + kDegradedCallTimeout),
            [weak = weak_from_this(), peer](const Result<NumberResponse>& leader) {
                const auto self = weak.lock();
                if (!self) return;
                const std::lock_guard lock(self->mutex_);
                auto& contact = self->contacts_[peer];
                contact.request_pending = false;
                if (leader.ok()) contact = {time_now(), false, PeerId(leader->value)};
            });
    }
}

Reachability DegradedPrimaryManager::reachability(const std::map<PeerId, std::string>& members,
                                                  TimePoint now) const {
    Reachability result;
    result.members = members.size();
    result.reachable.insert(deps_.self);
    const std::lock_guard lock(mutex_);
    for (const auto& [peer, contact] : contacts_) {
        if (!members.contains(peer) || now - contact.at >= kReachabilityTtl) continue;
        result.reachable.insert(peer);
        // A peer takes a few seconds to notice that its leader's process is down.
        result.leader_known =
            result.leader_known || (contact.leader != PeerId() && contact.leader != deps_.self &&
                                    !deps_.calls->connection_refused(contact.leader));
    }
    return result;
}

/// A replica that was degraded primary before a restart resumes that role, because no other replica
/// may have the writes that it accepted.
void DegradedPrimaryManager::check_local_replicas(TimePoint now) {
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        const auto report = deps_.directory->local_report(shard);
        if (!report || !report->divergence || !set->in_sync(deps_.self)) continue;
        const std::lock_guard lock(mutex_);
        shards_[shard].stalled_at = now;
    }
}

/// If several peers remain, they all route their requests to the same degraded primary.
void DegradedPrimaryManager::follow_chosen_primaries(const Reachability& reachability) {
    if (reachability.reachable.size() < 2) return;
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        {
            // A running degraded primary keeps its role, because no other replica has its writes.
            const std::lock_guard lock(mutex_);
            if (local_primaries_.contains(shard)) continue;
        }
        const auto choice = choose_degraded_primary(*set, policy_for(shard), reachability);
        if (choice.peer != replication::kNoPeer && choice.peer != deps_.self)
            deps_.directory->route_to_degraded_primary(shard, set->version, choice.peer,
                                                       set->epoch);
    }
}

DegradedWritePolicy DegradedPrimaryManager::policy_for(const GlobalShardId& shard) const {
    return {deps_.allowed, deps_.directory->has_timestamps(),
            deps_.directory->replication_factor(shard)};
}

void DegradedPrimaryManager::evaluate(const GlobalShardId& shard, const Reachability& reachability,
                                      bool partitioned, TimePoint now) {
    const auto set = deps_.directory->find_set(shard);
    if (!set) return;
    auto choice = choose_degraded_primary(*set, policy_for(shard), reachability);
    bool starts = false;
    {
        const std::lock_guard lock(mutex_);
        auto& entry = shards_[shard];
        starts = partitioned && choice.peer != replication::kNoPeer &&
                 !local_primaries_.contains(shard) &&
                 now - entry.started_at >= kDegradedRetryInterval;
        if (starts) entry.started_at = now;
    }
    if (starts && choice.peer == deps_.self) {
        choice.unavailable_reason = start_locally(shard, *set, reachability).value_or("");
    } else if (starts) {
        request_remote_start(shard, *set, choice.peer);
    }
    const std::lock_guard lock(mutex_);
    auto& entry = shards_[shard];
    // The reason for a rejected attempt is kept until the next attempt.
    if (starts || choice.peer == replication::kNoPeer)
        entry.unavailable_reason = std::move(choice.unavailable_reason);
    entry.evaluated_at = now;
}

/// Returns the reason if the local replica cannot become degraded primary.
std::optional<std::string> DegradedPrimaryManager::start_locally(const GlobalShardId& shard,
                                                                 const replication::ReplicaSet& set,
                                                                 const Reachability& reachability) {
    const auto replica = deps_.directory->local_replica(shard);
    auto report = replica ? replica->report() : std::nullopt;
    if (report) report->is_listener = deps_.directory->is_listener();
    if (auto reason = ineligibility_reason(report)) return reason;
    const auto epoch =
        degraded_epoch(std::max(report->epoch, set.epoch), deps_.self, report->start);
    auto fields = fmt::format("collection={:?} shard={} peer={} old_primary={}",
                              deps_.directory->collection_of(shard), shard.shard.value,
                              deps_.self.value, set.primary.value);
    replica->become_degraded_primary(epoch, [weak = weak_from_this(), shard, epoch,
                                             version = set.version, fields = std::move(fields),
                                             reachability](const Status& status) {
        const auto self = weak.lock();
        if (!self) return;
        if (!status.ok())
            return log_info("cluster", "degraded_primary_rejected", "{} reason={:?}", fields,
                            status.error().message);
        {
            const std::lock_guard lock(self->mutex_);
            if (self->stopped_) return;
            self->local_primaries_[shard] = {epoch, time_now()};
        }
        log_warn("cluster", "degraded_primary_started",
                 "{} epoch={} reason=\"only {} of {} peers are reachable, so this replica accepts "
                 "writes without quorum\"",
                 fields, epoch.value, reachability.reachable.size(), reachability.members);
        self->deps_.directory->route_to_degraded_primary(shard, version, self->deps_.self, epoch);
    });
    return std::nullopt;
}

/// The remote peer decides for itself, and responds with its epoch once it is degraded primary.
void DegradedPrimaryManager::request_remote_start(const GlobalShardId& shard,
                                                  const replication::ReplicaSet& set, PeerId peer) {
    replica_calls::kDegradedPrimary.call(
        *deps_.calls, peer, {shard}, Deadline::after(kDegradedCallTimeout),
        [weak = weak_from_this(), shard, peer,
         version = set.version](const Result<NumberResponse>& epoch) {
            const auto self = weak.lock();
            if (!self || !epoch.ok() || epoch->value == 0) return;
            {
                const std::lock_guard lock(self->mutex_);
                if (self->stopped_) return;
            }
            self->deps_.directory->route_to_degraded_primary(shard, version, peer,
                                                             Epoch(epoch->value));
        });
}

}  // namespace qdrantd::cluster
