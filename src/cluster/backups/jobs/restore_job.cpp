// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/restore_job.hpp"

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

#include "cluster/backups/jobs/restore_plan.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kBeginTime = std::chrono::seconds(30);
constexpr Duration kRollBackTime = std::chrono::seconds(10);
/// The wait for the other replicas is this long, plus the time to transfer the data slowly.
constexpr Duration kReplicationTime = std::chrono::seconds(60);
constexpr std::uint64_t kSlowTransferBytesPerSec = 5U << 20;
constexpr Duration kReplicationPoll = std::chrono::milliseconds(50);

bool can_stage(const meta::State& state, bool standalone) {
    return standalone || state.feature_version() >= meta::kFeatureVersionStagedRestore;
}

Error rolled_back() {
    return {ErrorCode::kCancelled,
            "the restore was rolled back because its coordinator was unreachable; restore again"};
}

Status remove_created(consensus::MetaLog& log, const RestoreRecord& restore) {
    for (const auto& [name, incarnation] : restore.created)
        QD_TRY(propose_and_wait(log, meta::RemoveCollection{name, incarnation}, kRollBackTime));
    return {};
}

class RestoreRun {
  public:
    RestoreRun(const RestoreJobContext& context, const BackupManifest& manifest,
               const BackupRestoreOptions& options, std::vector<CollectionToRestore> chosen)
        : context_(context),
          manifest_(manifest),
          options_(options),
          chosen_(std::move(chosen)),
          record_{context.job.run, context.job.coordinator,
                  can_stage(context.log->published()->state, context.peers->is_standalone())} {
        for (const auto& item : chosen_) {
            for (const auto& shard : item.stored->shards)
                bytes_ += shard.bytes;
        }
    }

    Status run() {
        QD_TRY(check_parts());
        auto status = stage_and_commit();
        if (!status.ok()) {
            roll_back();
            // A commit that timed out may have been applied before the rollback.
            if (!is_committed()) return status;
        }
        // A change of aliases returns once the other peers have applied it, and with it the commit.
        auto applied = apply_alias_actions(*context_.collections,
                                           record_.staged ? std::vector<AliasAction>() : aliases());
        return record_.staged ? Status() : applied;
    }

  private:
    [[nodiscard]] std::string working_name(const CollectionToRestore& item) const {
        return record_.staged ? meta::staged_name(record_.run, item.name) : item.name;
    }

    [[nodiscard]] std::vector<AliasAction> aliases() const {
        std::vector<AliasAction> actions;
        for (const auto& [alias, collection] :
             aliases_to_restore(manifest_, chosen_, options_, context_.log->published()->state))
            actions.emplace_back(CreateAlias{collection, alias});
        return actions;
    }

    /// Fails early if a part is absent. The checksums are compared while the parts are downloaded.
    [[nodiscard]] Status check_parts() const {
        ContentStore objects(*context_.target);
        QD_TRY(objects.load_index());
        for (const auto& item : chosen_) {
            for (const auto& shard : item.stored->shards) {
                QD_TRY(context_.on_progress(0, bytes_));
                QD_ASSIGN(const auto stored, objects.get_shard(shard.digest));
                for (const auto& part : stored.all_parts()) {
                    if (objects.listed_size(part.name) == part.bytes) continue;
                    return Error{ErrorCode::kChecksum,
                                 fmt::format("part {} of shard {} of {} is missing or corrupt",
                                             part.name, shard.id.value, item.stored->name)};
                }
            }
        }
        return {};
    }

    Status stage_and_commit() {
        QD_TRY(save_record());
        for (const auto& item : chosen_)
            QD_TRY(create(item));
        QD_TRY(download_shards());
        QD_TRY(wait_for_replicas());
        QD_ASSIGN(const bool committed, propose_and_wait(*context_.log, commit()));
        return committed ? Status() : Status(rolled_back());
    }

    [[nodiscard]] Status save_record() const {
        QD_TRY(propose_and_wait(
            *context_.log, meta::SetClusterKey{meta::restore_key(record_.run), encode(record_)}));
        return {};
    }

