// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

struct ResyncCall {
    GlobalShardId shard;
    replication::Incarnation incarnation;

    friend void serialize(WireCodec& codec, ResyncCall& call) {
        codec.constant(kFileTransferVersion);
        codec.u64(call.shard.uid, call.shard.incarnation);
        codec.u32(call.shard.shard);
        codec.u64(call.incarnation);
        codec.require_end();
    }
};
constexpr PeerMethod<ResyncCall, NoFields> kResyncMethod{CallKind::kRequestResync};

constexpr Duration kResyncCallTimeout = std::chrono::seconds(5);
constexpr Duration kResyncMetadataWait = std::chrono::milliseconds(300);
constexpr std::size_t kQueuedResyncsMax = 1024;
constexpr Duration kResyncBackoffMin = std::chrono::seconds(1);
constexpr Duration kResyncBackoffMax = std::chrono::minutes(2);
constexpr Duration kResyncFailureTtl = std::chrono::minutes(10);

TimePoint resync_now() { return SystemClock::instance().now(); }

/// For log events. The name is empty if this peer does not know the collection.
std::string collection_name(const CollectionRegistry& registry, const GlobalShardId& shard) {
    const auto collection = registry.find(shard.uid, shard.incarnation);
    const auto table = registry.table();
    for (const auto* names : {&table->collections, &table->staged}) {
        for (const auto& [name, entry] : *names) {
            if (entry == collection) return name;
        }
    }
    return {};
}

/// The transfer is retried when the primary repeats its request.
Error retry_later_error(std::string reason) { return {ErrorCode::kUnavailable, std::move(reason)}; }

}  // namespace

