// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_participant.hpp"

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/shard/snapshot_check.hpp>

#include "cluster/backups/repository/manifest.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

namespace {

/// Who leads asks several times a second.
constexpr Duration kForgottenAfter = std::chrono::minutes(2);
constexpr Duration kPrepareTimeMax = std::chrono::minutes(15);
constexpr Duration kLookAgain = std::chrono::seconds(20);
/// For what serves there.
constexpr std::uint64_t kFreeBytesMin = 128UL << 20;
constexpr Duration kOpenTime = std::chrono::seconds(60);
constexpr Duration kOpenLook = std::chrono::milliseconds(50);

TimePoint this_moment() { return SystemClock::instance().now(); }

}  // namespace

BackupParticipant::BackupParticipant(Dependencies parts)
    : deps_(std::move(parts)),
      calls_({.name = "backup-call", .threads = 3, .queue_capacity = 100}),
      link_pool_({.name = "backup-link", .threads = LinkedReplicas::kThreads, .queue_capacity = 100}),
      transfer_pool_({.name = "backup-move", .threads = 4, .queue_capacity = 100, .nice = 10}),
      work_({.name = "backup", .threads = 1, .queue_capacity = 10, .nice = 10}) {}

void BackupParticipant::stop() {
    begin_shutdown();
    calls_.stop();
    work_.stop();
    link_pool_.stop();
    transfer_pool_.stop();
    std::map<std::uint64_t, SessionPtr> left;
    {
        const std::lock_guard lock(mutex_);
        left.swap(sessions_);
    }
    for (const auto& [run, session] : left) {
        deps_.pause->end(session->pause.exchange(0));
        ignore_result(storage::remove_tree(session->directory), "the next start removes it");
    }
}

void BackupParticipant::handle(std::string body, Reply<std::string> reply) {
    auto told = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = calls_.post([this, body = std::move(body), told] {
        const auto call = decode_backup_request(body);
        (*told)(call.ok() ? dispatch(*call) : Result<std::string>(call.error()));
    });
    if (!posted.ok()) (*told)(posted.error());
}

BackupParticipant::SessionPtr BackupParticipant::session(std::uint64_t run, bool make) {
    SessionPtr found;
    bool made = false;
    {
        const std::lock_guard lock(mutex_);
        const auto at = sessions_.find(run);
        if (at != sessions_.end()) found = at->second;
        if (!found && make && !stopping_.load()) {
            found = std::make_shared<Session>();
            found->directory = fmt::format("{}/backup-{:016x}", deps_.directory, Random::entropy());
            const auto not_stopping = [this]() -> Status {
                if (!stopping_.load()) return {};
                return Error{ErrorCode::kUnavailable, "the server is stopping"};
            };
            found->replicas = std::make_unique<LinkedReplicas>(
                LinkedReplicas::Dependencies{deps_.self, deps_.registry, deps_.log, &link_pool_,
                                             not_stopping},
                found->directory);
            sessions_.emplace(run, found);
            made = true;
        }
    }
    if (!found) return found;
    {
        const std::lock_guard lock(found->mutex);
        found->last_request_at = this_moment();
    }
    if (made) schedule_session_expiry(run);
    return found;
}

/// Forgets it once who leads is gone.
void BackupParticipant::schedule_session_expiry(std::uint64_t run) {
    Timer::instance().after(kLookAgain, [held = weak_from_this(), run] {
        const auto self = held.lock();
        if (!self || self->stopping_.load()) return;
        ignore_result(self->calls_.post([part = self.get(), run] {
            SessionPtr session;
            {
                const std::lock_guard lock(part->mutex_);
                const auto at = part->sessions_.find(run);
                if (at == part->sessions_.end()) return;
                session = at->second;
            }
            std::unique_lock lock(session->mutex);
            const bool old = this_moment() - session->last_request_at > kForgottenAfter;
            lock.unlock();
            if (old) {
                log_warn("cluster", "backup_forgotten", "run={:016x}", run);
                part->forget(run);
            } else {
                part->schedule_session_expiry(run);
            }
        }),
                      "it is stopping");
    });
}

void BackupParticipant::forget(std::uint64_t run) {
    SessionPtr session;
    {
        const std::lock_guard lock(mutex_);
        const auto at = sessions_.find(run);
        if (at == sessions_.end()) return;
        session = at->second;
        sessions_.erase(at);
    }
    deps_.pause->end(session->pause.exchange(0));
    {
        // Its work sees that, and ends.
        const std::lock_guard lock(session->mutex);
        session->last_request_at = TimePoint{};
        if (session->working) return;
    }
    const auto removed = storage::remove_tree(session->directory);
    if (!removed.ok())
        log_warn("cluster", "backup_leftover", "error={:?}", describe(removed.error()));
}

Status BackupParticipant::check_cancelled(Session& session) const {
    if (stopping_.load()) return Error{ErrorCode::kUnavailable, "the server is stopping"};
    // Linked files keep the room of what the shards have replaced since.
    if (storage::free_bytes(deps_.directory) < kFreeBytesMin) {
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}", kFreeBytesMin,
                                 deps_.directory)};
    }
    const std::lock_guard lock(session.mutex);
    if (this_moment() - session.last_request_at <= kForgottenAfter) return {};
    return Error{ErrorCode::kCancelled, "nobody leads this backup any more"};
}

