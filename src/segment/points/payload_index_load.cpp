// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/payload_index_load.hpp>

#include <algorithm>
#include <thread>

#include <qdrantd/base/memory/out_of_memory.hpp>

#include "segment/points/payload_storage.hpp"

namespace qdrantd::segment {

namespace {

constexpr std::size_t kPayloadsPerPart = 4096;
constexpr std::size_t kThreadsMax = 8;

std::size_t threads_for(std::size_t payloads) {
    const std::size_t cpus = std::max(std::thread::hardware_concurrency(), 1U);
    return std::min({cpus, kThreadsMax, 1 + payloads / kPayloadsPerPart});
}

}  // namespace

/// The range of slots that one thread is loading.
struct PayloadIndexLoad::Part {
    std::unique_ptr<PayloadCursor> cursor;
    std::size_t begin, end;  // indexes into slots_
};

PayloadIndexLoad::PayloadIndexLoad(const PayloadStorage& payloads, index::PayloadIndex& index,
                                   std::function<void()> on_done)
    : payloads_(payloads), index_(index), on_done_(std::move(on_done)) {}
PayloadIndexLoad::~PayloadIndexLoad() = default;

void PayloadIndexLoad::begin(std::vector<Slot> slots, bool has_fields) {
    index_.begin_loading(slots);
    if (!has_fields || slots.empty()) return;
    const std::lock_guard lock(mutex_);
    slots_ = std::move(slots);
    for (auto left = threads_for(slots_.size()); left > 0; --left)
        cursors_.push_back(std::make_unique<PayloadCursor>(payloads_.scan(slots_.front())));
    done_.store(false);
}

std::optional<PayloadIndexLoad::Part> PayloadIndexLoad::claim_part() {
    if (failure_ || cursors_.empty() || next_ == slots_.size()) return std::nullopt;
    const auto end = std::min(next_ + kPayloadsPerPart, slots_.size());
    Part part{std::move(cursors_.back()), std::exchange(next_, end), end};
    cursors_.pop_back();
    ++active_workers_;
    return part;
}

Status PayloadIndexLoad::load(Part& part) {
    index::PayloadLoader loader(index_);
    for (auto i = part.begin; i < part.end; ++i) {
        QD_ASSIGN(const auto json, part.cursor->at(slots_[i]));
        loader.put(slots_[i], json);
    }
    loader.flush();
    return {};
}

void PayloadIndexLoad::complete_part(Part part, const Status& loaded) {
    std::unique_lock lock(mutex_);
    cursors_.push_back(std::move(part.cursor));
    --active_workers_;
    if (!loaded.ok() && !failure_) failure_ = loaded.error();
    const bool last = !failure_ && active_workers_ == 0 && next_ == slots_.size();
    if (last) {
        // No other thread can claim work now, so the lock can be released.
        lock.unlock();
        index_.end_loading();
        on_done_();
        lock.lock();
        cursors_.clear();
        slots_ = std::vector<Slot>();
        next_ = 0;
        done_.store(true, std::memory_order_release);
    }
    lock.unlock();
    changed_.notify_all();
}

Result<bool> PayloadIndexLoad::load_some() {
    std::optional<Part> part;
    {
        const std::lock_guard lock(mutex_);
        part = claim_part();
        if (!part && failure_) return *failure_;
    }
    if (!part) return false;
    // A caller that receives an error reopens the segment.
    auto loaded = catch_out_of_memory([&] { return load(*part); });
    complete_part(std::move(*part), loaded);
    if (!loaded.ok()) return std::move(loaded).error();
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
        changed_.wait(lock, [this] {
            return is_done() || failure_ || (!cursors_.empty() && next_ < slots_.size());
        });
        if (failure_) return *failure_;
    }
    return {};
}

}  // namespace qdrantd::segment