    Status create(const CollectionToRestore& item) {
        QD_TRY(context_.on_progress(0, bytes_));
        const auto name = working_name(item);
        const auto& head = item.stored->head;
        QD_TRY(create_collection_from(*context_.collections, name, head));
        if (!record_.staged) {
            const auto created = context_.log->published()->state.collection(name);
            if (!created) return collection_not_found(name);
            record_.created.emplace(name, created->incarnation);
            QD_TRY(save_record());
        }
        return create_payload_indexes_from(*context_.collections, name, head);
    }

    /// Assigns each shard to the peer of its primary.
    [[nodiscard]] Result<std::map<PeerId, BackupRequest>> assign_shards() const {
        const auto now = context_.log->published();
        std::map<PeerId, BackupRequest> calls;
        for (const auto& item : chosen_) {
            const auto name = working_name(item);
            const auto collection = now->state.collection(name);
            if (!collection) return rolled_back();
            std::map<ShardId, PeerId> primaries;
            for (const auto& placement : collection->shards) {
                primaries[placement.shard] =
                    context_.peers->is_standalone() ? record_.coordinator : placement.set.primary;
            }
            for (const auto& shard : item.stored->shards) {
                const auto primary = primaries.find(shard.id);
                if (primary == primaries.end() || primary->second.value == 0) {
                    return Error{
                        ErrorCode::kUnavailable,
                        fmt::format("shard {} of {} has no primary", shard.id.value, item.name)};
                }
                auto& request = calls[primary->second];
                request.step = BackupStep::kRestore;
                request.run = record_.run;
                request.restored.push_back({name, shard.id, shard.digest});
            }
        }
        return calls;
    }

    /// Each peer downloads its shards, verifies every checksum and opens them.
    [[nodiscard]] Status download_shards() const {
        QD_ASSIGN(const auto calls, assign_shards());
        std::vector<PeerId> peers;
        for (const auto& [peer, request] : calls)
            peers.push_back(peer);
        auto status = first_peer_error(context_.peers->call_each(calls, kBeginTime));
        if (status.ok()) {
            const auto done = context_.peers->wait_for_work(
                peers, record_.run, [this](const BackupResponse& sums) {
                    return context_.on_progress(sums.done, bytes_);
                });
            if (!done.ok()) status = done.error();
        }
        context_.peers->end(peers, record_.run);
        return status;
    }

    /// Whether every collection that replaces a live one is in sync on all reachable peers that
    /// hold it. An error if some shard has no reachable replica with the data.
    [[nodiscard]] Result<bool> is_replicated() const {
        using replication::ReplicaState;
        const auto now = context_.log->published();
        const auto reachable = context_.peers->members();
        bool replicated = true;
        for (const auto& item : chosen_) {
            const auto collection = now->state.collection(working_name(item));
            if (!collection) return rolled_back();
            for (const auto& placement : collection->shards) {
                bool available = false;
                for (const auto& replica : placement.set.replicas) {
                    if (std::find(reachable.begin(), reachable.end(), replica.peer) ==
                        reachable.end())
                        continue;
                    available = available || replica.in_sync;
                    const bool recovers = replica.state == ReplicaState::kDead ||
                                          replica.state == ReplicaState::kCatchingUp;
                    if (item.replaces && !replica.in_sync && recovers) replicated = false;
                }
                if (available) continue;
                return Error{ErrorCode::kUnavailable,
                             fmt::format("the peer that restored shard {} of collection `{}` is "
                                         "unreachable; restore again",
                                         placement.shard.value, item.name)};
            }
        }
        return replicated;
    }

    /// Replicated live data should not be exchanged for data that exists on one peer only.
    [[nodiscard]] Status wait_for_replicas() const {
        if (context_.peers->is_standalone()) return {};
        QD_TRY(wait_for_current_metadata(*context_.log, kMetadataChangeTimeout));
        const auto deadline = Deadline::after(
            kReplicationTime +
            std::chrono::seconds(static_cast<std::int64_t>(bytes_ / kSlowTransferBytesPerSec)));
        for (; !deadline.passed(); std::this_thread::sleep_for(kReplicationPoll)) {
            QD_TRY(context_.on_progress(bytes_, bytes_));
            QD_ASSIGN(const bool replicated, is_replicated());
            if (replicated) return {};
        }
        log_warn("cluster", "restore_not_fully_replicated", "name={}", manifest_.name);
        return {};
    }