Result<std::string> BackupParticipant::dispatch(const BackupRequest& call) {
    BackupResponse said;
    if (call.step == BackupStep::kIsCoordinator) {
        said.affirmative = deps_.leads(call.run);
        return encode(said);
    }
    if (call.step == BackupStep::kEnd) {
        forget(call.run);
        return encode(said);
    }
    if (call.step == BackupStep::kPrepare) QD_TRY(check_same_target(call.run));
    const bool begins = call.step == BackupStep::kPrepare || call.step == BackupStep::kRestore;
    const auto session = this->session(call.run, begins);
    if (!session)
        return Error{ErrorCode::kNotFound, "this peer knows nothing of that backup; it restarted"};
    switch (call.step) {
        case BackupStep::kPrepare: {
            QD_ASSIGN(said.shards, ready(call, *session));
            break;
        }
        case BackupStep::kPause: {
            QD_ASSIGN(said.index, pause(call, *session));
            break;
        }
        case BackupStep::kLink:
        case BackupStep::kLinkWithoutQuorum:
            QD_TRY(link(call, *session));
            break;
        case BackupStep::kResume:
            said.affirmative = deps_.pause->end(session->pause.exchange(0));
            break;
        case BackupStep::kStore:
            QD_TRY(
                begin(session, [this, session, run = call.run] { return store(run, *session); }));
            break;
        case BackupStep::kRestore:
            QD_TRY(begin(session, [this, session, shards = call.restored] {
                return restore(*session, shards);
            }));
            break;
        case BackupStep::kProgress: {
            const std::lock_guard lock(session->mutex);
            QD_TRY(session->status);
            said.affirmative = !session->working;
            said.done = session->done.load();
            said.total = session->total.load();
            said.uploaded_bytes = session->uploaded_bytes.load();
            if (said.affirmative) said.shards = session->stored;
            break;
        }
        default:
            break;
    }
    return encode(said);
}

// --- the cut ---

Status BackupParticipant::check_same_target(std::uint64_t run) const {
    const auto seen = deps_.target->get(key_of_run(run));
    if (!seen.ok() && seen.error().code == ErrorCode::kNotFound) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("peer {} does not see in {} what the peer that leads wrote there: "
                                 "do all peers see the same target?",
                                 deps_.self.value, deps_.target->name())};
    }
    QD_TRY(seen);
    return {};
}

/// Does before the pause all that can be done before it. Returns the unusable replicas.
Result<std::vector<BackedUpShard>> BackupParticipant::ready(const BackupRequest& call, Session& session) {
    const auto keep_session_from = [&session](TimePoint moment) {
        const std::lock_guard lock(session.mutex);
        session.last_request_at = moment;
    };
    // Preparing may take longer than an idle session is kept.
    keep_session_from(this_moment() + kPrepareTimeMax);
    auto prepared = session.replicas->prepare(call.shards);
    keep_session_from(this_moment());
    QD_ASSIGN(auto unusable, std::move(prepared));
    {
        const std::lock_guard lock(mutex_);
        if (corrupt_run_ == call.run)
            unusable.insert(unusable.end(), corrupt_.begin(), corrupt_.end());
    }
    std::vector<BackedUpShard> shards;
    shards.reserve(unusable.size());
    for (const auto& shard : unusable)
        shards.push_back({shard, Epoch(), 0, {}});
    return shards;
}

Result<std::uint64_t> BackupParticipant::pause(const BackupRequest& call, Session& session) {
    constexpr std::uint32_t kPauseMaxMs = 20'000;
    const std::chrono::milliseconds most(std::min(call.pause_ms, kPauseMaxMs));
    {
        const std::lock_guard lock(session.mutex);
        session.pause_end = Deadline::after(most);
    }
    QD_ASSIGN(const auto begun, deps_.pause->begin(most));
    session.pause.store(begun);
    return deps_.log->published()->index;
}

Status BackupParticipant::link(const BackupRequest& call, Session& session) {
    std::unique_lock lock(session.mutex);
    const auto deadline = session.pause_end;
    lock.unlock();
    return session.replicas->cut(call.shards, deadline, call.step == BackupStep::kLink);
}

// --- what takes long ---

Status BackupParticipant::begin(const SessionPtr& session, std::function<Status()> work) {
    {
        const std::lock_guard lock(session->mutex);
        if (session->working) return {};
        session->working = true;
    }
    auto posted = work_.post([this, session, work = std::move(work)] {
        const auto status = work();
        ignore_result(storage::remove_tree(session->directory), "the next start removes it");
        const std::lock_guard lock(session->mutex);
        session->status = status;
        session->working = false;
    });
    if (posted.ok()) return {};
    const std::lock_guard lock(session->mutex);
    session->working = false;
    return posted;
}

