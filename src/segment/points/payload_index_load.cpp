// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/payload_index_load.hpp>

#include <algorithm>
#include <thread>

#include <qdrantd/base/memory/out_of_memory.hpp>

#include "segment/persist/index_values_file.hpp"

namespace qdrantd::segment {

namespace {

constexpr std::size_t kPayloadsPerPart = 4096;
constexpr std::size_t kThreadsMax = 8;

std::size_t threads_for(std::size_t payloads) {
    const std::size_t cpus = std::max(std::thread::hardware_concurrency(), 1U);
    return std::min({cpus, kThreadsMax, 1 + payloads / kPayloadsPerPart});
}

Status load_slots(std::span<const Slot> slots, PayloadCursor& cursor, index::PayloadIndex& index) {
    index::PayloadLoader loader(index);
    for (const auto slot : slots) {
        QD_ASSIGN(const auto json, cursor.at(slot));
        loader.put(slot, json);
    }
    loader.flush();
    return {};
}

}  // namespace

PayloadIndexLoad::PayloadIndexLoad(const PayloadStorage& payloads, IndexValuesFile& saved,
                                   index::PayloadIndex& index, std::function<void()> on_ready)
    : payloads_(payloads), saved_(saved), index_(index), on_ready_(std::move(on_ready)) {}
PayloadIndexLoad::~PayloadIndexLoad() = default;

void PayloadIndexLoad::begin(std::span<const Slot> slots, bool has_fields) {
    index_.begin_loading(slots);
    if (!has_fields || slots.empty()) return;
    const std::lock_guard lock(mutex_);
    for (auto left = threads_for(slots.size()); left > 0; --left)
        cursors_.push_back(std::make_unique<PayloadCursor>(payloads_.scan(slots.front())));
    stage_ = Stage::kFile;
}

bool PayloadIndexLoad::has_work() const {
    if (stage_ == Stage::kFile) return active_workers_ == 0;
    return !cursors_.empty() && next_ < slots_.size();
}

Result<bool> PayloadIndexLoad::load_file_block(Lock& lock) {
    lock.unlock();
    auto is_complete =
        catch_out_of_memory([&]() -> Result<bool> { return !saved_.load_some(index_); });
    lock.lock();
    return is_complete;
}

Result<bool> PayloadIndexLoad::load_payloads(Lock& lock) {
    const auto part =
        std::span(slots_).subspan(next_, std::min(kPayloadsPerPart, slots_.size() - next_));
    next_ += part.size();
    auto cursor = std::move(cursors_.back());
    cursors_.pop_back();
    lock.unlock();
    const auto loaded = catch_out_of_memory([&] { return load_slots(part, *cursor, index_); });
    lock.lock();
    cursors_.push_back(std::move(cursor));
    QD_TRY(loaded);
    return active_workers_ == 1 && next_ == slots_.size();
}

/// No other thread finds work until the new stage is set, so the lock can be released.
void PayloadIndexLoad::end_stage(Lock& lock) {
    using index::LoadedFields;
    lock.unlock();
    auto stage = stage_.load();
    std::vector<Slot> slots;
    if (stage == Stage::kFile) {
        stage = Stage::kSavedFields;
        slots = index_.unloaded_slots(LoadedFields::kSaved);
    }
    if (stage == Stage::kSavedFields && slots.empty()) {
        index_.end_loading(LoadedFields::kSaved);
        stage = Stage::kTextFields;
        slots = index_.unloaded_slots(LoadedFields::kAll);
    }
    if (slots.empty()) {
        index_.end_loading(LoadedFields::kAll);
        stage = Stage::kDone;
    }
    if (stage != Stage::kSavedFields) on_ready_();
    lock.lock();
    if (stage == Stage::kDone) cursors_.clear();
    slots_ = std::move(slots);
    next_ = 0;
    stage_ = stage;
}

Result<bool> PayloadIndexLoad::load_some() {
    Lock lock(mutex_);
    // A caller that receives an error reopens the segment.
    if (failure_) return *failure_;
    if (!has_work()) return false;
    ++active_workers_;
    const auto is_complete = stage_ == Stage::kFile ? load_file_block(lock) : load_payloads(lock);
    if (!is_complete.ok() && !failure_) failure_ = is_complete.error();
    if (!failure_ && *is_complete) end_stage(lock);
    --active_workers_;
    changed_.notify_all();
    if (failure_) return *failure_;
    return !is_done();
}

bool PayloadIndexLoad::is_needed_for(const model::ReferencedFields& fields) const {
    if (is_done()) return false;
    return std::any_of(fields.filters.begin(), fields.filters.end(),
                       [this](const auto* filter) { return index_.is_loading(*filter); }) ||
           std::any_of(fields.fields.begin(), fields.fields.end(),
                       [this](const auto& field) { return index_.is_loading(field); });
}

Status PayloadIndexLoad::finish_for(const model::Filter& filter) {
    return is_done() || !index_.is_loading(filter) ? Status() : finish();
}

Status PayloadIndexLoad::finish() {
    while (!is_done()) {
        QD_ASSIGN(const bool more, load_some());
        if (more) continue;
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_done() || failure_ || has_work(); });
        if (failure_) return *failure_;
    }
    return {};
}

}  // namespace qdrantd::segment
