// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/consistent_cut.hpp"

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Enough attempts to outlast a failover, which takes a few seconds.
constexpr int kCutAttempts = 15;
constexpr Duration kCutRetryDelay = std::chrono::seconds(1);
/// A checkpoint takes time in proportion to the unflushed data.
constexpr Duration kPrepareTimeout = std::chrono::minutes(15);
constexpr std::uint32_t kFirstPauseMs = 1000;
/// The pause doubles after each timeout, up to this.
constexpr std::uint32_t kLongestPauseMs = 16'000;
constexpr Duration kShortCallTimeout = std::chrono::seconds(5);
constexpr Duration kMetadataPollInterval = std::chrono::milliseconds(1);

/// Whether a retry may succeed.
bool is_transient_cut_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kPreconditionFailed || error.code == ErrorCode::kNotFound;
}

/// Returns the highest metadata index in the responses, or the first error.
template <typename Responses>
Result<std::uint64_t> highest_index(const Responses& responses) {
    QD_TRY(first_peer_error(responses));
    std::uint64_t index = 0;
    for (const auto& [peer, response] : responses)
        index = std::max(index, response->index);
    return index;
}

Result<MetadataPtr> wait_for_metadata(const consensus::MetaLog& log, std::uint64_t index,
                                      Deadline deadline) {
    for (;; std::this_thread::sleep_for(kMetadataPollInterval)) {
        if (auto metadata = log.published(); metadata->index >= index) return metadata;
        if (deadline.passed())
            return Error{ErrorCode::kTimeout, "timed out waiting for the newest metadata"};
    }
}

/// Pauses writes on the given peers from begin() until end() or destruction.
class ClusterWritePause {
  public:
    ClusterWritePause(const BackupParticipants& peers, std::vector<PeerId> paused,
                      std::uint64_t run)
        : peers_(peers), paused_(std::move(paused)), run_(run) {}
    ~ClusterWritePause() { ignore_result(end(), "the error of the cut says more"); }
    ClusterWritePause(const ClusterWritePause&) = delete;
    ClusterWritePause& operator=(const ClusterWritePause&) = delete;

    /// Returns the highest metadata index among the peers.
    Result<std::uint64_t> begin(std::uint32_t pause_ms_max) {
        const BackupRequest request{BackupStep::kPause, run_, pause_ms_max};
        return highest_index(peers_.broadcast(paused_, request, kShortCallTimeout));
    }
    /// Fails if the pause has already expired on some peer.
    Status end() {
        if (std::exchange(ended_, true)) return {};
        const auto responses =
            peers_.broadcast(paused_, {BackupStep::kResume, run_}, kShortCallTimeout);
        QD_TRY(first_peer_error(responses));
        const bool still_paused =
            std::all_of(responses.begin(), responses.end(),
                        [](const auto& response) { return response.second->affirmative; });
        if (still_paused) return {};
        return Error{ErrorCode::kTimeout,
                     "linking the files took longer than writes may be paused"};
    }

