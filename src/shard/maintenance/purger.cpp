// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/purger.hpp"

#include <algorithm>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>

#include "shard/maintenance/checkpoint.hpp"
#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kPurgeRetryMin = std::chrono::milliseconds(200);
constexpr Duration kPurgeRetryMax = std::chrono::seconds(5);
/// Vacuums that follow each other more quickly share one purge.
constexpr Duration kPurgeInterval = std::chrono::seconds(20);
/// A replica that is absent for longer needs a snapshot transfer when it returns.
constexpr Duration kAbsentReplicaWait = std::chrono::minutes(10);

/// A purge occupies a background thread for as long as its store is rewritten, so the other shards
/// retry later instead of waiting for this mutex.
std::mutex& one_purge_at_a_time() {
    static std::mutex mutex;
    return mutex;
}

/// The rows of an old segment are erased before its directory, once no reader uses it.
bool has_old_segment(const ShardData& data) {
    const auto current = data.segment_number();
    const auto numbers = data.segment_numbers();
    return !numbers.ok() || std::any_of(numbers->begin(), numbers->end(),
                                        [&](std::uint32_t number) { return number < current; });
}

}  // namespace

void Purger::request(OpSeq copied, storage::WriteBatch& batch) {
    std::string body;
    ByteWriter(body).u64(copied.value);
    batch.put(segment::kMetaFamily, kPurgeKey, seal_row(body));
}

void Purger::set_replicas(const replication::ReplicaSet& replicas) {
    using replication::ReplicaState;
    replica_is_behind_ =
        std::any_of(replicas.replicas.begin(), replicas.replicas.end(), [](const auto& replica) {
            return !replica.in_sync && (replica.state == ReplicaState::kDead ||
                                        replica.state == ReplicaState::kCatchingUp);
        });
}

bool Purger::idle() const {
    const std::lock_guard lock(mutex_);
    return !scheduled_;
}

void Purger::stop() {
    stopped_ = true;
    cancel();
}

void Purger::wake() {
    const auto data = shard_.data();
    if (!data) return;
    // An error is found again, and reported, by the purge.
    if (const auto row = data->store().get(segment::kMetaFamily, kPurgeKey); row.ok() && !*row)
        return;
    {
        const std::lock_guard lock(mutex_);
        woken_ = true;
        if (std::exchange(scheduled_, true)) return;
        waiting_since_ = SystemClock::instance().now();
    }
    schedule(kPurgeRetryMin);
}

void Purger::schedule(Duration pause) {
    // The jitter keeps shards that were vacuumed together from retrying at the same moments.
    const auto jitter = pause * static_cast<Duration::rep>(Random::entropy() % 64) / 128;
    tasks_.after(pause + jitter, [this, pause] { run(pause); });
}

void Purger::run(Duration pause) {
    {
        const std::lock_guard lock(mutex_);
        woken_ = false;
    }
    // The flag is reset before the data is fetched, so that no cancel() for that data is lost.
    cancelled_ = false;
    if (stopped_) return;
    // A shard that is opened again wakes the purger again.
    bool again = false;
    if (const auto data = shard_.data()) {
        const auto purged = catch_out_of_memory([&] { return purge(*data); });
        if (purged.ok()) {
            again = !*purged;
        } else if (purged.error().code == ErrorCode::kCancelled) {
            again = true;
        } else {
            log_warn("shard", "purge_failed", "{} error={:?}", data->log_fields(),
                     describe(purged.error()));
            again = is_lack_of_resources(purged.error());
            if (!again) shard_.fail(purged.error());
        }
    }
    {
        const std::lock_guard lock(mutex_);
        scheduled_ = again || woken_;
        if (!scheduled_) return;
    }
    schedule(std::min(2 * pause, kPurgeRetryMax));
}

bool Purger::must_wait(const ShardData& data, OpSeq copied) const {
    const auto now = SystemClock::instance().now();
    {
        const std::lock_guard lock(mutex_);
        if (now < not_before_) return true;
        if (replica_is_behind_ && now - waiting_since_ < kAbsentReplicaWait) return true;
    }
    return std::min(data.log_pin(), data.log_retained_from()) < copied || has_old_segment(data) ||
           !data.shared().disk_budget().has_space(data.directory(), data.store().disk_bytes());
}

Result<bool> Purger::purge(ShardData& data) {
    QD_ASSIGN(const auto row, data.store().get(segment::kMetaFamily, kPurgeKey));
    if (!row) return true;
    QD_ASSIGN(const auto body, unseal_row(*row, kPurgeKey));
    const OpSeq copied(ByteReader(body).u64());
    if (must_wait(data, copied)) return false;
    const std::unique_lock only_one(one_purge_at_a_time(), std::try_to_lock);
    if (!only_one) return false;
    QD_TRY(make_checkpoint(data, log_tail_bytes_, false, copied));
    if (data.log().first() < copied) return false;
    QD_TRY(data.fault_point_step("shard.purge.rewrite"));
    QD_TRY(data.store().purge(cancelled_));
    {
        const std::lock_guard lock(mutex_);
        waiting_since_ = SystemClock::instance().now();
        not_before_ = waiting_since_ + kPurgeInterval;
    }
    // A vacuum holds this lock while it commits the next request.
    const std::lock_guard lock(data.checkpointing());
    QD_ASSIGN(const auto latest, data.store().get(segment::kMetaFamily, kPurgeKey));
    if (latest != row) return false;
    storage::WriteBatch batch;
    batch.erase(segment::kMetaFamily, kPurgeKey);
    QD_TRY(data.store().write(batch, storage::Sync::kSync));
    log_info("shard", "purged", "{} through={}", data.log_fields(), copied.value);
    return true;
}

}  // namespace qdrantd::shard
