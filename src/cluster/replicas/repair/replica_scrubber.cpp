// SPDX-License-Identifier: Apache-2.0
// The message formats are in docs/formats/replica-wire.md.
#include <qdrantd/cluster/replicas/repair/replica_scrubber.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kScrubWireVersion = 1;
constexpr Duration kScrubPollInterval = std::chrono::seconds(1);
/// Scanning a large shard can take hours. A peer that goes down fails the call sooner.
constexpr Duration kDigestTimeout = std::chrono::hours(6);
constexpr Duration kScrubResultTimeout = std::chrono::seconds(5);

Error malformed_scrub_message() {
    return {ErrorCode::kFormat, "malformed anti-entropy message from another peer"};
}

Counter& comparisons_counter() {
    static auto& metric =
        counter("qdrantd_cluster_comparisons_total",
                "Anti-entropy checks of a shard's replicas that reached a verdict.");
    return metric;
}

Counter& mismatches_counter() {
    static auto& metric =
        counter("qdrantd_cluster_copies_different_total",
                "Replicas that an anti-entropy check found to differ from the others.");
    return metric;
}

void write_shard(ByteWriter& out, const GlobalShardId& shard) {
    out.u8(kScrubWireVersion);
    out.u64(shard.uid);
    out.u64(shard.incarnation);
    out.u32(shard.shard.value);
}

std::optional<GlobalShardId> read_shard(ByteReader& in) {
    if (in.u8() != kScrubWireVersion) return std::nullopt;
    GlobalShardId shard;
    shard.uid = in.u64();
    shard.incarnation = in.u64();
    shard.shard = ShardId(in.u32());
    return shard;
}

std::string encode_digest(const shard::StateDigest& digest) {
    std::string out;
    ByteWriter writer(out);
    writer.u64(digest.applied.value);
    writer.u64(digest.points);
    for (const auto word : digest.sum)
        writer.u64(word);
    writer.u64(static_cast<std::uint64_t>(digest.took.count()));
    return out;
}

Result<shard::StateDigest> decode_digest(std::string_view bytes) {
    ByteReader reader(bytes);
    shard::StateDigest digest;
    digest.applied = OpSeq(reader.u64());
    digest.points = reader.u64();
    for (auto& word : digest.sum)
        word = reader.u64();
    constexpr auto kDurationMax =
        std::chrono::duration_cast<std::chrono::microseconds>(kDigestTimeout);
    const auto took = std::min(reader.u64(), static_cast<std::uint64_t>(kDurationMax.count()));
    digest.took = std::chrono::microseconds(took);
    if (!reader.ok() || !reader.at_end()) return malformed_scrub_message();
    return digest;
}

Reply<shard::StateDigest> as_vote(PeerId peer, Reply<ReplicaDigest> part) {
    return [peer, part = std::move(part)](const Result<shard::StateDigest>& digest) mutable {
        part(digest.ok() ? ReplicaDigest{peer, *digest} : ReplicaDigest{peer, std::nullopt});
    };
}

}  // namespace

void ReplicaScrubber::register_handlers(CallTable& table) {
    table.serve(CallKind::kDigest,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    handle_digest_request(body, std::move(reply));
                });
    table.serve(CallKind::kScrubResult,
                [this](PeerId from, const std::string& body, Deadline, Reply<std::string> reply) {
                    auto status = handle_outcome(from, body);
                    if (!status.ok()) return reply(std::move(status).error());
                    reply(std::string());
                });
}

std::optional<ScrubResult> ReplicaScrubber::last_of(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto found = last_.find(shard);
    return found == last_.end() ? std::nullopt : std::optional(found->second);
}

void ReplicaScrubber::tick() {
    if (round_) {
        std::optional<std::vector<ReplicaDigest>> votes;
        {
            const std::lock_guard lock(inbox_->mutex);
            votes = std::exchange(inbox_->votes, std::nullopt);
        }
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
            const std::lock_guard lock(inbox->mutex);
            inbox->votes = votes.ok() ? *std::move(votes) : std::vector<ReplicaDigest>();
        });
    round_ = round;
    for (std::size_t i = 0; i < round.replicas.size(); ++i) {
        const auto peer = round.replicas[i].peer;
        auto vote = as_vote(peer, gather->part(i));
        if (peer == deps_.self) {
            digest(chosen.shard, chosen.at.applied, std::move(vote));
            continue;
        }
        std::string body;
        ByteWriter writer(body);
        write_shard(writer, chosen.shard);
        writer.u64(chosen.at.applied.value);
        deps_.calls->call(peer, CallKind::kDigest, std::move(body), Deadline::after(kDigestTimeout),
                          [vote = std::move(vote)](const Result<std::string>& response) mutable {
                              vote(response.ok() ? decode_digest(*response)
                                                 : Result<shard::StateDigest>(response.error()));
                          });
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
    comparisons_counter().add();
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
    mismatches_counter().add(verdict.different.size());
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
        std::string body;
        ByteWriter writer(body);
        write_shard(writer, chosen.shard);
        writer.u64(replica.incarnation.value);
        writer.u64(chosen.at.applied.value);
        writer.u8(equal ? 1 : 0);
        deps_.calls->call(replica.peer, CallKind::kScrubResult, std::move(body),
                          Deadline::after(kScrubResultTimeout),
                          [](const Result<std::string>& status) {
                              ignore_result(status, "the next check repeats the result");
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
                             Reply<shard::StateDigest> reply) {
    const auto replica = deps_.directory->local_replica(shard);
    if (!replica) return reply(Error{ErrorCode::kNotFound, "the shard is not on this peer"});
    if (digests_running_->fetch_add(1) >= kDigestsMax) {
        digests_running_->fetch_sub(1);
        return reply(
            Error{ErrorCode::kUnavailable, "too many digests are being computed on this peer", 1});
    }
    replica->digest_at(at, [digesting = digests_running_,
                            reply = std::move(reply)](Result<shard::StateDigest> digest) mutable {
        digesting->fetch_sub(1);
        reply(std::move(digest));
    });
}

void ReplicaScrubber::handle_digest_request(const std::string& body, Reply<std::string> reply) {
    ByteReader reader(body);
    const auto shard = read_shard(reader);
    const OpSeq at(reader.u64());
    if (!shard || !reader.ok() || !reader.at_end()) return reply(malformed_scrub_message());
    digest(*shard, at,
           [reply = std::move(reply)](const Result<shard::StateDigest>& digest) mutable {
               if (!digest.ok()) return reply(digest.error());
               reply(encode_digest(*digest));
           });
}

/// Accepts a verdict only from the primary, and only for the incarnation that it checked.
Status ReplicaScrubber::handle_outcome(PeerId from, const std::string& body) {
    ByteReader reader(body);
    const auto shard = read_shard(reader);
    const replication::Incarnation incarnation(reader.u64());
    const OpSeq at(reader.u64());
    const bool equal = reader.u8() != 0;
    if (!shard || !reader.ok() || !reader.at_end()) return malformed_scrub_message();
    const auto set = deps_.directory->find_set(*shard);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    if (replica == nullptr || !replica->in_sync || replica->incarnation != incarnation ||
        set->primary != from)
        return Error{ErrorCode::kPreconditionFailed, "the replica set has changed since the check"};
    record_outcome(*shard, at, equal);
    return {};
}

}  // namespace qdrantd::cluster
