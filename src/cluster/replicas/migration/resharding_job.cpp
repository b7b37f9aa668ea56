// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/resharding_job.hpp>

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/model/wire.hpp>
#include <qdrantd/replication/merge.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::cluster {

namespace {

using Stage = meta::ReshardingStage;
using collection::HashRing;

constexpr std::size_t kReshardPagePoints = MigrationPageSize::kPointsMax;
constexpr std::size_t kCleanupPageIds = 1000;
/// The logs are followed after this many pages, so that they need not reach back far.
constexpr std::size_t kReshardPagesPerFollow = 32;
constexpr Duration kReshardRequestTimeout = std::chrono::seconds(10);
constexpr Duration kReshardProposalTimeout = std::chrono::seconds(10);
/// How long a peer may take to apply the latest stage before it counts as not responding.
constexpr Duration kPeerApplyTimeout = std::chrono::milliseconds(200);
/// A peer that has been unresponsive for this long no longer has a serving lease.
constexpr Duration kPeerResponseTimeout = std::chrono::seconds(3);
/// Requests time out earlier than this.
constexpr Duration kRequestDrainTimeout = std::chrono::seconds(120);
constexpr Duration kReshardPollInterval = std::chrono::milliseconds(5);
constexpr Duration kUnavailableRetryDelay = std::chrono::milliseconds(200);

Error resharding_ended_error() {
    return {ErrorCode::kCancelled, "resharding has ended or continues on another peer"};
}

/// Returns `shards`, with `shard` added if `include` is set.
std::vector<ShardId> with_shard_if(std::vector<ShardId> shards, bool include, ShardId shard) {
    if (include) shards.push_back(shard);
    return shards;
}

model::Filter ids_filter(const std::vector<model::PointId>& ids) {
    model::Filter filter;
    filter.must.emplace_back(model::HasIdCondition{ids});
    return filter;
}

}  // namespace

/// The resharding operation according to the latest metadata.
struct ReshardingJob::CurrentState {
    std::shared_ptr<const consensus::MetaSnapshot> published;
    std::string name;
    meta::CollectionPtr record;
    CollectionRegistry::CollectionPtr collection;

    [[nodiscard]] const meta::Resharding& change() const { return *record->resharding; }
    [[nodiscard]] std::vector<ShardId> sources() const { return meta::resharding_sources(*record); }
    [[nodiscard]] std::vector<ShardId> targets() const { return meta::resharding_targets(*record); }
    /// The hash rings before and after the change.
    [[nodiscard]] HashRing before() const {
        return HashRing(
            with_shard_if(change().up ? sources() : targets(), !change().up, change().shard));
    }
    [[nodiscard]] HashRing after() const {
        return HashRing(
            with_shard_if(change().up ? sources() : targets(), change().up, change().shard));
    }
    [[nodiscard]] const meta::ShardPlacement& placement_of(ShardId shard) const {
        return *std::find_if(record->shards.begin(), record->shards.end(),
                             [shard](const auto& placement) { return placement.shard == shard; });
    }
    [[nodiscard]] Result<Client> shard(ShardId shard) const {
        if (auto client = collection->shard(shard)) return client;
        return Error{
            ErrorCode::kUnavailable,
            fmt::format("this peer does not know shard {} of `{}` yet", shard.value, name)};
    }
    [[nodiscard]] collection::WriteOptions write_options() const {
        collection::WriteOptions options;
        options.deadline = Deadline::after(kReshardRequestTimeout);
        options.id = {replication::kMigrationOrigin, Random::entropy()};
        options.routing_version = change().version;
        return options;
    }
    /// Reads include deferred points, because resharding must not miss any.
    [[nodiscard]] collection::ReadOptions read_options() const {
        collection::ReadOptions options;
        options.deadline = Deadline::after(kReshardRequestTimeout);
        options.stale_allowed = false;
        options.include_deferred =
            collection->config()->optimizers.prevent_unoptimized.value_or(false);
        return options;
    }
};

ReshardingJob::ReshardingJob(const Dependencies& dependencies, std::uint64_t uid,
                             std::uint64_t incarnation)
    : MigrationBase(dependencies),
      deps_(dependencies),
      uid_(uid),
      incarnation_(incarnation),
      term_(dependencies.term()),
      token_(std::max<std::uint64_t>(Random::entropy(), 1)) {}

template <typename T, typename Call>
Result<T> ReshardingJob::await_with_retry(Call call) const {
    return retry<T>([&] { return sync_wait<T>(call); });
}

