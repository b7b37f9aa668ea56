// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kResyncWireVersion = 1;
constexpr Duration kResyncCallTimeout = std::chrono::seconds(5);
constexpr Duration kResyncProposalTimeout = std::chrono::milliseconds(300);
constexpr Duration kSweepEvery = std::chrono::seconds(10);
constexpr std::size_t kWaitingMax = 1024;
constexpr Duration kPauseMin = std::chrono::seconds(1);
constexpr Duration kPauseMax = std::chrono::minutes(2);
constexpr Duration kFailedKept = std::chrono::minutes(10);

TimePoint resync_now() { return SystemClock::instance().resync_now(); }

/// Tried again when the reigning copy asks again.
Error not_now(std::string why) { return {ErrorCode::kUnavailable, std::move(why)}; }

}  // namespace

ResyncManager::ResyncManager(Dependencies parts)
    : deps_(std::move(parts)),
      source_(
          {.directory = deps_.directory + "/from",
           .snapshot = [this](const GlobalShardId& shard, PeerId reader,
                              const std::string& directory) { return create_snapshot(shard, reader, directory); },
           .is_wanted = [this](const GlobalShardId& shard,
                               PeerId reader) { return needs_resync(shard, reader); },
           .release = [this](const GlobalShardId& shard, PeerId reader) { release(shard, reader); },
           .bytes_per_sec = deps_.bytes_per_sec}),
      pool_({.name = "copies",
             .threads = deps_.concurrency_max,
             .queue_capacity = kWaitingMax,
             .nice = 10}) {
    const auto removed = storage::remove_tree(deps_.directory);
    if (!removed.ok())
        log_warn("cluster", "copies_not_removed", "error={:?}", describe(removed.error()));
    schedule();
}

bool ResyncManager::needs_resync(const GlobalShardId& shard, PeerId reader) const {
    const auto set = deps_.set_of(shard);
    const auto* copy = set ? set->find(reader) : nullptr;
    return copy != nullptr && copy->is_catching_up() && set->primary == deps_.self;
}

void ResyncManager::stop() {
    if (stopping_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    stopped_.notify_all();
    pool_.stop();
    source_.stop();
}

void ResyncManager::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    timer_ = Timer::instance().after(kSweepEvery, [this] {
        source_.sweep_later();
        schedule();
    });
}

void ResyncManager::register_handlers(CallTable& table) {
    table.serve(CallKind::kRequestResync,
                [this](PeerId from, const std::string& body, Deadline, Reply<std::string> reply) {
                    auto begun = begin(from, body);
                    if (begun.ok()) return reply(std::string());
                    if (begun.error().code != ErrorCode::kCancelled)
                        return reply(std::move(begun).error());
                    begin_async(from, body, std::move(reply));
                });
    for (const auto kind : {CallKind::kFileTransferOpen, CallKind::kFileTransferRead, CallKind::kFileTransferClose}) {
        table.serve(
            kind, [this, kind](PeerId from, std::string body, Deadline, Reply<std::string> reply) {
                source_.handle(from, kind, std::move(body), std::move(reply));
            });
    }
}

std::shared_ptr<collection::ShardReplica> ResyncManager::local_replica(const GlobalShardId& shard) const {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    return collection ? collection->replica(shard.shard) : nullptr;
}

void ResyncManager::request_resync(const GlobalShardId& shard, const replication::ResyncRequest& need) {
    log_info("cluster", "copy_needs_whole_state", "uid={} shard={} peer={} rebuild={}", shard.uid,
             shard.shard.value, need.peer.value, need.rebuild);
    std::string body;
    ByteWriter writer(body);
    writer.u8(kResyncWireVersion);
    writer.u64(shard.uid);
    writer.u64(shard.incarnation);
    writer.u32(shard.shard.value);
    writer.u64(need.incarnation.value);
    deps_.calls->call(need.peer, CallKind::kRequestResync, std::move(body), Deadline::after(kResyncCallTimeout),
                       [](const Result<std::string>& begun) {
                           if (!begun.ok())
                               log_info("cluster", "copy_not_begun", "error={:?}",
                                        describe(begun.error()));
                       });
}