    /// Whoever removes the key of the restore decides its outcome.
    [[nodiscard]] meta::Change commit() const {
        if (!record_.staged)
            return meta::SetClusterKey{meta::restore_key(record_.run), std::nullopt};
        auto done = context_.job;
        done.work = {
            BackupJobStatus::Kind::kRestore, BackupJobStatus::State::kDone, bytes_, bytes_, {}};
        return meta::FinishRestore{
            record_.run,
            true,
            options_.overwrite,
            chosen_.size(),
            aliases_to_restore(manifest_, chosen_, options_, context_.log->published()->state),
            {{key_of_job(record_.run), encode(done)}}};
    }

    [[nodiscard]] bool is_committed() const {
        const auto now = context_.log->published();
        const auto recorded = now->state.cluster_keys().find(key_of_job(record_.run));
        if (recorded == now->state.cluster_keys().end()) return false;
        const auto job = decode_job(recorded->second);
        return job && job->work.state == BackupJobStatus::State::kDone;
    }

    /// If this fails, the supervisor finishes it.
    void roll_back() const {
        auto undone = remove_created(*context_.log, record_);
        if (undone.ok()) undone = roll_back_restore(*context_.log, record_);
        if (!undone.ok()) {
            log_warn("cluster", "restore_rollback_failed", "run={:016x} error={:?}", record_.run,
                     describe(undone.error()));
        }
    }

    const RestoreJobContext& context_;
    const BackupManifest& manifest_;
    const BackupRestoreOptions& options_;
    const std::vector<CollectionToRestore> chosen_;
    RestoreRecord record_;
    std::uint64_t bytes_ = 0;
};

}  // namespace

Status check_restore(const BackupManifest& manifest, const BackupRestoreOptions& options,
                     const meta::State& state, bool standalone) {
    QD_ASSIGN(const auto chosen, choose_collections(manifest, options, state));
    for (const auto& item : chosen) {
        QD_TRY(model::validate_collection_name(item.name));
        if (!item.replaces || can_stage(state, standalone)) continue;
        return Error{ErrorCode::kPreconditionFailed,
                     fmt::format("collection `{}` cannot be replaced safely until all peers are "
                                 "upgraded and reachable; restore it under another name "
                                 "(`rename`), or delete it first",
                                 item.name)};
    }
    return {};
}

Status restore_backup(const RestoreJobContext& context, const BackupManifest& manifest,
                      const BackupRestoreOptions& options) {
    const auto before = context.log->published();
    QD_TRY(check_restore(manifest, options, before->state, context.peers->is_standalone()));
    QD_ASSIGN(auto chosen, choose_collections(manifest, options, before->state));
    return RestoreRun(context, manifest, options, std::move(chosen)).run();
}

std::vector<RestoreRecord> open_restores(const meta::State& state) {
    std::vector<RestoreRecord> restores;
    const auto& keys = state.cluster_keys();
    for (auto at = keys.lower_bound(std::string(meta::kRestoreKeys));
         at != keys.end() && at->first.starts_with(meta::kRestoreKeys); ++at) {
        if (auto restore = decode_restore_record(at->second))
            restores.push_back(*std::move(restore));
    }
    return restores;
}

Status roll_back_restore(consensus::MetaLog& log, const RestoreRecord& restore) {
    if (restore.staged) {
        QD_TRY(propose_and_wait(log, meta::FinishRestore{restore.run}, kRollBackTime));
        return {};
    }
    const meta::SetClusterKey close{meta::restore_key(restore.run), std::nullopt};
    QD_ASSIGN(const bool was_open, propose_and_wait(log, close, kRollBackTime));
    return was_open ? remove_created(log, restore) : Status();
}

}  // namespace qdrantd::cluster