template <typename T, typename Attempt>
Result<T> ReshardingJob::retry(Attempt attempt) const {
    for (;;) {
        auto result = attempt();
        if (result.ok() || !is_transient(result.error()) || write_hold_deadline_.passed())
            return result;
        QD_TRY(current_state());
        pause(write_hold_deadline_.is_never() ? kUnavailableRetryDelay : kReshardPollInterval);
    }
}

Result<ReshardingJob::CurrentState> ReshardingJob::current_state() const {
    QD_TRY(check_cancelled());
    if (!deps_.is_leader() || deps_.term() != term_) return resharding_ended_error();
    CurrentState current;
    current.published = deps_.log->published();
    current.collection = deps_.registry->find(uid_, incarnation_);
    for (const auto& [name, record] : current.published->state.collections()) {
        if (record->uid != uid_ || record->incarnation != incarnation_) continue;
        if (!current.collection || !record->resharding || record->resharding->over()) break;
        current.name = name;
        current.record = record;
        return current;
    }
    return resharding_ended_error();
}

Status ReshardingJob::run() {
    for (;;) {
        write_hold_deadline_ = Deadline::never();
        QD_ASSIGN(const auto current, current_state());
        switch (current.change().stage) {
            case Stage::kMigrating:
                QD_TRY(migrate());
                break;
            case Stage::kClosing:
                // An earlier attempt left writes held, so release them first.
                QD_TRY(step(Stage::kMigrating));
                break;
            case Stage::kReadCommitted:
                QD_TRY(wait_for_peers(Requests::kNew));
                QD_TRY(step(Stage::kWriteCommitted));
                break;
            case Stage::kWriteCommitted:
                // Older requests still look for points on their previous shards.
                QD_TRY(wait_for_peers(Requests::kAll));
                if (current.change().up) {
                    for (const auto shard : current.sources())
                        QD_TRY(clean(shard, current.after()));
                }
                return step(Stage::kFinished);
            case Stage::kAborting:
                QD_TRY(wait_for_stale_writes(current.targets()));
                for (const auto shard : current.targets())
                    QD_TRY(clean(shard, current.before()));
                return step(Stage::kFinished);
            case Stage::kFinished:
                return resharding_ended_error();
        }
    }
}

Status ReshardingJob::step(Stage stage) {
    QD_ASSIGN(const auto current, current_state());
    const auto& change = current.change();
    meta::StepResharding entry{current.name, incarnation_, change.version, stage, token_};
    QD_ASSIGN(const bool done, sync_wait<bool>([&](auto reply) {
                  deps_.log->propose(std::move(entry), Deadline::after(kReshardProposalTimeout),
                                     std::move(reply));
              }));
    log_info("cluster", "resharding_stage",
             "collection={:?} direction={} shard={} stage={} done={}", current.name,
             change.up ? "up" : "down", change.shard.value, static_cast<int>(stage), done);
    if (done) return {};
    return Error{ErrorCode::kUnavailable, "the stage of resharding has changed meanwhile"};
}

Status ReshardingJob::migrate() {
    QD_ASSIGN(const auto current, current_state());
    if (current.change().owner_token != token_ || !copied_) QD_TRY(begin_copying());
    // Also checked before writes are held, so that an unreachable peer does not delay them.
    QD_ASSIGN(const auto copied, current_state());
    if (auto merged = wait_until_merged(copied.record, Deadline::after(kPeerApplyTimeout));
        !merged.ok()) {
        // Keep following, so that the logs of the sources are not truncated past this job.
        QD_TRY(catch_up());
        return merged;
    }
    QD_TRY(catch_up_.run([this] { return catch_up(); }));
    return cut_over();
}