/// The mark is that of the files: where the reign goes on, nothing of another epoch came between.
Result<TransferredSnapshot> ResyncManager::create_snapshot(const GlobalShardId& shard, PeerId reader,
                                      const std::string& directory) {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    const auto copy = collection ? collection->replica(shard.shard) : nullptr;
    if (!copy) return Error{ErrorCode::kNotFound, "the shard is not on this peer"};
    auto pinned = await_reply<replication::SnapshotPosition>(
        [&](Reply<replication::SnapshotPosition> reply) { copy->pin(reader, std::move(reply)); });
    if (!pinned.ok()) return std::move(pinned).error();
    TransferredSnapshot state;
    state.mark = *std::move(pinned);
    const auto check_cancelled = [&]() -> Status {
        if (!stopping_ && needs_resync(shard, reader)) return {};
        return Error{ErrorCode::kCancelled, "nobody waits for the copy any more"};
    };
    auto list = state.mark.at.epoch == state.mark.primary_term
                    ? collection->snapshot(shard.shard, directory, check_cancelled)
                    : not_now("the reign has only just begun");
    if (list.ok() && list->epoch != state.mark.primary_term) {
        ignore_result(storage::remove_tree(directory), "emptied at the next start");
        list = not_now("the reign has ended");
    }
    if (!list.ok()) {
        copy->unpin(reader);
        return std::move(list).error();
    }
    state.list = *std::move(list);
    state.mark.at.seq = state.list.applied;
    log_info("cluster", "copy_made", "uid={} shard={} for={} at={} bytes={}", shard.uid,
             shard.shard.value, reader.value, state.mark.at.seq.value, state.list.bytes());
    return state;
}

void ResyncManager::release(const GlobalShardId& shard, PeerId reader) {
    if (const auto copy = local_replica(shard)) copy->unpin(reader);
}

Status ResyncManager::begin(PeerId from, std::string_view body) {
    ByteReader reader(body);
    const bool known_version = reader.u8() == kResyncWireVersion;
    ResyncTask wanted;
    wanted.shard.uid = reader.u64();
    wanted.shard.incarnation = reader.u64();
    wanted.shard.shard = ShardId(reader.u32());
    wanted.incarnation = replication::Incarnation(reader.u64());
    if (!known_version || !reader.ok() || !reader.at_end())
        return Error{ErrorCode::kFormat, "a need of a state does not read"};
    return fetch(wanted.shard, wanted.incarnation, from);
}

/// The entry that lets the copy be filled may come here a moment after the call.
void ResyncManager::begin_async(PeerId from, std::string body, Reply<std::string> reply) {
    const auto held = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = pool_.post([this, from, body = std::move(body), held] {
        const auto last = resync_now() + kResyncProposalTimeout;
        auto begun = begin(from, body);
        while (!begun.ok() && begun.error().code == ErrorCode::kCancelled && resync_now() < last) {
            std::unique_lock lock(mutex_);
            if (stopped_.wait_for(lock, kResyncProposalTimeout / 20, [this] { return stopping_.load(); }))
                break;
            lock.unlock();
            begun = begin(from, body);
        }
        (*held)(begun.ok() ? Result<std::string>(std::string()) : std::move(begun).error());
    });
    if (!posted.ok()) (*held)(posted.error());
}

Status ResyncManager::fetch(const GlobalShardId& shard, replication::Incarnation incarnation,
                          PeerId from) {
    const ResyncTask wanted{shard, incarnation, from};
    QD_TRY(check_still_needed(wanted));
    auto progress = std::make_shared<TransferProgress>();
    {
        const std::lock_guard lock(mutex_);
        if (const auto failed = failed_.find(wanted.shard);
            failed != failed_.end() && resync_now() < failed->second.until)
            return not_now("filling this copy failed a moment ago");
        if (!incoming_.try_emplace(wanted.shard, IncomingResync{resync_now(), progress}).second) return {};
    }
    auto posted = pool_.post([this, wanted, progress] { run(wanted, *progress); });
    if (!posted.ok()) {
        const std::lock_guard lock(mutex_);
        incoming_.erase(wanted.shard);
    }
    return posted;
}

