// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/replica_scrubber.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kScrubPollInterval = std::chrono::seconds(1);
constexpr Duration kScrubResultTimeout = std::chrono::seconds(5);

}  // namespace

void ReplicaScrubber::register_handlers(CallTable& table) {
    replica_calls::kDigest.serve(table,
                                 [this](PeerId, const auto& request, const Deadline&, auto reply) {
                                     digest(request.shard, request.at, std::move(reply));
                                 });
    replica_calls::kScrubResult.serve_inline(
        table, std::bind_front(&ReplicaScrubber::handle_outcome, this));
}

std::optional<ScrubResult> ReplicaScrubber::last_of(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto found = last_.find(shard);
    return found == last_.end() ? std::nullopt : std::optional(found->second);
}

void ReplicaScrubber::tick() {
    if (round_) {
        const auto votes = std::exchange(*inbox_->lock(), std::nullopt);
        if (!votes) return;
        end(*std::exchange(round_, std::nullopt), *votes);
    }
    const auto now = deps_.clock->now();
    if (now - last_poll_ < kScrubPollInterval) return;
    last_poll_ = now;
    poll();
    if (const auto chosen = plan_.next(now)) begin(*chosen);
}

void ReplicaScrubber::poll() {
    std::map<GlobalShardId, ScrubSchedule::State> shards;
    std::set<GlobalShardId> local;
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        local.insert(shard);
        if (set->primary != deps_.self || set->in_sync_count() < 2) continue;
        const auto replica = deps_.directory->local_replica(shard);
        const auto report = replica ? replica->report() : std::nullopt;
        if (!report || replica->corruption()) continue;
        shards.emplace(shard, ScrubSchedule::State{set->version, report->applied});
    }
    plan_.poll(shards, last_poll_);
    std::erase_if(suspected_mismatches_,
                  [&](const auto& entry) { return !shards.contains(entry.first); });
    const std::lock_guard lock(mutex_);
    std::erase_if(last_, [&](const auto& entry) { return !local.contains(entry.first); });
}

void ReplicaScrubber::begin(const ScrubSchedule::ScrubTarget& chosen) {
    const auto set = deps_.directory->find_set(chosen.shard);
    if (!set || set->version != chosen.at.set) return;
    Round round{chosen, set->primary, {}};
    for (const auto& replica : set->replicas) {
        if (replica.in_sync) round.replicas.push_back({replica.peer, replica.incarnation});
    }
    inbox_ = std::make_shared<Inbox>();
    auto gather = Gather<ReplicaDigest>::make(
        round.replicas.size(), [inbox = inbox_](Result<std::vector<ReplicaDigest>> votes) {
            *inbox->lock() = *std::move(votes);
        });
    round_ = round;
    for (std::size_t i = 0; i < round.replicas.size(); ++i) {
        const auto peer = round.replicas[i].peer;
        auto vote = [peer, part = gather->part(i)](
                        const Result<replica_calls::DigestResponse>& response) mutable {
            part(ReplicaDigest{peer,
                               response.ok() ? std::optional(response->digest) : std::nullopt});
        };
        if (peer == deps_.self) {
            digest(chosen.shard, chosen.at.applied, std::move(vote));
        } else {
            replica_calls::kDigest.call(*deps_.calls, peer, {chosen.shard, chosen.at.applied},
                                        Deadline::after(replica_calls::kDigestTimeout),
                                        std::move(vote));
        }
    }
}

