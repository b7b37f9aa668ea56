// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/consistent_cut.hpp"

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// While peers fail, others take over within some seconds.
constexpr int kCutTries = 15;
constexpr Duration kBetweenTries = std::chrono::seconds(1);
/// Writing out what is in memory takes as long as that is large.
constexpr Duration kReadyTime = std::chrono::minutes(15);
constexpr std::uint32_t kFirstPauseMs = 1000;
/// The pause doubles after each timeout, up to this.
constexpr std::uint32_t kLongestPauseMs = 16'000;
constexpr Duration kShortCall = std::chrono::seconds(5);
constexpr Duration kMetadataLook = std::chrono::milliseconds(1);

/// A later try may succeed.
bool passes_by(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kPreconditionFailed || error.code == ErrorCode::kNotFound;
}

/// Writes are held on all of `peers` while this lives, or until end().
class HeldWrites {
  public:
    HeldWrites(const BackupParticipants& peers, std::vector<PeerId> held, std::uint64_t run)
        : peers_(peers), held_(std::move(held)), run_(run) {}
    ~HeldWrites() { ignore_result(end(), "the error of the cut says more"); }
    HeldWrites(const HeldWrites&) = delete;
    HeldWrites& operator=(const HeldWrites&) = delete;

    /// The newest metadata that any of them had.
    Result<std::uint64_t> begin(std::uint32_t most_ms) {
        BackupRequest call;
        call.step = BackupStep::kPause;
        call.run = run_;
        call.pause_ms = most_ms;
        const auto answers = peers_.broadcast(held_, call, kShortCall);
        QD_TRY(first_peer_error(answers));
        std::uint64_t index = 0;
        for (const auto& [peer, answer] : answers)
            index = std::max(index, answer->index);
        return index;
    }
    /// An error where one did not hold them until now.
    Status end() {
        if (std::exchange(ended_, true)) return {};
        BackupRequest call;
        call.step = BackupStep::kResume;
        call.run = run_;
        const auto answers = peers_.broadcast(held_, call, kShortCall);
        QD_TRY(first_peer_error(answers));
        const bool total = std::all_of(answers.begin(), answers.end(),
                                     [](const auto& answer) { return answer.second->affirmative; });
        if (total) return {};
        return Error{ErrorCode::kTimeout, "linking the files took longer than writes may wait"};
    }

  private:
    const BackupParticipants& peers_;
    const std::vector<PeerId> held_;
    const std::uint64_t run_;
    bool ended_ = false;
};

bool is_unusable(const CutScope& scope, PeerId peer, const ShardAddress& shard) {
    const auto found = scope.unusable.find(peer);
    return found != scope.unusable.end() &&
           std::find(found->second.begin(), found->second.end(), shard) != found->second.end();
}

/// 0 if no replica can be read.
PeerId choose_replica(const meta::ShardPlacement& placement, const ShardAddress& shard,
                      const CutScope& scope) {
    if (placement.is_lost()) return {};
    if (scope.standalone != PeerId()) return scope.standalone;
    const auto is_reachable = [&scope](PeerId peer) {
        return std::find(scope.reachable.begin(), scope.reachable.end(), peer) !=
               scope.reachable.end();
    };
    const auto primary = is_reachable(placement.set.primary) ? placement.set.primary : PeerId();
    // With a quorum, a failover is about to replace a primary that is unreachable.
    if (primary == PeerId() ? scope.has_quorum : !is_unusable(scope, primary, shard))
        return primary;
    for (const auto& copy : placement.set.replicas) {
        if (copy.in_sync && is_reachable(copy.peer) && !is_unusable(scope, copy.peer, shard))
            return copy.peer;
    }
    // Reading it fails with the reason why it is unusable.
    return primary;
}

/// Has every peer link its replicas while writes go on, and learns which are unusable.
Status prepare_peers(const BackupParticipants& peers, const meta::State& state, std::uint64_t run,
                     CutScope& scope) {
    QD_ASSIGN(auto chosen, choose_shards(state, scope));
    std::map<PeerId, BackupRequest> calls;
    for (const auto peer : scope.reachable)
        calls[peer] = {BackupStep::kPrepare, run, 0, std::move(chosen[peer]), {}};
    const auto answers = peers.call_each(calls, kReadyTime);
    QD_TRY(first_peer_error(answers));
    for (const auto& [peer, answer] : answers) {
        for (const auto& one : answer->shards)
            scope.unusable[peer].push_back(one.shard);
    }
    return {};
}