Status ResyncManager::check_still_needed(const ResyncTask& wanted) const {
    if (stopping_) return Error{ErrorCode::kCancelled, "the server is stopping"};
    const auto set = deps_.set_of(wanted.shard);
    const auto* copy = set ? set->find(deps_.self) : nullptr;
    const bool is_wanted = copy != nullptr && copy->is_catching_up() &&
                           copy->incarnation == wanted.incarnation && set->primary == wanted.from;
    if (is_wanted) return {};
    return Error{ErrorCode::kCancelled, "the copy is not to be filled by this peer now"};
}

void ResyncManager::run(const ResyncTask& wanted, TransferProgress& progress) {
    const auto& shard = wanted.shard;
    const auto began = resync_now();
    auto filled = fetch_and_install(wanted, progress);
    // The other peer gives as many copies as it may: it is asked again as soon as it says.
    while (!filled.ok() && filled.error().retry_after_sec && check_still_needed(wanted).ok()) {
        {
            std::unique_lock lock(mutex_);
            stopped_.wait_for(lock, std::chrono::seconds(*filled.error().retry_after_sec),
                              [this] { return stopping_.load(); });
        }
        filled = fetch_and_install(wanted, progress);
    }
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(resync_now() - began).count();
    if (filled.ok()) {
        log_info("cluster", "copy_installed", "uid={} shard={} from={} bytes={} ms={}", shard.uid,
                 shard.shard.value, wanted.from.value, progress.all.load(), ms);
    } else {
        log_warn("cluster", "copy_not_installed", "uid={} shard={} from={} ms={} error={:?}",
                 shard.uid, shard.shard.value, wanted.from.value, ms, describe(filled.error()));
    }
    const std::lock_guard lock(mutex_);
    incoming_.erase(shard);
    if (filled.ok() || filled.error().code == ErrorCode::kCancelled) {
        failed_.erase(shard);
        return;
    }
    ++failures_[shard.uid];
    // What cannot be installed here, for want of room perhaps, is not fetched again and again.
    std::erase_if(failed_, [](const auto& one) { return resync_now() - one.second.until > kFailedKept; });
    auto& failed = failed_[shard];
    failed.pause = std::clamp(2 * failed.pause, kPauseMin, kPauseMax);
    failed.until = resync_now() + failed.pause;
    failed.why = filled.error().message;
}

std::string ResyncManager::last_failure(const GlobalShardId& shard) const {
    const std::lock_guard lock(mutex_);
    const auto failed = failed_.find(shard);
    return failed == failed_.end() ? std::string() : failed->second.why;
}

std::uint64_t ResyncManager::failures(std::uint64_t uid) const {
    const std::lock_guard lock(mutex_);
    const auto failed = failures_.find(uid);
    return failed == failures_.end() ? 0 : failed->second;
}

Status ResyncManager::fetch_and_install(const ResyncTask& wanted, TransferProgress& progress) {
    QD_TRY(check_still_needed(wanted));
    const auto& shard = wanted.shard;
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    if (!collection) return Error{ErrorCode::kCancelled, "the collection is gone"};
    const auto parent = deps_.directory + "/to";
    QD_TRY(storage::create_directories_durably(parent));
    const auto directory = fmt::format("{}/{:016x}", parent, Random::entropy());
    // At the end it holds what was replaced, or what came in vain.
    const TempPathGuard leftover(directory);
    FetchOptions options;
    options.progress = &progress;
    options.check_cancelled = [&] { return check_still_needed(wanted); };
    QD_ASSIGN(const auto state, fetch_snapshot(*deps_.calls, wanted.from, shard, directory, options));
    QD_TRY(check_still_needed(wanted));
    return collection->install(shard.shard, directory, state.mark, options.check_cancelled);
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
