// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_rules.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kUnmergedPollInterval = std::chrono::seconds(2);
/// A peer accepts writes without quorum after 3 s of isolation at the earliest, so a report of this
/// age still covers all writes that happened before it was requested.
constexpr Duration kUnmergedReportLifetime = std::chrono::seconds(3);

/// Records that the writes were superseded, which the metadata forgets if the shard is removed.
std::string superseded_file(const std::string& directory) { return directory + "/superseded"; }

TimePoint tracker_now() { return SystemClock::instance().now(); }

/// Parses `<uid>-<incarnation>-<shard>-<random number>`.
std::optional<GlobalShardId> parse_quarantined_name(const std::string& name) {
    std::array<std::uint64_t, 3> numbers{};
    const char* at = name.data();
    const char* const end = at + name.size();
    for (auto& number : numbers) {
        const auto [next, error] = std::from_chars(at, end, number);
        if (error != std::errc() || next == end || *next != '-') return std::nullopt;
        at = next + 1;
    }
    if (numbers[2] > UINT32_MAX) return std::nullopt;
    return GlobalShardId{numbers[0], numbers[1], ShardId(static_cast<std::uint32_t>(numbers[2]))};
}

/// For a peer that cannot report, the metadata is the only evidence: its replica returns to the
/// in-sync set only after its merge.
bool has_dead_replica(const meta::CollectionRecord& record, PeerId peer) {
    return std::any_of(record.shards.begin(), record.shards.end(), [peer](const auto& placement) {
        const auto* replica = placement.set.find(peer);
        return replica != nullptr && !replica->in_sync &&
               (replica->state == replication::ReplicaState::kDead ||
                replica->state == replication::ReplicaState::kCatchingUp);
    });
}

bool moves_points(const meta::CollectionRecord& record) {
    return (record.resharding && record.resharding->may_abort()) ||
           std::any_of(record.transfers.begin(), record.transfers.end(),
                       [](const auto& transfer) { return transfer.key.to_shard.has_value(); });
}

Error peer_holds_writes(PeerId peer) {
    return {ErrorCode::kUnavailable,
            fmt::format("peer {} holds writes that were acknowledged without quorum and are not "
                        "merged yet",
                        peer.value)};
}

Error peer_may_hold_writes(PeerId peer) {
    return {ErrorCode::kUnavailable,
            fmt::format("peer {} does not respond and may hold writes that were acknowledged "
                        "without quorum",
                        peer.value)};
}

}  // namespace

UnmergedTracker::UnmergedTracker(Dependencies dependencies)
    : deps_(std::move(dependencies)), strand_({.name = "unmerged-writes", .queue_capacity = 256}) {}

std::string UnmergedTracker::directory_of(const GlobalShardId& shard) const {
    return fmt::format("{}/collections/{}-{}/{}", deps_.storage_path, shard.uid, shard.incarnation,
                       shard.shard.value);
}