Status BackupParticipant::store(std::uint64_t run, Session& session) {
    ContentStore objects(*deps_.target);
    QD_TRY(objects.load_index());
    const TransferContext moving{&transfer_pool_, [&] { return check_cancelled(session); }, &session.done};
    const auto replicas = session.replicas->cut_replicas();
    std::vector<Result<shard::SnapshotFileList>> lists;
    for (const auto& linked : replicas) {
        QD_TRY(check_cancelled(session));
        lists.push_back(shard::list_snapshot(linked.directory, *deps_.shared));
        if (lists.back().ok()) session.total += lists.back()->bytes();
    }
    const auto store_one = [&](const LinkedReplica& linked,
                               const shard::SnapshotFileList& list) -> Status {
        QD_ASSIGN(auto digest, store_shard(linked.directory, list, objects, tables_, moving));
        // Checking after the upload also finds corruption that arose during it.
        QD_TRY(shard::check_linked_snapshot(linked.directory, moving.check_cancelled));
        // The space of what the shard has given up meanwhile is free again.
        QD_TRY(storage::remove_tree(linked.directory));
        session.uploaded_bytes.store(objects.new_bytes());
        const std::lock_guard lock(session.mutex);
        session.stored.push_back({linked.shard, list.epoch, list.bytes(), std::move(digest)});
        return {};
    };
    // All corrupt replicas are found in one pass, so that the next attempt avoids all of them.
    Status outcome;
    for (std::size_t i = 0; i < replicas.size(); ++i) {
        auto stored = lists[i].ok() ? store_one(replicas[i], *lists[i]) : Status(lists[i].error());
        if (stored.ok()) continue;
        if (stored.error().code != ErrorCode::kChecksum) return stored;
        outcome = reject_corrupt(run, replicas[i].shard, stored.error());
        if (outcome.error().code == ErrorCode::kChecksum) break;
    }
    if (!outcome.ok()) tables_ = {};
    tables_.advance_generation();
    return outcome;
}

/// Starts the repair of the replica if another one is in sync. The error is then
/// kPreconditionFailed, upon which the coordinator tries again; otherwise it is kChecksum.
Error BackupParticipant::reject_corrupt(std::uint64_t run, const ShardAddress& shard, const Error& reason) {
    const auto facts = shard_metadata_of(deps_.log->published()->state, shard).value_or(ShardMetadata());
    log_error("cluster", "backup_replica_corrupt", "collection={:?} shard={} peer={} error={:?}",
              facts.collection, shard.shard.value, deps_.self.value, describe(reason));
    const auto what = fmt::format("the replica of shard {} of collection `{}` is corrupt: {}",
                                  shard.shard.value, facts.collection, reason.message);
    if (facts.set.in_sync_count() < 2) {
        return {ErrorCode::kChecksum,
                what + ". No other replica is in sync; restore the collection from a backup"};
    }
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    if (const auto replica = collection ? collection->replica(shard.shard) : nullptr)
        replica->report_corruption(reason);
    const std::lock_guard lock(mutex_);
    if (std::exchange(corrupt_run_, run) != run) corrupt_.clear();
    corrupt_.push_back(shard);
    return {ErrorCode::kPreconditionFailed, what};
}

Status BackupParticipant::restore(Session& session, const std::vector<ShardToRestore>& shards) {
    for (std::size_t i = 0; i < shards.size(); ++i)
        QD_TRY(restore_one(session, shards[i], fmt::format("{}/{}", session.directory, i)));
    return {};
}

Status BackupParticipant::restore_one(Session& session, const ShardToRestore& shard,
                             const std::string& directory) {
    ContentStore objects(*deps_.target);
    QD_ASSIGN(const auto bytes, objects.get(shard.digest));
    QD_ASSIGN(const auto stored, decode_stored_shard(bytes));
    const auto wanted = stored.list().bytes();
    const auto free = storage::free_bytes(deps_.directory);
    if (free < wanted + wanted / 16) {
        return Error{
            ErrorCode::kInsufficientStorage,
            fmt::format("shard {} of {} needs {} bytes on peer {}, which has {}", shard.shard.value,
                        shard.collection, wanted, deps_.self.value, free)};
    }
    const TransferContext moving{&transfer_pool_, [&] { return check_cancelled(session); }, &session.done};
    const TempPathGuard fetched(directory);
    QD_TRY(fetch_shard(stored, directory, objects, moving));
    // The collection is new, and may not be open here yet.
    for (const auto deadline = Deadline::after(kOpenTime);;
         std::this_thread::sleep_for(kOpenLook)) {
        QD_TRY(check_cancelled(session));
        const auto collection = deps_.registry->find(shard.collection);
        if (collection.ok() && (*collection)->local_shards().contains(shard.shard)) break;
        if (!deadline.passed()) continue;
        return Error{ErrorCode::kTimeout,
                     fmt::format("shard {} of {} did not open on peer {}", shard.shard.value,
                                 shard.collection, deps_.self.value)};
    }
    QD_TRY(await_reply<bool>([&](Reply<bool> reply) {
        deps_.snapshots->recover_shard(shard.collection, shard.shard, directory, std::move(reply));
    }));
    return {};
}

}  // namespace qdrantd::cluster
