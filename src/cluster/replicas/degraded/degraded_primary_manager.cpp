// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_primary_manager.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kReachabilityTtl = std::chrono::seconds(2);
constexpr Duration kDegradedCallTimeout = std::chrono::seconds(1);
/// A stalled write renews its request more often than this.
constexpr Duration kDegradedDemandTtl = std::chrono::seconds(2);
constexpr Duration kDegradedRetryInterval = std::chrono::seconds(1);
constexpr std::size_t kDegradedShardsMax = 10'000;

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
    table.serve(CallKind::kDegradedPrimary, [this](PeerId, const std::string& body, Deadline,
                                                   Reply<std::string> reply) {
        std::string_view bytes = body;
        const auto address = consume_address(bytes);
        if (!address.ok()) return reply(address.error());
        const GlobalShardId shard{address->uid, address->incarnation, address->shard};
        wanted(shard);
        const std::lock_guard lock(mutex_);
        const auto it = local_primaries_.find(shard);
        reply(encode_number_response(it == local_primaries_.end() ? 0 : it->second.epoch.value));
    });
}

void DegradedPrimaryManager::stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
}

void DegradedPrimaryManager::wanted(const GlobalShardId& shard) {
    const std::lock_guard lock(mutex_);
    if (shards_.size() < kDegradedShardsMax || shards_.contains(shard))
        shards_[shard].wanted = time_now();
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
                return now - entry.second.wanted >= kDegradedDemandTtl;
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
        std::vector<GlobalShardId> wanted;
        {
            const std::lock_guard lock(mutex_);
            for (const auto& [shard, entry] : shards_) {
                if (now - entry.wanted < kDegradedDemandTtl) wanted.push_back(shard);
            }
        }
        for (const auto& shard : wanted)
            evaluate(shard, reachable, partitioned, now);
    }
    remove_finished(now);
    update_metrics(states());
}

void DegradedPrimaryManager::update_metrics(const std::vector<DegradedShardInfo>& degraded_shards) {
    gauge("qdrantd_cluster_stand_ins",
          "Shards for which this peer is the degraded primary, accepting writes without quorum.")
        .set(static_cast<std::int64_t>(degraded_shards.size()));
    std::uint64_t operations = 0;
    for (const auto& entry : degraded_shards)
        operations += entry.operations;
    const auto before = std::exchange(operations_, operations);
    counter("qdrantd_cluster_stand_in_operations_total",
            "Operations that a degraded primary accepted without quorum.")
        .add(operations - std::min(operations, before));
}

/// A replica leaves degraded mode on its own: when the replica set changes, when it is reopened, or
/// when it learns of a later epoch.
void DegradedPrimaryManager::remove_finished(TimePoint now) {
    std::vector<std::pair<GlobalShardId, Epoch>> established;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [shard, entry] : local_primaries_) {
            // A replica that has just started may not report its mode yet.
            if (now - entry.started_at >= kDegradedRetryInterval)
                established.emplace_back(shard, entry.epoch);
        }
    }
    for (const auto& [shard, epoch] : established) {
        const auto replica = deps_.directory->local_replica(shard);
        const auto report = replica ? replica->report() : std::nullopt;
        if (report && replica->degraded_mode() && report->epoch <= epoch) continue;
        const std::lock_guard lock(mutex_);
        local_primaries_.erase(shard);
    }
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
    for (const auto peer : targets) {
        deps_.calls->call(peer, CallKind::kGetLeader, {}, Deadline::at(now + kDegradedCallTimeout),
                          [weak = weak_from_this(), peer](const Result<std::string>& response) {
                              const auto self = weak.lock();
                              if (!self) return;
                              const auto leader = response.ok()
                                                      ? decode_number_response(*response)
                                                      : Result<std::uint64_t>(response.error());
                              const std::lock_guard lock(self->mutex_);
                              auto& contact = self->contacts_[peer];
                              contact.request_pending = false;
                              if (!leader.ok()) return;
                              contact.at = time_now();
                              contact.leader = PeerId(*leader);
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
        const auto replica = deps_.directory->local_replica(shard);
        const auto report = replica ? replica->report() : std::nullopt;
        if (!report || !report->divergence || !set->in_sync(deps_.self)) continue;
        const std::lock_guard lock(mutex_);
        shards_[shard].wanted = now;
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
        choice.unavailable_reason = start_locally(shard, *set).value_or("");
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
std::optional<std::string> DegradedPrimaryManager::start_locally(
    const GlobalShardId& shard, const replication::ReplicaSet& set) {
    const auto replica = deps_.directory->local_replica(shard);
    auto report = replica ? replica->report() : std::nullopt;
    if (report) report->is_listener = deps_.directory->is_listener();
    if (auto reason = ineligibility_reason(report)) return reason;
    const auto epoch =
        degraded_epoch(std::max(report->epoch, set.epoch), deps_.self, report->start);
    replica->become_degraded_primary(epoch, [weak = weak_from_this(), shard, epoch,
                                             version = set.version](const Status& status) {
        const auto self = weak.lock();
        if (!self) return;
        if (!status.ok()) {
            log_info("cluster", "degraded_primary_rejected", "collection={:?} shard={} why={:?}",
                     self->deps_.directory->collection_of(shard), shard.shard.value,
                     status.error().message);
            return;
        }
        {
            const std::lock_guard lock(self->mutex_);
            if (self->stopped_) return;
            self->local_primaries_[shard] = {epoch, time_now()};
        }
        log_warn("cluster", "degraded_primary_started",
                 "collection={:?} shard={} epoch={} reason=\"no majority of the cluster's peers is "
                 "reachable\"",
                 self->deps_.directory->collection_of(shard), shard.shard.value, epoch.value);
        self->deps_.directory->route_to_degraded_primary(shard, version, self->deps_.self, epoch);
    });
    return std::nullopt;
}

/// The remote peer decides for itself, and responds with its epoch once it is degraded primary.
void DegradedPrimaryManager::request_remote_start(const GlobalShardId& shard,
                                                  const replication::ReplicaSet& set, PeerId peer) {
    std::string body;
    append_address(address_of(shard), body);
    deps_.calls->call(
        peer, CallKind::kDegradedPrimary, std::move(body), Deadline::after(kDegradedCallTimeout),
        [weak = weak_from_this(), shard, peer,
         version = set.version](const Result<std::string>& response) {
            const auto self = weak.lock();
            const auto epoch = response.ok() ? decode_number_response(*response)
                                             : Result<std::uint64_t>(response.error());
            if (!self || !epoch.ok() || *epoch == 0) return;
            {
                const std::lock_guard lock(self->mutex_);
                if (self->stopped_) return;
            }
            self->deps_.directory->route_to_degraded_primary(shard, version, peer, Epoch(*epoch));
        });
}

std::vector<DegradedShardInfo> DegradedPrimaryManager::states() const {
    std::vector<GlobalShardId> shards_served;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [shard, entry] : local_primaries_)
            shards_served.push_back(shard);
    }
    std::vector<DegradedShardInfo> states;
    if (shards_served.empty()) return states;
    for (const auto& shard : shards_served) {
        const auto replica = deps_.directory->local_replica(shard);
        const auto mode = replica ? replica->degraded_mode() : std::nullopt;
        if (!mode) continue;
        states.push_back({deps_.directory->collection_of(shard), shard.shard, deps_.self,
                          static_cast<std::int64_t>(mode->since.value), mode->operations});
    }
    return states;
}

}  // namespace qdrantd::cluster