Result<std::vector<UnmergedShard>> UnmergedTracker::scan() const {
    const auto published = deps_.log->published();
    const auto& state = published->state;
    std::vector<UnmergedShard> unmerged_shards;
    const auto add = [&](const GlobalShardId& name, std::string directory, bool quarantined) {
        const auto record = find_collection(state, name);
        // An unreadable marker counts as unmerged; the merger reports the error.
        const auto marker = shard::read_unmerged_marker(directory);
        const bool superseded =
            record && (storage::file_exists(superseded_file(directory)) ||
                       (marker.ok() && is_superseded(*record, name.shard, marker->divergence)));
        unmerged_shards.push_back({name, std::move(directory), quarantined, superseded, {}});
    };
    // Placed shards come first, so that one that moves to the quarantine meanwhile is not missed.
    for (const auto& [collection, record] : state.collections()) {
        for (const auto& placement : record->shards) {
            const auto& set = placement.set;
            if (set.replicas.size() < 2 || set.find(deps_.self) == nullptr) continue;
            const GlobalShardId name{record->uid, record->incarnation, placement.shard};
            if (auto directory = directory_of(name); shard::has_unmerged_marker(directory))
                add(name, std::move(directory), false);
        }
    }
    const auto quarantine = shard::quarantine_directory(deps_.storage_path + "/collections");
    std::error_code error;
    std::filesystem::directory_iterator entries(quarantine, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto name = parse_quarantined_name(entries->path().filename().string());
        // An unknown uid belongs to another cluster, or to metadata that is not applied yet.
        if (name && name->uid < state.next_uid()) add(*name, entries->path().string(), true);
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return storage::file_error(error.value(), "cannot list", quarantine);
    const std::lock_guard lock(mutex_);
    for (auto& unmerged : unmerged_shards) {
        if (const auto failure = failures_.find(unmerged.directory); failure != failures_.end())
            unmerged.failure = failure->second;
    }
    return unmerged_shards;
}

std::vector<UnmergedShard> UnmergedTracker::quarantined() const {
    const std::lock_guard lock(mutex_);
    return quarantined_;
}

Status UnmergedTracker::remove(const std::string& directory) {
    if (!storage::file_exists(directory)) return {};
    // A half-deleted directory would look like a corrupt replica. No collection has uid 0, so the
    // renamed directory counts as obsolete, and a removal that a crash interrupted is resumed.
    const std::filesystem::path path(directory);
    const auto name = path.filename().string();
    const auto obsolete_path =
        name.starts_with("0-") ? directory : (path.parent_path() / ("0-0-0-" + name)).string();
    if (obsolete_path != directory) QD_TRY(storage::rename_durably(directory, obsolete_path));
    return storage::remove_tree(obsolete_path);
}

bool UnmergedTracker::set_failure(const std::string& directory, const std::string& failure) {
    const std::lock_guard lock(mutex_);
    if (failure.empty()) return failures_.erase(directory) > 0;
    return std::exchange(failures_[directory], failure) != failure;
}

void UnmergedTracker::refresh_quarantined() {
    auto unmerged_shards = scan();
    if (!unmerged_shards.ok()) {
        log_warn("cluster", "quarantine_unreadable", "error={:?}",
                 describe(unmerged_shards.error()));
        return;
    }
    for (const auto& unmerged : *unmerged_shards) {
        const auto file = superseded_file(unmerged.directory);
        if (!unmerged.quarantined || !unmerged.superseded || storage::file_exists(file)) continue;
        const auto recorded = storage::write_file_durably(file, "");
        log_warn("cluster", "unmerged_writes_superseded",
                 "directory={} recorded={} reason=\"a forced promotion or a snapshot recovery "
                 "replaced the shard; the files are kept until you delete them\"",
                 unmerged.directory, recorded.ok());
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(failures_, [&](const auto& failure) {
        return std::none_of(
            unmerged_shards->begin(), unmerged_shards->end(),
            [&](const auto& unmerged) { return unmerged.directory == failure.first; });
    });
    std::erase_if(*unmerged_shards, [](const auto& unmerged) { return !unmerged.quarantined; });
    quarantined_ = std::move(*unmerged_shards);
}

void UnmergedTracker::register_handlers(CallTable& table) {
    replica_calls::kUnmergedWrites.serve(
        table, [this](PeerId, const auto& query, const Deadline&, auto reply) {
            respond(query, std::move(reply));
        });
}

void UnmergedTracker::respond(const replica_calls::UnmergedQuery& query,
                              Reply<replica_calls::UnmergedReport> reply) {
    const auto shared = std::make_shared<decltype(reply)>(std::move(reply));
    post_or_reply_error(strand_, shared, [this, query, shared]() -> Status {
        if (query.keys_version > 0) {
            // Checked before the scan: from then on this peer rejects writes that older routes
            // sent.
            const auto collection = deps_.registry->find(query.uid, query.incarnation);
            if (!collection || collection->routing_versions().newest < query.keys_version)
                return Error{
                    ErrorCode::kUnavailable,
                    fmt::format("peer {} has not applied the change yet", deps_.self.value)};
        }
        const bool has_replicas = deps_.log->published()->state.has_replicas(deps_.self);
        QD_ASSIGN(const auto unmerged_shards, scan());
        std::set<std::uint64_t> uids;
        for (const auto& unmerged : unmerged_shards) {
            if (!unmerged.superseded) uids.insert(unmerged.shard.uid);
        }
        (*shared)(replica_calls::UnmergedReport{has_replicas, {uids.begin(), uids.end()}});
        return {};
    });
}

void UnmergedTracker::request(PeerId peer, const meta::CollectionRecord* record, Deadline deadline,
                              Reply<PeerReport> reply) {
    replica_calls::UnmergedQuery query;
    if (record != nullptr) query = {record->uid, record->incarnation, record->keys_version};
    auto on_response = [requested = tracker_now(), reply = std::move(reply)](
                           Result<replica_calls::UnmergedReport> response) mutable {
        if (response.ok()) return reply(PeerReport{*std::move(response), true, requested});
        if (response.error().code != ErrorCode::kUnsupported) return reply(response.error());
        reply(PeerReport{{}, false, requested});
    };
    if (peer == deps_.self) return respond(query, std::move(on_response));
    replica_calls::kUnmergedWrites.call(*deps_.calls, peer, query, deadline,
                                        std::move(on_response));
}

bool UnmergedTracker::is_unreachable(PeerId peer) const {
    return peer != deps_.self &&
           (deps_.calls->connection_refused(peer) || deps_.calls->unresponsive(peer));
}

void UnmergedTracker::tick() {
    const auto now = tracker_now();
    if (now - polled_ < kUnmergedPollInterval) return;
    polled_ = now;
    ignore_result(strand_.post([this] {
        refresh_quarantined();
        poll(deps_.log->published()->state);
    }),
                  "the next tick tries again");
}

void UnmergedTracker::poll(const meta::State& state) {
    std::set<PeerId> relevant;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(reports_,
                      [&](const auto& entry) { return !state.peers().contains(entry.first); });
        times_needed_.clear();
        for (const auto& [peer, uri] : state.peers()) {
            const auto* last = recent_report(peer);
            if (last != nullptr) times_needed_.insert(last->uids.begin(), last->uids.end());
            for (const auto& [name, record] : state.collections()) {
                if (!has_had_replica(*record, peer)) continue;
                relevant.insert(peer);
                if (last == nullptr) times_needed_.insert(record->uid);
            }
        }
        times_checked_at_ = tracker_now();
    }
    for (const auto peer : relevant) {
        request(peer, nullptr, Deadline::after(kUnmergedPollInterval),
                [weak = weak_from_this(), peer](Result<PeerReport> response) {
                    // A peer that does not respond is recognized by the age of its last report.
                    const auto self = weak.lock();
                    if (!self) return;
                    const std::lock_guard lock(self->mutex_);
                    if (response.ok()) {
                        self->reports_[peer] = std::move(*response);
                    } else {
                        self->reports_.try_emplace(peer);
                    }
                });
    }
}

const UnmergedTracker::PeerReport* UnmergedTracker::recent_report(PeerId peer) const {
    const auto entry = reports_.find(peer);
    const bool recent = entry != reports_.end() &&
                        tracker_now() - entry->second.requested < kUnmergedReportLifetime;
    return recent ? &entry->second : nullptr;
}

/// Whether the peer must report before it can be assumed to hold no unmerged writes.
bool UnmergedTracker::is_suspect(const meta::State& state, const meta::CollectionRecord& record,
                                 PeerId peer) const {
    if (const auto last = reports_.find(peer); last != reports_.end()) {
        if (last->second.holds(record.uid)) return true;
        // A drained peer that reported nothing cannot have accepted a write since.
        if (!last->second.has_replicas && !state.has_replicas(peer)) return false;
    }
    return deps_.writes_without_quorum && has_had_replica(record, peer) &&
           allows_writes_without_quorum(record, state.peers().size());
}

bool UnmergedTracker::may_forget_times(std::uint64_t uid) const {
    const std::lock_guard lock(mutex_);
    return tracker_now() - times_checked_at_ < kUnmergedReportLifetime &&
           !times_needed_.contains(uid);
}

void UnmergedTracker::check_merged(const meta::CollectionPtr& record, Deadline deadline,
                                   Reply<bool> reply) {
    const auto published = deps_.log->published();
    std::vector<std::pair<PeerId, bool>> peers;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [peer, uri] : published->state.peers())
            peers.emplace_back(peer, is_suspect(published->state, *record, peer));
    }
    auto gather = Gather<bool>::make(
        peers.size(), [reply = std::move(reply)](const Result<std::vector<bool>>& results) mutable {
            reply(results.ok() ? Result<bool>(true) : Result<bool>(results.error()));
        });
    for (std::size_t i = 0; i < peers.size(); ++i) {
        const auto peer = peers[i].first;
        const bool suspect = peers[i].second;
        auto on_report = [record, peer, suspect,
                          part = gather->part(i)](const Result<PeerReport>& response) mutable {
            if (!response.ok()) {
                if (suspect) return part(peer_may_hold_writes(peer));
            } else if (response->holds(record->uid) ||
                       (suspect && !response->supported && has_dead_replica(*record, peer))) {
                return part(peer_holds_writes(peer));
            }
            part(true);
        };
        if (is_unreachable(peer)) {
            on_report(peer_may_hold_writes(peer));
        } else {
            request(peer, suspect ? record.get() : nullptr, deadline, std::move(on_report));
        }
    }
}

