// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/resharding_job.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/model/wire.hpp>
#include <qdrantd/replication/merge.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::cluster {

namespace {

using Stage = meta::ReshardingStage;
using collection::HashRing;

constexpr std::size_t kPageOfPoints = MigrationPageSize::kPointsMax;
constexpr std::size_t kPageOfIds = 1000;
/// Pages between two looks at what was touched, so that the log need not reach back far.
constexpr std::size_t kPagesMax = 32;
constexpr Duration kPartTime = std::chrono::seconds(10);
constexpr Duration kProposalTime = std::chrono::seconds(10);
/// How long a peer may take to apply the latest step before it counts as not responding.
constexpr Duration kApplyTime = std::chrono::milliseconds(200);
/// A peer that says nothing for so long has no serving lease any more.
constexpr Duration kSilentMax = std::chrono::seconds(3);
/// Requests end by themselves earlier than this.
constexpr Duration kRequestsMax = std::chrono::seconds(120);
constexpr Duration kShortPause = std::chrono::milliseconds(5);
constexpr Duration kPauseOfAway = std::chrono::milliseconds(200);

Error nothing_left() {
    return {ErrorCode::kCancelled, "resharding is over, or carried on elsewhere"};
}

/// The shards that share the points of a key.
std::vector<ShardId> with(std::vector<ShardId> shards, bool one_more, ShardId shard) {
    if (one_more) shards.push_back(shard);
    return shards;
}

model::Filter only_ids(const std::vector<model::PointId>& ids) {
    model::Filter filter;
    filter.must.emplace_back(model::HasIdCondition{ids});
    return filter;
}

}  // namespace

/// The change as the newest metadata has it.
struct ReshardingJob::CurrentState {
    std::shared_ptr<const consensus::MetaSnapshot> published;
    std::string name;
    meta::CollectionPtr record;
    CollectionRegistry::CollectionPtr collection;

    [[nodiscard]] const meta::Resharding& change() const { return *record->resharding; }
    [[nodiscard]] std::vector<ShardId> sources() const { return meta::resharding_sources(*record); }
    [[nodiscard]] std::vector<ShardId> targets() const { return meta::resharding_targets(*record); }
    /// Who owned a point before, and who will.
    [[nodiscard]] HashRing before() const {
        return HashRing(with(change().up ? sources() : targets(), !change().up, change().shard));
    }
    [[nodiscard]] HashRing after() const {
        return HashRing(with(change().up ? sources() : targets(), change().up, change().shard));
    }
    [[nodiscard]] const meta::ShardPlacement& placed(ShardId shard) const {
        return *std::find_if(record->shards.begin(), record->shards.end(),
                             [shard](const auto& one) { return one.shard == shard; });
    }
    [[nodiscard]] Result<Client> shard(ShardId shard) const {
        if (auto client = collection->shard(shard)) return client;
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {} is not known here yet", shard.value)};
    }
    [[nodiscard]] collection::WriteOptions writing() const {
        collection::WriteOptions options;
        options.deadline = Deadline::after(kPartTime);
        options.id = {replication::kMigrationOrigin, Random::entropy()};
        options.routing_version = change().version;
        return options;
    }
    /// No point may be missed, seen by others or not.
    [[nodiscard]] collection::ReadOptions reading() const {
        collection::ReadOptions options;
        options.deadline = Deadline::after(kPartTime);
        options.stale_allowed = false;
        options.include_deferred = collection->config()->optimizers.prevent_unoptimized.value_or(false);
        return options;
    }
};

ReshardingJob::ReshardingJob(const Dependencies& parts, std::uint64_t uid, std::uint64_t incarnation)
    : MigrationBase(parts),
      deps_(parts),
      uid_(uid),
      incarnation_(incarnation),
      term_(parts.term()),
      token_(std::max<std::uint64_t>(Random::entropy(), 1)) {}

template <typename T, typename Ask>
Result<T> ReshardingJob::await_with_retry(Ask ask) const {
    return retry<T>([&] { return await_reply<T>(ask); });
}

template <typename T, typename Attempt>
Result<T> ReshardingJob::retry(Attempt attempt) const {
    for (;;) {
        auto answer = attempt();
        if (answer.ok() || !is_transient(answer.error()) || write_hold_deadline_.passed()) return answer;
        QD_TRY(current_state());
        pause(write_hold_deadline_.is_never() ? kPauseOfAway : kShortPause);
    }
}