Result<std::size_t> ReshardingJob::catch_up() {
    QD_ASSIGN(const auto current, current_state());
    std::size_t touched = 0;
    for (const auto source : current.sources()) {
        QD_ASSIGN(const auto client, current.shard(source));
        QD_ASSIGN(const auto end, await_with_retry<shard::ShardInfo>([&](auto reply) {
                      client->info(current.read_options(), std::move(reply));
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

Result<model::ScrollPage> ReshardingJob::read_points(const CurrentState& current, ShardId source,
                                                     const model::ScrollRequest& request) {
    QD_ASSIGN(const auto client, current.shard(source));
    return retry<model::ScrollPage>(
        [&] { return read_page(*client, request, current.read_options()); });
}

Status ReshardingJob::begin_copying() {
    copied_ = false;
    covered_.clear();
    // Every peer must know that writes may need rerouting, and must hide the copied points.
    QD_TRY(wait_for_peers(Requests::kAll));
    QD_TRY(step(Stage::kMigrating));
    QD_ASSIGN(const auto current, current_state());
    QD_TRY(wait_for_stale_writes(current.targets()));
    // Points from an earlier attempt may have been deleted from the sources since.
    for (const auto target : current.targets())
        QD_TRY(clean(target, current.before()));
    for (const auto source : current.sources())
        QD_TRY(copy_all(source));
    copied_ = true;
    return {};
}

Status ReshardingJob::copy_all(ShardId source) {
    QD_ASSIGN(const auto current, current_state());
    QD_ASSIGN(const auto client, current.shard(source));
    QD_ASSIGN(const auto before, await_with_retry<shard::ShardInfo>([&](auto reply) {
                  client->info(current.read_options(), std::move(reply));
              }));
    covered_[source] = before.applied;
    model::ScrollRequest request;
    request.limit = kReshardPagePoints;
    request.filter.emplace().must.emplace_back(current.before().hash_ranges_of(source));
    request.filter->must_not.emplace_back(current.after().hash_ranges_of(source));
    request.with_vector = model::VectorSelector::all();
    std::size_t copied = 0;
    for (std::size_t pages = 1;; ++pages) {
        QD_ASSIGN(auto page, read_points(current, source, request));
        copied += page.points.size();
        QD_TRY(put(current, std::move(page.points)));
        request.offset = page.next_offset;
        if (!request.offset) break;
        QD_TRY(current_state());
        if (pages % kReshardPagesPerFollow != 0) continue;
        // Also follow the sources that are already scanned, or their logs could be truncated.
        for (const auto& [followed, covered] : covered_)
            QD_TRY(follow(followed));
    }
    log_info("cluster", "shard_points_migrated", "collection={:?} from={} points={}", current.name,
             source.value, copied);
    return {};
}

Result<std::size_t> ReshardingJob::follow(ShardId source) {
    // A new primary may not have applied everything yet.
    const auto catch_up_deadline = Deadline::after(kPeerResponseTimeout);
    QD_ASSIGN(auto current, current_state());
    auto changed = changed_since(current, source, covered_[source]);
    while (!changed.ok()) {
        const auto& error = changed.error();
        const bool truncated = error.code == ErrorCode::kNotFound && catch_up_deadline.passed();
        if (truncated) copied_ = false;  // the next attempt scans again
        if (truncated || write_hold_deadline_.passed() ||
            !(is_transient(error) || error.code == ErrorCode::kNotFound))
            return error;
        pause(write_hold_deadline_.is_never() ? kUnavailableRetryDelay : kReshardPollInterval);
        QD_ASSIGN(current, current_state());
        changed = changed_since(current, source, covered_[source]);
    }
    const auto before = current.before();
    const auto after = current.after();
    auto& ids = changed->ids;
    std::erase_if(ids, [&](const auto& id) {
        return before.owner(id) != source || after.owner(id) == source;
    });
    for (std::size_t offset = 0; offset < ids.size(); offset += kReshardPagePoints) {
        const auto end = std::min(offset + kReshardPagePoints, ids.size());
        QD_TRY(recopy_points(current, source,
                             {ids.begin() + static_cast<std::ptrdiff_t>(offset),
                              ids.begin() + static_cast<std::ptrdiff_t>(end)}));
    }
    covered_[source] = changed->until;
    return ids.size();
}

Result<shard::ChangedPoints> ReshardingJob::changed_since(const CurrentState& current,
                                                          ShardId source, OpSeq seq) const {
    const auto primary = current.placement_of(source).set.primary;
    if (primary == deps_.self) {
        const auto replica = current.collection->replica(source);
        if (!replica)
            return Error{ErrorCode::kUnavailable,
                         fmt::format("shard {} of `{}` is not open on this peer yet", source.value,
                                     current.name)};
        return replica->changed_since(seq);
    }
    std::string body;
    append_address({uid_, incarnation_, source}, body);
    ByteWriter(body).varint(seq.value);
    QD_ASSIGN(const auto response, sync_wait<std::string>([&](auto reply) {
                  deps_.calls->call(primary, CallKind::kChangedSince, std::move(body),
                                    Deadline::after(kReshardRequestTimeout), std::move(reply));
              }));
    return decode_changed_points(response);
}

/// Copies the current state of these points to the targets.
Status ReshardingJob::recopy_points(const CurrentState& current, ShardId source,
                                    const std::vector<model::PointId>& ids) {
    model::ScrollRequest request;
    request.limit = ids.size();
    request.filter = ids_filter(ids);
    request.with_vector = model::VectorSelector::all();
    std::set<model::PointId> missing(ids.begin(), ids.end());
    do {
        QD_ASSIGN(auto page, read_points(current, source, request));
        for (const auto& point : page.points)
            missing.erase(point.id);
        QD_TRY(put(current, std::move(page.points)));
        request.offset = page.next_offset;
    } while (request.offset);
    const auto after = current.after();
    std::map<ShardId, std::vector<model::PointId>> deleted;
    for (const auto& id : missing)
        deleted[after.owner(id)].push_back(id);
    for (const auto& [target, batch] : deleted)
        QD_TRY(remove(current, target, batch));
    return {};
}

Status ReshardingJob::put(const CurrentState& current, std::vector<model::Record> records) {
    const auto after = current.after();
    std::map<ShardId, std::vector<model::Record>> by_target;
    for (auto& record : records)
        by_target[after.owner(record.id)].push_back(std::move(record));
    for (auto& [target, batch] : by_target) {
        QD_ASSIGN(const auto client, current.shard(target));
        for (const auto& upsert : split_into_upserts(std::move(batch))) {
            QD_ASSIGN(const auto done, await_with_retry<model::UpdateResult>([&](auto reply) {
                          client->update(upsert, current.write_options(), std::move(reply));
                      }));
            if (done.status != model::UpdateStatus::kCompleted)
                return Error{
                    ErrorCode::kTimeout,
                    fmt::format("shard {} did not apply migrated points in time", target.value)};
        }
    }
    return {};
}

Status ReshardingJob::remove(const CurrentState& current, ShardId shard,
                             const std::vector<model::PointId>& ids) {
    QD_ASSIGN(const auto client, current.shard(shard));
    // Most of these points may never have reached the shard, and would only fill its log.
    QD_ASSIGN(const auto existing, await_with_retry<std::vector<model::Record>>([&](auto reply) {
                  client->retrieve({ids, {}, {}}, current.read_options(), std::move(reply));
              }));
    std::vector<model::PointId> existing_ids;
    for (const auto& point : existing)
        existing_ids.push_back(point.id);
    if (existing_ids.empty()) return {};
    const auto removed = await_with_retry<model::UpdateResult>([&](auto reply) {
        client->update(model::DeletePoints{existing_ids}, current.write_options(),
                       std::move(reply));
    });
    return removed.ok() ? Status() : Status(removed.error());
}

/// Writes to the shard key are held from the first step until they resume on the new ring.
Status ReshardingJob::cut_over() {
    QD_TRY(step(Stage::kClosing));
    write_hold_deadline_ = Deadline::after(catch_up_.hold());
    auto copied = copy_final_changes();
    write_hold_deadline_ = Deadline::never();
    if (copied.ok()) return step(Stage::kReadCommitted);
    const auto reopened = step(Stage::kMigrating);
    if (!reopened.ok())
        log_info("cluster", "write_fence_not_lifted", "uid={} error={:?}", uid_,
                 describe(reopened.error()));
    return copied;
}

Status ReshardingJob::copy_final_changes() {
    QD_ASSIGN(const auto current, current_state());
    const auto sources = current.sources();
    QD_TRY(wait_for_stale_writes(sources));
    QD_TRY(wait_until_merged(current.record, Deadline::after(kPeerResponseTimeout)));
    for (const auto source : sources) {
        // This no-op write is ordered after every write that was admitted earlier.
        QD_ASSIGN(const auto client, current.shard(source));
        QD_ASSIGN(const auto last, await_with_retry<model::UpdateResult>([&](auto reply) {
                      client->update(model::DeleteVectors{}, current.write_options(),
                                     std::move(reply));
                  }));
        if (!last.operation_id)
            return Error{
                ErrorCode::kTimeout,
                fmt::format("shard {} did not log the barrier write in time", source.value)};
        while (covered_[source].value < *last.operation_id) {
            if (write_hold_deadline_.passed()) {
                catch_up_.fell_behind();
                return Error{ErrorCode::kTimeout, "timed out copying the final changes"};
            }
            const auto before = covered_[source];
            QD_TRY(follow(source));
            if (covered_[source] == before) pause(kReshardPollInterval);
        }
    }
    return {};
}

Status ReshardingJob::clean(ShardId shard, const HashRing& ring) {
    QD_ASSIGN(const auto initial, current_state());
    if (initial.placement_of(shard).is_lost()) return {};
    model::ScrollRequest request;
    request.limit = kCleanupPageIds;
    request.filter.emplace().must_not.emplace_back(ring.hash_ranges_of(shard));
    request.with_payload = {};
    std::size_t removed = 0;
    do {
        QD_ASSIGN(const auto current, current_state());
        QD_ASSIGN(const auto client, current.shard(shard));
        QD_ASSIGN(const auto page, await_with_retry<model::ScrollPage>([&](auto reply) {
                      client->scroll(request, current.read_options(), std::move(reply));
                  }));
        std::vector<model::PointId> ids;
        for (const auto& point : page.points)
            ids.push_back(point.id);
        removed += ids.size();
        if (!ids.empty()) {
            const auto done = await_with_retry<model::UpdateResult>([&](auto reply) {
                client->update(model::DeletePoints{ids}, current.write_options(), std::move(reply));
            });
            if (!done.ok()) return done.error();
        }
        request.offset = page.next_offset;
    } while (request.offset);
    if (removed > 0)
        log_info("cluster", "resharding_cleanup", "collection={:?} shard={} points={}",
                 initial.name, shard.value, removed);
    return {};
}

Status ReshardingJob::wait_for_stale_writes(const std::vector<ShardId>& shards) {
    for (const auto shard : shards) {
        for (;;) {
            QD_ASSIGN(const auto current, current_state());
            if (current.placement_of(shard).is_lost()) break;
            const auto drained = stale_writes_drained(
                {uid_, incarnation_, shard}, current.placement_of(shard).set.primary,
                {current.published->index, current.change().version},
                Deadline::after(kPeerResponseTimeout));
            if (drained.ok() && *drained) break;
            if (write_hold_deadline_.passed())
                return Error{
                    ErrorCode::kTimeout,
                    fmt::format("earlier writes to shard {} did not finish in time", shard.value)};
            pause(kReshardPollInterval);
        }
    }
    return {};
}

Status ReshardingJob::wait_for_peers(Requests scope) {
    QD_ASSIGN(const auto initial, current_state());
    auto response_deadline = Deadline::after(kPeerResponseTimeout);
    const auto overall_deadline = Deadline::after(
        initial.change().blocks_writes() ? kPeerResponseTimeout : kRequestDrainTimeout);
    for (const auto& [peer, uri] : initial.published->state.peers()) {
        for (;;) {
            QD_ASSIGN(const auto current, current_state());
            // A peer that is down has no requests left, and an unresponsive one loses its serving
            // lease.
            const bool unreachable =
                deps_.calls->connection_refused(peer) || deps_.calls->unresponsive(peer);
            if (peer != deps_.self && unreachable) {
                wait_for_lease_expiry(peer, initial.published->index);
                break;
            }
            const auto ready = routes_by_current_step(current, peer, scope);
            if (ready.ok() && *ready) break;
            if (ready.ok()) response_deadline = Deadline::after(kPeerResponseTimeout);
            if (response_deadline.passed() || overall_deadline.passed()) {
                log_warn("cluster", "resharding_peer_timeout", "collection={:?} peer={}",
                         current.name, peer.value);
                break;
            }
            pause(kReshardPollInterval);
        }
    }
    return {};
}

void ReshardingJob::wait_for_lease_expiry(PeerId peer, std::uint64_t index) const {
    const auto remaining = sync_wait<Duration>(
        [&](auto reply) { deps_.lease_remaining(peer, index, std::move(reply)); });
    pause(remaining.ok() ? *remaining : replication::kLeaseDurationWithDrift);
}

Result<bool> ReshardingJob::routes_by_current_step(const CurrentState& current, PeerId peer,
                                                   Requests scope) const {
    collection::Collection::RoutingVersions keys;
    if (peer == deps_.self) {
        keys = current.collection->routing_versions();
    } else {
        std::string body;
        append_address({uid_, incarnation_, ShardId(0)}, body);
        QD_ASSIGN(const auto response, sync_wait<std::string>([&](auto reply) {
                      deps_.calls->call(peer, CallKind::kRoutingVersions, std::move(body),
                                        Deadline::after(std::chrono::seconds(1)), std::move(reply));
                  }));
        QD_ASSIGN(keys, decode_routing_versions(response));
    }
    return (scope == Requests::kNew ? keys.newest : keys.oldest) >= current.change().version;
}

}  // namespace qdrantd::cluster
