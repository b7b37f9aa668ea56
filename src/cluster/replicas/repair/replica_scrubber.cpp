// SPDX-License-Identifier: Apache-2.0
// Bodies: docs/formats/replica-wire.md.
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
constexpr Duration kLookEvery = std::chrono::seconds(1);
/// A walk over a large shard may take long; who is gone is known sooner.
constexpr Duration kDigestTime = std::chrono::hours(6);
constexpr Duration kTellTime = std::chrono::seconds(5);

Error malformed_scrub_message() { return {ErrorCode::kFormat, "a call about a comparison does not read"}; }

Counter& compared() {
    static auto& found = counter("qdrantd_cluster_comparisons_total",
                                 "Comparisons of the copies of a shard that came to a verdict.");
    return found;
}

Counter& found_different() {
    static auto& found = counter("qdrantd_cluster_copies_different_total",
                                 "Copies of shards that were found to differ from the others.");
    return found;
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
    for (const auto lane : digest.sum)
        writer.u64(lane);
    writer.u64(static_cast<std::uint64_t>(digest.took.count()));
    return out;
}

Result<shard::StateDigest> decode_digest(std::string_view bytes) {
    ByteReader reader(bytes);
    shard::StateDigest digest;
    digest.applied = OpSeq(reader.u64());
    digest.points = reader.u64();
    for (auto& lane : digest.sum)
        lane = reader.u64();
    constexpr auto kMost = std::chrono::duration_cast<std::chrono::microseconds>(kDigestTime);
    const auto took = std::min(reader.u64(), static_cast<std::uint64_t>(kMost.count()));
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
                    auto heard = handle_outcome(from, body);
                    if (!heard.ok()) return reply(std::move(heard).error());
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
    if (now - last_poll_ < kLookEvery) return;
    last_poll_ = now;
    poll();
    if (const auto chosen = plan_.next(now)) begin(*chosen);
}

void ReplicaScrubber::poll() {
    std::map<GlobalShardId, ScrubSchedule::State> shards;
    std::set<GlobalShardId> own;
    for (const auto& [shard, set] : deps_.directory->local_shards()) {
        own.insert(shard);
        if (set->primary != deps_.self || set->in_sync_count() < 2) continue;
        const auto copy = deps_.directory->local_replica(shard);
        const auto report = copy ? copy->report() : std::nullopt;
        if (!report || copy->corruption()) continue;
        shards.emplace(shard, ScrubSchedule::State{set->version, report->applied});
    }
    plan_.poll(shards, last_poll_);
    std::erase_if(suspected_mismatches_, [&](const auto& one) { return !shards.contains(one.first); });
    const std::lock_guard lock(mutex_);
    std::erase_if(last_, [&](const auto& one) { return !own.contains(one.first); });
}

void ReplicaScrubber::begin(const ScrubSchedule::ScrubTarget& chosen) {
    const auto set = deps_.directory->find_set(chosen.shard);
    if (!set || set->version != chosen.at.set) return;
    Round round{chosen, set->primary, {}};
    for (const auto& copy : set->replicas) {
        if (copy.in_sync) round.replicas.push_back({copy.peer, copy.incarnation});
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
        deps_.calls->call(peer, CallKind::kDigest, std::move(body), Deadline::after(kDigestTime),
                           [vote = std::move(vote)](const Result<std::string>& answer) mutable {
                               vote(answer.ok() ? decode_digest(*answer)
                                                : Result<shard::StateDigest>(answer.error()));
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
    compared().add();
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
    log_error("cluster", "copies_differ", "uid={} shard={} at={} peers={} confirmed={}",
              chosen.shard.uid, chosen.shard.shard.value, chosen.at.applied.value, peers,
              confirmed);
    before = suspicion;
    if (!confirmed) return;
    suspected_mismatches_.erase(chosen.shard);
    found_different().add(verdict.different.size());
    send_outcome(round, verdict.different);
}

void ReplicaScrubber::send_outcome(const Round& round, const std::vector<PeerId>& different) {
    const auto& chosen = round.chosen;
    for (const auto& copy : round.replicas) {
        const bool equal =
            std::find(different.begin(), different.end(), copy.peer) == different.end();
        if (copy.peer == deps_.self) {
            record_outcome(chosen.shard, chosen.at.applied, equal);
            continue;
        }
        std::string body;
        ByteWriter writer(body);
        write_shard(writer, chosen.shard);
        writer.u64(copy.incarnation.value);
        writer.u64(chosen.at.applied.value);
        writer.u8(equal ? 1 : 0);
        deps_.calls->call(copy.peer, CallKind::kScrubResult, std::move(body),
                           Deadline::after(kTellTime), [](const Result<std::string>& heard) {
                               ignore_result(heard, "the next comparison finds it again");
                           });
    }
}

void ReplicaScrubber::record_outcome(const GlobalShardId& shard, OpSeq at, bool equal) {
    {
        const std::lock_guard lock(mutex_);
        last_[shard] = {at, equal, deps_.clock->wall_micros()};
    }
    const auto copy = equal ? nullptr : deps_.directory->local_replica(shard);
    if (!copy) return;
    copy->report_corruption(
        {ErrorCode::kChecksum,
         fmt::format("the copy differs from the others after operation {}", at.value)});
}

void ReplicaScrubber::digest(const GlobalShardId& shard, OpSeq at, Reply<shard::StateDigest> reply) {
    const auto copy = deps_.directory->local_replica(shard);
    if (!copy) return reply(Error{ErrorCode::kNotFound, "the shard is not on this peer"});
    if (digests_running_->fetch_add(1) >= kDigestsMax) {
        digests_running_->fetch_sub(1);
        return reply(Error{ErrorCode::kUnavailable, "other digests are being made", 1});
    }
    copy->digest_at(at, [digesting = digests_running_,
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

/// Only who reigns judges, and only the copy that it asked.
Status ReplicaScrubber::handle_outcome(PeerId from, const std::string& body) {
    ByteReader reader(body);
    const auto shard = read_shard(reader);
    const replication::Incarnation incarnation(reader.u64());
    const OpSeq at(reader.u64());
    const bool equal = reader.u8() != 0;
    if (!shard || !reader.ok() || !reader.at_end()) return malformed_scrub_message();
    const auto set = deps_.directory->find_set(*shard);
    const auto* copy = set ? set->find(deps_.self) : nullptr;
    if (copy == nullptr || !copy->in_sync || copy->incarnation != incarnation ||
        set->primary != from)
        return Error{ErrorCode::kPreconditionFailed, "the set has changed"};
    record_outcome(*shard, at, equal);
    return {};
}

}  // namespace qdrantd::cluster