Result<ReshardingJob::CurrentState> ReshardingJob::current_state() const {
    QD_TRY(check_cancelled());
    if (!deps_.is_leader() || deps_.term() != term_) return nothing_left();
    CurrentState now;
    now.published = deps_.log->published();
    now.collection = deps_.registry->find(uid_, incarnation_);
    for (const auto& [name, record] : now.published->state.collections()) {
        if (record->uid != uid_ || record->incarnation != incarnation_) continue;
        if (!now.collection || !record->resharding || record->resharding->over()) break;
        now.name = name;
        now.record = record;
        return now;
    }
    return nothing_left();
}

Status ReshardingJob::run() {
    for (;;) {
        write_hold_deadline_ = Deadline::never();
        QD_ASSIGN(const auto now, current_state());
        switch (now.change().stage) {
            case Stage::kMigrating:
                QD_TRY(migrate());
                break;
            case Stage::kClosing:
                // Of an earlier try: others must be able to write.
                QD_TRY(step(Stage::kMigrating));
                break;
            case Stage::kReadCommitted:
                QD_TRY(wait_for_peers(Requests::kNew));
                QD_TRY(step(Stage::kWriteCommitted));
                break;
            case Stage::kWriteCommitted:
                // They look for points where these were.
                QD_TRY(wait_for_peers(Requests::kAll));
                if (now.change().up) {
                    for (const auto shard : now.sources())
                        QD_TRY(clean(shard, now.after()));
                }
                return step(Stage::kFinished);
            case Stage::kAborting:
                QD_TRY(wait_for_stale_writes(now.targets()));
                for (const auto shard : now.targets())
                    QD_TRY(clean(shard, now.before()));
                return step(Stage::kFinished);
            case Stage::kFinished:
                return nothing_left();
        }
    }
}

Status ReshardingJob::step(Stage stage) {
    QD_ASSIGN(const auto now, current_state());
    const auto& change = now.change();
    meta::StepResharding entry{now.name, incarnation_, change.version, stage, token_};
    QD_ASSIGN(const bool done, await_reply<bool>([&](auto reply) {
                  deps_.log->propose(std::move(entry), Deadline::after(kProposalTime),
                                      std::move(reply));
              }));
    log_info("cluster", "resharding", "collection={:?} direction={} shard={} stage={} done={}",
             now.name, change.up ? "up" : "down", change.shard.value, static_cast<int>(stage),
             done);
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the stage of resharding has changed meanwhile"};
}

Status ReshardingJob::migrate() {
    QD_ASSIGN(const auto now, current_state());
    if (now.change().owner_token != token_ || !copied_) QD_TRY(begin_copying());
    // Checked before writes are held, too, so that a peer that stays away does not disturb them.
    QD_ASSIGN(const auto copied, current_state());
    if (auto merged = wait_until_merged(copied.record, Deadline::after(kApplyTime)); !merged.ok()) {
        // The logs of the sources must not move on without this run.
        QD_TRY(catch_up());
        return merged;
    }
    QD_TRY(catch_up_.run([this] { return catch_up(); }));
    return cut_over();
}

Result<std::size_t> ReshardingJob::catch_up() {
    QD_ASSIGN(const auto now, current_state());
    std::size_t touched = 0;
    for (const auto source : now.sources()) {
        QD_ASSIGN(const auto from, now.shard(source));
        QD_ASSIGN(const auto end, await_with_retry<shard::ShardInfo>([&](auto reply) {
                      from->info(now.reading(), std::move(reply));
                  }));
        while (covered_[source] < end.applied) {
            const auto before = covered_[source];
            QD_ASSIGN(const auto more, follow(source));
            touched += more;
            // A new primary may not have applied that much yet.
            if (covered_[source] == before) break;
        }
    }
    return touched;
}

Result<model::ScrollPage> ReshardingJob::read_points(const CurrentState& now, ShardId source,
                                                  const model::ScrollRequest& request) {
    QD_ASSIGN(const auto from, now.shard(source));
    return retry<model::ScrollPage>([&] { return read_page(*from, request, now.reading()); });
}