Result<ConsistentCut> try_cut(const BackupParticipants& peers, const consensus::MetaLog& log, std::uint64_t run,
                    std::uint32_t pause_ms, CutScope& scope) {
    scope.reachable = peers.members();
    scope.has_quorum = peers.is_quorum(scope.reachable);
    QD_TRY(prepare_peers(peers, log.published()->state, run, scope));
    const auto begun = SystemClock::instance().now();
    const std::chrono::milliseconds pause(pause_ms);
    const auto deadline = Deadline::after(pause);
    HeldWrites held(peers, scope.reachable, run);
    QD_ASSIGN(const auto index, held.begin(pause_ms));
    ConsistentCut cut;
    cut.scope = scope;
    for (cut.metadata = log.published(); cut.metadata->index < index;
         cut.metadata = log.published()) {
        if (deadline.passed())
            return Error{ErrorCode::kTimeout, "the newest metadata did not come in time"};
        std::this_thread::sleep_for(kMetadataLook);
    }
    QD_ASSIGN(cut.shards, choose_shards(cut.metadata->state, scope));
    const auto step = scope.has_quorum ? BackupStep::kLink : BackupStep::kLinkWithoutQuorum;
    std::map<PeerId, BackupRequest> links;
    for (const auto& [peer, shards] : cut.shards)
        links[peer] = {step, run, 0, shards, {}};
    auto linked = first_peer_error(peers.call_each(links, pause + kShortCall));
    // A replica that runs out of time reports that it cannot pass the read barrier.
    if (!linked.ok() && passes_by(linked.error()) && deadline.passed())
        linked.error().code = ErrorCode::kTimeout;
    QD_TRY(linked);
    QD_TRY(held.end());
    const auto held_for = SystemClock::instance().now() - begun;
    cut.pause_ms = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(held_for).count());
    return cut;
}

/// Those of a collection without keys, unless they count from 0.
std::vector<ShardId> numbers_with_gaps(const meta::CollectionRecord& record) {
    std::vector<ShardId> numbers;
    for (const auto& placement : record.shards) {
        if (!placement.key) numbers.push_back(placement.shard);
    }
    const bool counts = numbers.empty() || numbers.back().value + 1 == numbers.size();
    return counts ? std::vector<ShardId>() : numbers;
}

}  // namespace

Result<ShardsByPeer> choose_shards(const meta::State& state, const CutScope& scope) {
    for (const auto& name : scope.collections) {
        if (state.collection(name)) continue;
        return Error{ErrorCode::kBadRequest,
                     fmt::format("collection `{}` was deleted during the backup", name)};
    }
    ShardsByPeer chosen;
    for (const auto& [name, record] : state.collections()) {
        if (!scope.covers(name)) continue;
        if (record->resharding && !record->resharding->over()) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("the number of shards of collection {} is being changed; try "
                                     "again after that",
                                     name)};
        }
        for (const auto& placement : record->shards) {
            const ShardAddress shard{record->uid, record->incarnation, placement.shard};
            const auto peer = choose_replica(placement, shard, scope);
            if (peer == PeerId()) {
                return Error{ErrorCode::kUnavailable,
                             fmt::format("shard {} of collection {} has no primary that can be "
                                         "reached",
                                         placement.shard.value, name)};
            }
            chosen[peer].push_back(shard);
        }
    }
    return chosen;
}

Result<ConsistentCut> make_consistent_cut(const BackupParticipants& peers, PeerId self, const consensus::MetaLog& log,
                     std::uint64_t run, const std::set<std::string>& collections,
                     const std::function<Status()>& check_cancelled) {
    CutScope scope{collections, peers.is_standalone() ? self : PeerId()};
    auto pause_ms = kFirstPauseMs;
    for (int tries = 1;; ++tries) {
        QD_TRY(check_cancelled());
        auto cut = try_cut(peers, log, run, pause_ms, scope);
        if (cut.ok() || tries == kCutTries || !passes_by(cut.error())) return cut;
        if (cut.error().code == ErrorCode::kTimeout) {
            if (pause_ms >= kLongestPauseMs) return cut;
            pause_ms *= 2;
        }
        log_warn("cluster", "backup_cut_again", "error={:?}", describe(cut.error()));
        std::this_thread::sleep_for(kBetweenTries);
    }
}

Result<std::vector<BackupManifest::Collection>> check_shards(
    const ConsistentCut& cut, const std::vector<BackedUpShard>& stored) {
    // A degraded primary writes in an epoch that the metadata does not know yet.
    const bool epochs_known = cut.scope.standalone == PeerId() && cut.scope.has_quorum;
    std::vector<BackupManifest::Collection> collections;
    for (const auto& [name, record] : cut.metadata->state.collections()) {
        if (!cut.scope.covers(name)) continue;
        BackupManifest::Collection collection{name, {record->config, record->schema, {}}, {}};
        collection.head.keys = record->keys();
        collection.head.numbers = numbers_with_gaps(*record);
        for (const auto& placement : record->shards) {
            const ShardAddress address{record->uid, record->incarnation, placement.shard};
            const auto found = std::find_if(stored.begin(), stored.end(),
                                            [&](const auto& one) { return one.shard == address; });
            if (found == stored.end() || (epochs_known && found->epoch > placement.set.epoch)) {
                return Error{ErrorCode::kUnavailable,
                             fmt::format("the primary of shard {} of collection {} changed while "
                                         "the backup was made",
                                         placement.shard.value, name)};
            }
            collection.shards.push_back({placement.shard, found->bytes, found->digest});
        }
        collections.push_back(std::move(collection));
    }
    return collections;
}

}  // namespace qdrantd::cluster
