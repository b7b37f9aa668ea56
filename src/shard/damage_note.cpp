// SPDX-License-Identifier: Apache-2.0
#include "shard/damage_note.hpp"

#include <qdrantd/common/log.hpp>
#include <qdrantd/common/random.hpp>
#include <qdrantd/store/file.hpp>

namespace qdrantd::shard {

namespace {

constexpr const char* kDamagedFile = "damaged";

}  // namespace

std::string DamageNote::path() const { return folder_ + "/" + kDamagedFile; }

void DamageNote::note(const Error& reason) {
    if (!found_) found_ = CopyDamage{reason, replication::ProcessStart(Random::entropy() | 1)};
    any_ = true;
}

void DamageNote::load() {
    if (self_ == PeerId()) return;
    const auto text = store::read_file(path());
    if (!text.ok()) return;
    const std::lock_guard lock(mutex_);
    note({ErrorCode::kChecksum, *text});
    content_ = true;
}

void DamageNote::note_files(const Error& reason) {
    if (self_ == PeerId()) return;
    const std::lock_guard lock(mutex_);
    note(reason);
}

bool DamageNote::note_content(const Error& reason) {
    if (self_ == PeerId()) return false;
    {
        const std::lock_guard lock(mutex_);
        if (std::exchange(content_, true)) return false;
        note(reason);
    }
    log_error("shard", "damaged", "folder={} error={:?}", folder_, describe(reason));
    const auto kept = store::write_file_durably(path(), reason.message);
    if (!kept.ok())
        log_warn("shard", "damage_not_kept", "folder={} error={:?}", folder_,
                 describe(kept.error()));
    return true;
}

void DamageNote::opened() {
    const std::lock_guard lock(mutex_);
    if (content_) return;
    found_.reset();
    any_ = false;
}

void DamageNote::forget() {
    const std::lock_guard lock(mutex_);
    found_.reset();
    content_ = any_ = false;
}

void DamageNote::set_changed(const replication::ReplicaSet& set) {
    const std::lock_guard lock(mutex_);
    if (set.version > set_.version) set_ = set;
}

std::optional<CopyDamage> DamageNote::found() const {
    const std::lock_guard lock(mutex_);
    return found_;
}

std::optional<Error> DamageNote::keeps_closed() const {
    const std::lock_guard lock(mutex_);
    if (!found_ || !content_ || set_.in_sync(self_)) return std::nullopt;
    return found_->reason;
}

bool DamageNote::is_wanted() const {
    const std::lock_guard lock(mutex_);
    return found_ && content_ && set_.in_sync(self_);
}

bool DamageNote::others_have_it() const {
    const std::lock_guard lock(mutex_);
    return set_.in_sync(self_) && set_.in_sync_count() > 1;
}

bool DamageNote::is_replaceable() const {
    const std::lock_guard lock(mutex_);
    return set_.in_sync_count() > (set_.in_sync(self_) ? 1U : 0U);
}

bool DamageNote::others_answer() const {
    return any_.load(std::memory_order_relaxed) && is_replaceable();
}

std::optional<replication::ProcessStart> DamageNote::released() const {
    const std::lock_guard lock(mutex_);
    const auto* self = set_.find(self_);
    if (!found_ || self == nullptr || self->in_sync || self->cleared != found_->start)
        return std::nullopt;
    return found_->start;
}

}  // namespace qdrantd::shard