Status ReshardingJob::begin_copying() {
    copied_ = false;
    covered_.clear();
    // They know that writes may have to be routed again, and leave out what is copied.
    QD_TRY(wait_for_peers(Requests::kAll));
    QD_TRY(step(Stage::kMigrating));
    QD_ASSIGN(const auto now, current_state());
    QD_TRY(wait_for_stale_writes(now.targets()));
    // What an earlier try left may be gone from the sources by now.
    for (const auto target : now.targets())
        QD_TRY(clean(target, now.before()));
    for (const auto source : now.sources())
        QD_TRY(copy_all(source));
    copied_ = true;
    return {};
}

Status ReshardingJob::copy_all(ShardId source) {
    QD_ASSIGN(const auto now, current_state());
    QD_ASSIGN(const auto from, now.shard(source));
    QD_ASSIGN(const auto before, await_with_retry<shard::ShardInfo>([&](auto reply) {
                  from->info(now.reading(), std::move(reply));
              }));
    covered_[source] = before.applied;
    model::ScrollRequest request;
    request.limit = kPageOfPoints;
    request.filter.emplace().must.emplace_back(now.before().hash_ranges_of(source));
    request.filter->must_not.emplace_back(now.after().hash_ranges_of(source));
    request.with_vector = model::VectorSelector::all();
    std::size_t copied = 0;
    for (std::size_t pages = 1;; ++pages) {
        QD_ASSIGN(auto page, read_points(now, source, request));
        copied += page.points.size();
        QD_TRY(put(now, std::move(page.points)));
        request.offset = page.next_offset;
        if (!request.offset) break;
        QD_TRY(current_state());
        if (pages % kPagesMax != 0) continue;
        // The sources that are already copied too, or a purge would cut their logs in the meantime.
        for (const auto& [followed, covered] : covered_)
            QD_TRY(follow(followed));
    }
    log_info("cluster", "points_copied", "collection={:?} from={} points={}", now.name,
             source.value, copied);
    return {};
}

Result<std::size_t> ReshardingJob::follow(ShardId source) {
    // A copy that reigns since a moment ago may not have applied everything yet.
    const auto behind = Deadline::after(kSilentMax);
    QD_ASSIGN(auto now, current_state());
    auto changed = changed_since(now, source, covered_[source]);
    while (!changed.ok()) {
        const auto& error = changed.error();
        const bool cut = error.code == ErrorCode::kNotFound && behind.passed();
        if (cut) copied_ = false;  // the next try begins anew
        if (cut || write_hold_deadline_.passed() || !(is_transient(error) || error.code == ErrorCode::kNotFound))
            return error;
        pause(write_hold_deadline_.is_never() ? kPauseOfAway : kShortPause);
        QD_ASSIGN(now, current_state());
        changed = changed_since(now, source, covered_[source]);
    }
    const auto before = now.before();
    const auto after = now.after();
    auto& ids = changed->ids;
    std::erase_if(ids, [&](const auto& id) {
        return before.owner(id) != source || after.owner(id) == source;
    });
    for (std::size_t at = 0; at < ids.size(); at += kPageOfPoints) {
        const auto end = std::min(at + kPageOfPoints, ids.size());
        QD_TRY(recopy_points(now, source,
                     {ids.begin() + static_cast<std::ptrdiff_t>(at),
                      ids.begin() + static_cast<std::ptrdiff_t>(end)}));
    }
    covered_[source] = changed->until;
    return ids.size();
}

Result<shard::ChangedPoints> ReshardingJob::changed_since(const CurrentState& now, ShardId source,
                                                       OpSeq seq) const {
    const auto primary = now.placed(source).set.primary;
    if (primary == deps_.self) {
        const auto copy = now.collection->replica(source);
        if (!copy) return Error{ErrorCode::kUnavailable, "the shard is not here yet"};
        return copy->changed_since(seq);
    }
    std::string body;
    append_address({uid_, incarnation_, source}, body);
    ByteWriter(body).varint(seq.value);
    QD_ASSIGN(const auto answer, await_reply<std::string>([&](auto reply) {
                  deps_.calls->call(primary, CallKind::kChangedSince, std::move(body),
                                     Deadline::after(kPartTime), std::move(reply));
              }));
    return decode_changed_points(answer);
}