void ReplicaScrubber::end(const Round& round, const std::vector<ReplicaDigest>& votes) {
    using Kind = ScrubVerdict::Kind;
    const auto& chosen = round.chosen;
    const auto set = deps_.directory->find_set(chosen.shard);
    const bool same_set = set && set->version == chosen.at.set;
    const auto verdict = same_set ? compare_digests(votes, round.primary) : ScrubVerdict();
    Duration took{};
    for (const auto& vote : votes) {
        if (vote.digest) took = std::max<Duration>(took, vote.digest->took);
    }
    plan_.on_finished(chosen, verdict.kind, took, deps_.clock->now());
    if (verdict.kind == Kind::kNone) return;
    counter("qdrantd_cluster_comparisons_total",
            "Anti-entropy checks of a shard's replicas that reached a verdict.")
        .add();
    if (verdict.kind == Kind::kEqual) {
        suspected_mismatches_.erase(chosen.shard);
        return send_outcome(round, {});
    }
    const SuspectedMismatch suspicion{chosen.at.set, verdict.different};
    auto& before = suspected_mismatches_[chosen.shard];
    const bool confirmed = before == suspicion;
    std::string peers;
    for (const auto peer : verdict.different)
        peers += fmt::format("{}{}", peers.empty() ? "" : ",", peer.value);
    log_error("cluster", "replicas_diverged",
              "collection={:?} uid={} shard={} at={} peers={} confirmed={}",
              deps_.directory->collection_of(chosen.shard), chosen.shard.uid,
              chosen.shard.shard.value, chosen.at.applied.value, peers, confirmed);
    before = suspicion;
    if (!confirmed) return;
    suspected_mismatches_.erase(chosen.shard);
    counter("qdrantd_cluster_copies_different_total",
            "Replicas that an anti-entropy check found to differ from the others.")
        .add(verdict.different.size());
    send_outcome(round, verdict.different);
}

void ReplicaScrubber::send_outcome(const Round& round, const std::vector<PeerId>& different) {
    const auto& chosen = round.chosen;
    for (const auto& replica : round.replicas) {
        const bool equal =
            std::find(different.begin(), different.end(), replica.peer) == different.end();
        if (replica.peer == deps_.self) {
            record_outcome(chosen.shard, chosen.at.applied, equal);
            continue;
        }
        replica_calls::kScrubResult.call(
            *deps_.calls, replica.peer,
            {chosen.shard, replica.incarnation, chosen.at.applied, equal},
            Deadline::after(kScrubResultTimeout), [](const Result<NoFields>& done) {
                ignore_result(done, "the next check repeats the result");
            });
    }
}

void ReplicaScrubber::record_outcome(const GlobalShardId& shard, OpSeq at, bool equal) {
    {
        const std::lock_guard lock(mutex_);
        last_[shard] = {at, equal, deps_.clock->wall_micros()};
    }
    const auto replica = equal ? nullptr : deps_.directory->local_replica(shard);
    if (!replica) return;
    replica->report_corruption(
        {ErrorCode::kChecksum,
         fmt::format("the replica differs from the others after operation {}", at.value)});
}

void ReplicaScrubber::digest(const GlobalShardId& shard, OpSeq at,
                             Reply<replica_calls::DigestResponse> reply) {
    const auto replica = deps_.directory->local_replica(shard);
    if (!replica) return reply(deps_.directory->not_open_error(ErrorCode::kNotFound, shard));
    if (digests_running_->fetch_add(1) >= kDigestsMax) {
        digests_running_->fetch_sub(1);
        return reply(Error{ErrorCode::kUnavailable,
                           fmt::format("peer {} is computing too many digests", deps_.self.value),
                           1});
    }
    replica->digest_at(at, [running = digests_running_, reply = std::move(reply)](
                               const Result<shard::StateDigest>& digest) mutable {
        running->fetch_sub(1);
        if (!digest.ok()) return reply(digest.error());
        reply(replica_calls::DigestResponse{*digest});
    });
}

/// Accepts a verdict only from the primary, and only for the incarnation that it checked.
Result<NoFields> ReplicaScrubber::handle_outcome(PeerId from,
                                                 const replica_calls::ScrubOutcome& outcome) {
    const auto set = deps_.directory->find_set(outcome.shard);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    if (replica == nullptr || !replica->in_sync || replica->incarnation != outcome.incarnation ||
        set->primary != from)
        return Error{ErrorCode::kPreconditionFailed, "the replica set has changed since the check"};
    record_outcome(outcome.shard, outcome.at, outcome.equal);
    return NoFields();
}

}  // namespace qdrantd::cluster