ResyncManager::ResyncManager(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      source_(
          {.directory = deps_.directory + "/from",
           .snapshot =
               [this](const GlobalShardId& shard, PeerId reader, const std::string& directory) {
                   return create_snapshot(shard, reader, directory);
               },
           .is_needed = [this](const GlobalShardId& shard,
                               PeerId reader) { return needs_resync(shard, reader); },
           .release = [this](const GlobalShardId& shard, PeerId reader) { release(shard, reader); },
           .collection_name =
               [this](const GlobalShardId& shard) {
                   return collection_name(*deps_.registry, shard);
               },
           .bytes_per_sec = deps_.bytes_per_sec}),
      downloads_({.name = "resync",
                  .concurrency = deps_.concurrency_max,
                  .queue_capacity = kQueuedResyncsMax,
                  .priority = TaskPriority::kLow}) {
    remove_transfer_directory(deps_.directory);
}

bool ResyncManager::needs_resync(const GlobalShardId& shard, PeerId reader) const {
    const auto set = deps_.set_of(shard);
    const auto* replica = set ? set->find(reader) : nullptr;
    return replica != nullptr && replica->is_catching_up() && set->primary == deps_.self;
}

void ResyncManager::stop() {
    if (stopping_.exchange(true)) return;
    downloads_.stop();
    source_.stop();
}

void ResyncManager::register_handlers(CallTable& table) {
    source_.register_handlers(table);
    kResyncMethod.serve(
        table, [this](PeerId from, ResyncCall call, const Deadline&, Reply<NoFields> reply) {
            auto started = fetch(call.shard, call.incarnation, from);
            if (started.ok()) return reply(NoFields{});
            if (started.error().code != ErrorCode::kCancelled)
                return reply(std::move(started).error());
            reply_from(downloads_, std::move(reply), [this, call, from] {
                return fetch_once_metadata_arrives({call.shard, call.incarnation, from});
            });
        });
}

std::shared_ptr<collection::ShardReplica> ResyncManager::local_replica(
    const GlobalShardId& shard) const {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    return collection ? collection->replica(shard.shard) : nullptr;
}

void ResyncManager::request_resync(const GlobalShardId& shard,
                                   const replication::ResyncRequest& request) {
    const auto name = collection_name(*deps_.registry, shard);
    log_info("cluster", "snapshot_transfer_needed",
             "collection={:?} uid={} shard={} peer={} rebuild={}", name, shard.uid,
             shard.shard.value, request.peer.value, request.rebuild);
    kResyncMethod.call(*deps_.calls, request.peer, {shard, request.incarnation},
                       Deadline::after(kResyncCallTimeout),
                       [name, shard, peer = request.peer](const Result<NoFields>& started) {
                           if (started.ok()) return;
                           log_info("cluster", "snapshot_transfer_not_started",
                                    "collection={:?} uid={} shard={} peer={} error={:?}", name,
                                    shard.uid, shard.shard.value, peer.value,
                                    describe(started.error()));
                       });
}

/// The pinned position describes the files only if the primary term has not changed, because then
/// no entry of another epoch can lie between the two.
Result<TransferredSnapshot> ResyncManager::create_snapshot(const GlobalShardId& shard,
                                                           PeerId reader,
                                                           const std::string& directory) {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    const auto replica = collection ? collection->replica(shard.shard) : nullptr;
    if (!replica) return Error{ErrorCode::kNotFound, "the shard is not on this peer"};
    const auto pin = [&](Reply<replication::SnapshotPosition> reply) {
        replica->pin(reader, std::move(reply));
    };
    TransferredSnapshot state;
    QD_ASSIGN(state.position, sync_wait<replication::SnapshotPosition>(pin));
    const auto check_cancelled = [&]() -> Status {
        if (!stopping_ && needs_resync(shard, reader)) return {};
        return Error{ErrorCode::kCancelled, "the snapshot transfer is no longer needed"};
    };
    auto list =
        state.position.at.epoch == state.position.primary_term
            ? collection->snapshot(shard.shard, directory, check_cancelled)
            : retry_later_error(
                  "the primary was promoted only a moment ago and cannot provide a snapshot yet");
    if (list.ok() && list->epoch != state.position.primary_term) {
        ignore_result(storage::remove_tree(directory),
                      "the directory is emptied at the next start");
        list = retry_later_error("the primary changed while the snapshot was taken");
    }
    if (!list.ok()) {
        replica->unpin(reader);
        return std::move(list).error();
    }
    state.list = *std::move(list);
    state.position.at.seq = state.list.applied;
    log_info("cluster", "snapshot_transfer_prepared",
             "collection={:?} uid={} shard={} for={} at={} bytes={}",
             collection_name(*deps_.registry, shard), shard.uid, shard.shard.value, reader.value,
             state.position.at.seq.value, state.list.bytes());
    return state;
}

void ResyncManager::release(const GlobalShardId& shard, PeerId reader) {
    if (const auto replica = local_replica(shard)) replica->unpin(reader);
}

/// The metadata entry that starts the catch-up may arrive a moment after the call.
Result<NoFields> ResyncManager::fetch_once_metadata_arrives(const ResyncTask& task) {
    const auto deadline = Deadline::after(kResyncMetadataWait);
    while (!check_still_needed(task).ok() && !stopping_ && !deadline.passed())
        QD_TRY(pause_for(kResyncMetadataWait / 20, {}));
    QD_TRY(fetch(task.shard, task.incarnation, task.from));
    return NoFields{};
}

Status ResyncManager::fetch(const GlobalShardId& shard, replication::Incarnation incarnation,
                            PeerId from) {
    const ResyncTask task{shard, incarnation, from};
    QD_TRY(check_still_needed(task));
    auto progress = std::make_shared<TransferProgress>();
    {
        const std::lock_guard lock(mutex_);
        if (const auto failed = failed_.find(task.shard);
            failed != failed_.end() && resync_now() < failed->second.until)
            return retry_later_error("the last resync of this replica failed a moment ago");
        if (!incoming_.try_emplace(task.shard, IncomingResync{resync_now(), progress}).second)
            return {};
    }
    auto posted = downloads_.post([this, task, progress] { run(task, *progress); });
    if (!posted.ok()) {
        const std::lock_guard lock(mutex_);
        incoming_.erase(task.shard);
    }
    return posted;
}

Status ResyncManager::check_still_needed(const ResyncTask& task) const {
    if (stopping_) return Error{ErrorCode::kCancelled, "the server is stopping"};
    const auto set = deps_.set_of(task.shard);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    const bool is_needed = replica != nullptr && replica->is_catching_up() &&
                           replica->incarnation == task.incarnation && set->primary == task.from;
    if (is_needed) return {};
    return Error{ErrorCode::kCancelled, "the replica does not need a resync from that peer now"};
}

void ResyncManager::run(const ResyncTask& task, TransferProgress& progress) {
    const auto& shard = task.shard;
    const auto started_at = resync_now();
    auto status = fetch_and_install(task, progress);
    // The source is at its transfer limit, so retry after the delay that it names.
    while (!status.ok() && status.error().retry_after_sec && check_still_needed(task).ok()) {
        status = pause_for(std::chrono::seconds(*status.error().retry_after_sec),
                           [&] { return check_still_needed(task); });
        if (status.ok()) status = fetch_and_install(task, progress);
    }
    const auto ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(resync_now() - started_at).count();
    if (status.ok()) {
        log_info("cluster", "snapshot_transfer_finished",
                 "collection={:?} uid={} shard={} from={} bytes={} ms={}",
                 collection_name(*deps_.registry, shard), shard.uid, shard.shard.value,
                 task.from.value, progress.all.load(), ms);
    } else if (status.error().code == ErrorCode::kCancelled) {
        log_info("cluster", "snapshot_transfer_cancelled",
                 "collection={:?} uid={} shard={} from={} ms={} reason={:?}",
                 collection_name(*deps_.registry, shard), shard.uid, shard.shard.value,
                 task.from.value, ms, status.error().message);
    } else {
        log_warn("cluster", "snapshot_transfer_failed",
                 "collection={:?} uid={} shard={} from={} ms={} error={:?}",
                 collection_name(*deps_.registry, shard), shard.uid, shard.shard.value,
                 task.from.value, ms, describe(status.error()));
    }
    const std::lock_guard lock(mutex_);
    incoming_.erase(shard);
    if (status.ok() || status.error().code == ErrorCode::kCancelled) {
        failed_.erase(shard);
        return;
    }
    ++failures_[shard.uid];
    // Back off, so that a snapshot that cannot be installed, for example for lack of disk space, is
    // not downloaded over and over.
    std::erase_if(failed_, [](const auto& entry) {
        return resync_now() - entry.second.until > kResyncFailureTtl;
    });
    auto& failed = failed_[shard];
    failed.pause = std::clamp(2 * failed.pause, kResyncBackoffMin, kResyncBackoffMax);
    failed.until = resync_now() + failed.pause;
    failed.reason = status.error().message;
}

std::string ResyncManager::last_failure(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto failed = failed_.find(shard);
    return failed == failed_.end() ? std::string() : failed->second.reason;
}

std::uint64_t ResyncManager::failures(std::uint64_t uid) const {
    const std::lock_guard lock(mutex_);
    const auto failed = failures_.find(uid);
    return failed == failures_.end() ? 0 : failed->second;
}

Status ResyncManager::fetch_and_install(const ResyncTask& task, TransferProgress& progress) {
    QD_TRY(check_still_needed(task));
    const auto& shard = task.shard;
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    if (!collection) return Error{ErrorCode::kCancelled, "the collection no longer exists"};
    // Afterwards the directory holds the replaced files, or a snapshot that was not installed.
    QD_ASSIGN(const auto staged, TempPath::in(deps_.directory + "/to"));
    const auto& directory = staged.path();
    FetchOptions options;
    options.progress = &progress;
    options.check_cancelled = [&] { return check_still_needed(task); };
    QD_ASSIGN(const auto state, fetch_snapshot(*deps_.calls, task.from, shard, directory, options));
    QD_TRY(check_still_needed(task));
    return collection->install(shard.shard, directory, state.position, options.check_cancelled);
}

std::optional<TransferStage> ResyncManager::incoming_stage(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto found = incoming_.find(shard);
    if (found == incoming_.end()) return std::nullopt;
    using Kind = TransferStage::Kind;
    TransferStage stage;
    stage.since = found->second.since;
    stage.done = found->second.progress->done;
    stage.all = found->second.progress->all;
    stage.kind = stage.all == 0           ? Kind::kPreparing
                 : stage.done < stage.all ? Kind::kSending
                                          : Kind::kSent;
    return stage;
}

}  // namespace qdrantd::cluster