  private:
    const BackupParticipants& peers_;
    const std::vector<PeerId> paused_;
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
    for (const auto& replica : placement.set.replicas) {
        if (replica.in_sync && is_reachable(replica.peer) &&
            !is_unusable(scope, replica.peer, shard))
            return replica.peer;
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
    const auto responses = peers.call_each(calls, kPrepareTimeout);
    QD_TRY(first_peer_error(responses));
    for (const auto& [peer, response] : responses) {
        for (const auto& unusable_replica : response->shards)
            scope.unusable[peer].push_back(unusable_replica.shard);
    }
    return {};
}

Result<ConsistentCut> try_cut(const BackupParticipants& peers, const consensus::MetaLog& log,
                              std::uint64_t run, std::uint32_t pause_ms, CutScope& scope) {
    scope.reachable = peers.members();
    scope.has_quorum = peers.is_quorum(scope.reachable);
    QD_TRY(prepare_peers(peers, log.published()->state, run, scope));
    const auto begun = SystemClock::instance().now();
    const std::chrono::milliseconds pause(pause_ms);
    const auto deadline = Deadline::after(pause);
    ClusterWritePause paused(peers, scope.reachable, run);
    QD_ASSIGN(const auto index, paused.begin(pause_ms));
    ConsistentCut cut;
    cut.scope = scope;
    QD_ASSIGN(cut.metadata, wait_for_metadata(log, index, deadline));
    QD_ASSIGN(cut.shards, choose_shards(cut.metadata->state, scope));
    const auto step = scope.has_quorum ? BackupStep::kLink : BackupStep::kLinkWithoutQuorum;
    std::map<PeerId, BackupRequest> links;
    for (const auto& [peer, shards] : cut.shards)
        links[peer] = {step, run, 0, shards, {}};
    auto linked = highest_index(peers.call_each(links, pause + kShortCallTimeout));
    // A replica that runs out of time reports that it cannot pass the read barrier.
    if (!linked.ok() && is_transient_cut_error(linked.error()) && deadline.passed())
        linked.error().code = ErrorCode::kTimeout;
    QD_TRY(linked);
    QD_TRY(paused.end());
    const auto paused_for = SystemClock::instance().now() - begun;
    cut.pause_ms = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(paused_for).count());
    QD_ASSIGN(const auto after,
              wait_for_metadata(log, *linked, Deadline::after(kShortCallTimeout)));
    QD_TRY(check_vectors_intact(cut, after->state));
    return cut;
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
            return Error{
                ErrorCode::kUnavailable,
                fmt::format(
                    "collection {} is being resharded; try again when resharding has finished",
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

Status check_vectors_intact(const ConsistentCut& cut, const meta::State& now) {
    for (const auto& [name, recorded] : cut.metadata->state.collections()) {
        const auto current = now.collection(name);
        if (!cut.scope.covers(name) || !current || current->incarnation != recorded->incarnation)
            continue;
        QD_TRY(check_no_vector_removed(name, recorded->config.params, current->config.params));
    }
    return {};
}

Result<ConsistentCut> make_consistent_cut(const BackupParticipants& peers, PeerId self,
                                          const consensus::MetaLog& log, std::uint64_t run,
                                          const std::set<std::string>& collections,
                                          const std::function<Status()>& check_cancelled) {
    CutScope scope{collections, peers.is_standalone() ? self : PeerId()};
    auto pause_ms = kFirstPauseMs;
    for (int tries = 1;; ++tries) {
        QD_TRY(check_cancelled());
        auto cut = try_cut(peers, log, run, pause_ms, scope);
        if (cut.ok() || tries == kCutAttempts || !is_transient_cut_error(cut.error())) return cut;
        if (cut.error().code == ErrorCode::kTimeout) {
            if (pause_ms >= kLongestPauseMs) return cut;
            pause_ms *= 2;
        }
        log_warn("cluster", "backup_pause_retried", "error={:?}", describe(cut.error()));
        std::this_thread::sleep_for(kCutRetryDelay);
    }
}

Result<std::vector<BackupManifest::Collection>> check_shards(
    const ConsistentCut& cut, const std::vector<BackedUpShard>& stored) {
    // A degraded primary writes in an epoch that the metadata does not know yet.
    const bool epochs_known = cut.scope.standalone == PeerId() && cut.scope.has_quorum;
    std::vector<BackupManifest::Collection> collections;
    for (const auto& [name, record] : cut.metadata->state.collections()) {
        if (!cut.scope.covers(name)) continue;
        BackupManifest::Collection collection{name, archive_header_of(*record), {}};
        for (const auto& placement : record->shards) {
            const ShardAddress address{record->uid, record->incarnation, placement.shard};
            const auto found = std::find_if(stored.begin(), stored.end(), [&](const auto& entry) {
                return entry.shard == address;
            });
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