/// Gives the targets the state of now of these points.
Status ReshardingJob::recopy_points(const CurrentState& now, ShardId source, const std::vector<model::PointId>& ids) {
    model::ScrollRequest chosen;
    chosen.limit = ids.size();
    chosen.filter = only_ids(ids);
    chosen.with_vector = model::VectorSelector::all();
    std::set<model::PointId> missing(ids.begin(), ids.end());
    do {
        QD_ASSIGN(auto found, read_points(now, source, chosen));
        for (const auto& point : found.points)
            missing.erase(point.id);
        QD_TRY(put(now, std::move(found.points)));
        chosen.offset = found.next_offset;
    } while (chosen.offset);
    const auto after = now.after();
    std::map<ShardId, std::vector<model::PointId>> gone;
    for (const auto& id : missing)
        gone[after.owner(id)].push_back(id);
    for (const auto& [target, some] : gone)
        QD_TRY(remove(now, target, some));
    return {};
}

Status ReshardingJob::put(const CurrentState& now, std::vector<model::Record> records) {
    const auto after = now.after();
    std::map<ShardId, std::vector<model::Record>> by_target;
    for (auto& record : records)
        by_target[after.owner(record.id)].push_back(std::move(record));
    for (auto& [target, some] : by_target) {
        QD_ASSIGN(const auto into, now.shard(target));
        for (const auto& upsert : split_into_upserts(std::move(some))) {
            QD_ASSIGN(const auto done, await_with_retry<model::UpdateResult>([&](auto reply) {
                          into->update(upsert, now.writing(), std::move(reply));
                      }));
            if (done.status != model::UpdateStatus::kCompleted)
                return Error{ErrorCode::kTimeout, "a shard does not apply in time"};
        }
    }
    return {};
}

Status ReshardingJob::remove(const CurrentState& now, ShardId shard, const std::vector<model::PointId>& ids) {
    QD_ASSIGN(const auto from, now.shard(shard));
    // Most may never have come there, and would only fill its log.
    QD_ASSIGN(const auto left, await_with_retry<std::vector<model::Record>>([&](auto reply) {
                  from->retrieve({ids, {}, {}}, now.reading(), std::move(reply));
              }));
    std::vector<model::PointId> there;
    for (const auto& point : left)
        there.push_back(point.id);
    if (there.empty()) return {};
    const auto removed = await_with_retry<model::UpdateResult>([&](auto reply) {
        from->update(model::DeletePoints{there}, now.writing(), std::move(reply));
    });
    return removed.ok() ? Status() : Status(removed.error());
}

/// Writes to the key wait from the first step until they are open again by the new ring.
Status ReshardingJob::cut_over() {
    QD_TRY(step(Stage::kClosing));
    write_hold_deadline_ = Deadline::after(catch_up_.hold());
    auto rest = copy_final_changes();
    write_hold_deadline_ = Deadline::never();
    if (rest.ok()) return step(Stage::kReadCommitted);
    const auto opened = step(Stage::kMigrating);
    if (!opened.ok()) log_info("cluster", "still_closed", "error={:?}", describe(opened.error()));
    return rest;
}

Status ReshardingJob::copy_final_changes() {
    QD_ASSIGN(const auto now, current_state());
    const auto sources = now.sources();
    QD_TRY(wait_for_stale_writes(sources));
    QD_TRY(wait_until_merged(now.record, Deadline::after(kSilentMax)));
    for (const auto source : sources) {
        // Behind everything that was let in before. It names nothing, so it changes nothing.
        QD_ASSIGN(const auto from, now.shard(source));
        QD_ASSIGN(const auto last, await_with_retry<model::UpdateResult>([&](auto reply) {
                      from->update(model::DeleteVectors{}, now.writing(), std::move(reply));
                  }));
        if (!last.operation_id) return Error{ErrorCode::kTimeout, "a shard does not log in time"};
        while (covered_[source].value < *last.operation_id) {
            if (write_hold_deadline_.passed()) {
                catch_up_.fell_behind();
                return Error{ErrorCode::kTimeout, "the last points took too long"};
            }
            const auto before = covered_[source];
            QD_TRY(follow(source));
            if (covered_[source] == before) pause(kShortPause);
        }
    }
    return {};
}

