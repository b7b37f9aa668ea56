// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/corruption_tracker.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::shard {

namespace {

constexpr const char* kCorruptionMarkerFile = "damaged";

}  // namespace

std::string CorruptionTracker::path() const {
    return name_.directory + "/" + kCorruptionMarkerFile;
}

void CorruptionTracker::record(const Error& reason) {
    if (!found_)
        found_ = ReplicaCorruption{reason, replication::ProcessStart(Random::entropy() | 1)};
    is_corrupt_ = true;
}

void CorruptionTracker::load() {
    if (self_ == PeerId()) return;
    const auto text = storage::read_file(path());
    if (!text.ok()) return;
    const std::lock_guard lock(mutex_);
    record({ErrorCode::kChecksum, *text});
    has_bad_content_ = true;
}

void CorruptionTracker::record_open_failure(const Error& reason) {
    if (self_ == PeerId()) return;
    const std::lock_guard lock(mutex_);
    record(reason);
}

void CorruptionTracker::record_bad_content(const Error& reason) {
    if (self_ == PeerId()) return;
    {
        const std::lock_guard lock(mutex_);
        if (std::exchange(has_bad_content_, true)) return;
        record(reason);
    }
    log_error("shard", "shard_corrupt", "{} error={:?}", name_.log_fields(), describe(reason));
    const auto saved = storage::write_file_durably(path(), reason.message);
    if (!saved.ok())
        log_warn("shard", "corruption_marker_not_saved", "{} error={:?}", name_.log_fields(),
                 describe(saved.error()));
}

void CorruptionTracker::opened() {
    const std::lock_guard lock(mutex_);
    if (has_bad_content_) return;
    found_.reset();
    is_corrupt_ = false;
}

void CorruptionTracker::forget() {
    const std::lock_guard lock(mutex_);
    found_.reset();
    has_bad_content_ = is_corrupt_ = false;
}

void CorruptionTracker::on_replica_set_changed(const replication::ReplicaSet& set) {
    const std::lock_guard lock(mutex_);
    if (set.version > set_.version) set_ = set;
}

std::optional<ReplicaCorruption> CorruptionTracker::found() const {
    const std::lock_guard lock(mutex_);
    return found_;
}

std::optional<Error> CorruptionTracker::open_blocker() const {
    const std::lock_guard lock(mutex_);
    if (!found_ || !has_bad_content_ || set_.in_sync(self_)) return std::nullopt;
    return found_->reason;
}

bool CorruptionTracker::is_corrupt_in_sync() const {
    const std::lock_guard lock(mutex_);
    return found_ && has_bad_content_ && set_.in_sync(self_);
}

bool CorruptionTracker::has_in_sync_peer() const {
    const std::lock_guard lock(mutex_);
    return set_.in_sync(self_) && set_.in_sync_count() > 1;
}

bool CorruptionTracker::is_replaceable() const {
    const std::lock_guard lock(mutex_);
    return set_.in_sync_count() > (set_.in_sync(self_) ? 1U : 0U);
}

bool CorruptionTracker::others_serve_reads() const {
    return is_corrupt_.load(std::memory_order_relaxed) && is_replaceable();
}

std::optional<replication::ProcessStart> CorruptionTracker::released_start() const {
    const std::lock_guard lock(mutex_);
    const auto* self = set_.find(self_);
    if (!found_ || self == nullptr || self->in_sync || self->unfenced_start != found_->start)
        return std::nullopt;
    return found_->start;
}

}  // namespace qdrantd::shard