Status UnmergedTracker::check_removal(PeerId peer, bool force) const {
    const auto published = deps_.log->published();
    const auto& state = published->state;
    if (!state.peers().contains(peer) || (!force && state.has_replicas(peer))) return {};
    const bool down = peer != deps_.self && deps_.calls->connection_refused(peer);
    const bool unresponsive = peer != deps_.self && deps_.calls->unresponsive(peer);
    const std::lock_guard lock(mutex_);
    const auto last = reports_.find(peer);
    // Just after a partition has healed, the peer is reachable but its last report predates it.
    const bool outdated = last != reports_.end() && recent_report(peer) == nullptr;
    const bool no_recent_report = down || unresponsive || (outdated && peer != deps_.self);
    for (const auto& [name, record] : state.collections()) {
        const bool holds = last != reports_.end() && last->second.holds(record->uid);
        if (!holds && !(no_recent_report && is_suspect(state, *record, peer))) continue;
        const auto reason = (holds ? peer_holds_writes(peer) : peer_may_hold_writes(peer)).message;
        // Replacing a peer that is known to be down must stay possible without `force`.
        if (force || (down && !holds)) {
            log_warn("cluster", "unmerged_writes_abandoned", "collection={:?} peer={} reason={:?}",
                     name, peer.value, reason);
            continue;
        }
        return Error{ErrorCode::kBadRequest,
                     fmt::format("Cannot remove peer {} without risking data of collection `{}`: "
                                 "{}. Wait until the peer is reachable and has merged them, or use "
                                 "`force=true` to discard them",
                                 peer.value, name, reason)};
    }
    return {};
}

std::vector<std::string> UnmergedTracker::warnings_of(std::uint64_t uid) const {
    const auto published = deps_.log->published();
    const auto& state = published->state;
    std::vector<std::string> warnings;
    for (const auto& [name, record] : state.collections()) {
        if (record->uid != uid || !moves_points(*record)) continue;
        for (const auto& [peer, uri] : state.peers()) {
            if (!is_unreachable(peer)) continue;
            const std::lock_guard lock(mutex_);
            if (!is_suspect(state, *record, peer)) continue;
            warnings.push_back(fmt::format(
                "Moving points between shards cannot finish, because {}. Bring the peer back, or "
                "remove it with `force=true`, which discards those writes.",
                peer_may_hold_writes(peer).message));
        }
    }
    return warnings;
}

}  // namespace qdrantd::cluster