Status ReshardingJob::clean(ShardId shard, const HashRing& ring) {
    QD_ASSIGN(const auto begin, current_state());
    if (begin.placed(shard).is_lost()) return {};
    model::ScrollRequest request;
    request.limit = kPageOfIds;
    request.filter.emplace().must_not.emplace_back(ring.hash_ranges_of(shard));
    request.with_payload = {};
    std::size_t removed = 0;
    do {
        QD_ASSIGN(const auto now, current_state());
        QD_ASSIGN(const auto from, now.shard(shard));
        QD_ASSIGN(const auto page, await_with_retry<model::ScrollPage>([&](auto reply) {
                      from->scroll(request, now.reading(), std::move(reply));
                  }));
        std::vector<model::PointId> ids;
        for (const auto& point : page.points)
            ids.push_back(point.id);
        removed += ids.size();
        if (!ids.empty()) {
            const auto done = await_with_retry<model::UpdateResult>([&](auto reply) {
                from->update(model::DeletePoints{ids}, now.writing(), std::move(reply));
            });
            if (!done.ok()) return done.error();
        }
        request.offset = page.next_offset;
    } while (request.offset);
    if (removed > 0) log_info("cluster", "cleaned", "shard={} points={}", shard.value, removed);
    return {};
}

Status ReshardingJob::wait_for_stale_writes(const std::vector<ShardId>& shards) {
    for (const auto shard : shards) {
        for (;;) {
            QD_ASSIGN(const auto now, current_state());
            if (now.placed(shard).is_lost()) break;
            const auto clear =
                stale_writes_drained({uid_, incarnation_, shard}, now.placed(shard).set.primary,
                         {now.published->index, now.change().version}, Deadline::after(kSilentMax));
            if (clear.ok() && *clear) break;
            if (write_hold_deadline_.passed())
                return Error{ErrorCode::kTimeout, "earlier writes did not end in time"};
            pause(kShortPause);
        }
    }
    return {};
}

Status ReshardingJob::wait_for_peers(Requests which) {
    QD_ASSIGN(const auto begin, current_state());
    auto unresponsive = Deadline::after(kSilentMax);
    const auto longest = Deadline::after(begin.change().blocks_writes() ? kSilentMax : kRequestsMax);
    for (const auto& [peer, uri] : begin.published->state.peers()) {
        for (;;) {
            QD_ASSIGN(const auto now, current_state());
            // Its process is gone, and what it was asked with it; or it has no serving lease any
            // more.
            const bool away = deps_.calls->connection_refused(peer) || deps_.calls->unresponsive(peer);
            if (peer != deps_.self && away) {
                wait_for_lease_expiry(peer, begin.published->index);
                break;
            }
            const auto ready = routes_by_current_step(now, peer, which);
            if (ready.ok() && *ready) break;
            if (ready.ok()) unresponsive = Deadline::after(kSilentMax);
            if (unresponsive.passed() || longest.passed()) {
                log_warn("cluster", "peer_not_waited_for", "collection={:?} peer={}", now.name,
                         peer.value);
                break;
            }
            pause(kShortPause);
        }
    }
    return {};
}

void ReshardingJob::wait_for_lease_expiry(PeerId peer, std::uint64_t index) const {
    const auto remaining = await_reply<Duration>(
        [&](auto reply) { deps_.lease_remaining(peer, index, std::move(reply)); });
    pause(remaining.ok() ? *remaining : replication::kLeaseDurationWithDrift);
}

Result<bool> ReshardingJob::routes_by_current_step(const CurrentState& now, PeerId peer, Requests which) const {
    collection::Collection::RoutingVersions keys;
    if (peer == deps_.self) {
        keys = now.collection->routing_versions();
    } else {
        std::string body;
        append_address({uid_, incarnation_, ShardId(0)}, body);
        QD_ASSIGN(const auto answer, await_reply<std::string>([&](auto reply) {
                      deps_.calls->call(peer, CallKind::kRoutingVersions, std::move(body),
                                         Deadline::after(std::chrono::seconds(1)),
                                         std::move(reply));
                  }));
        QD_ASSIGN(keys, decode_routing_versions(answer));
    }
    return (which == Requests::kNew ? keys.newest : keys.oldest) >= now.change().version;
}

}  // namespace qdrantd::cluster
