// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/payload_index_load.hpp>

#include <algorithm>
#include <thread>

#include <qdrantd/base/memory/out_of_memory.hpp>

#include "segment/points/payload_storage.hpp"

namespace qdrantd::segment {

namespace {

constexpr std::size_t kPart = 4096;  // payloads
constexpr std::size_t kThreadsMax = 8;

std::size_t threads_for(std::size_t payloads) {
    const std::size_t processors = std::max(std::thread::hardware_concurrency(), 1U);
    return std::min({processors, kThreadsMax, 1 + payloads / kPart});
}

}  // namespace

/// What one thread is at.
struct PayloadIndexLoad::Part {
    std::unique_ptr<PayloadCursor> cursor;
    std::size_t begin, end;  // of slots_
};

PayloadIndexLoad::PayloadIndexLoad(const PayloadStorage& payloads, index::PayloadIndex& index,
                               std::function<void()> on_done)
    : payloads_(payloads), index_(index), on_done_(std::move(on_done)) {}
PayloadIndexLoad::~PayloadIndexLoad() = default;

void PayloadIndexLoad::begin(std::vector<Slot> slots, bool by_fields) {
    index_.begin_loading(slots);
    if (!by_fields || slots.empty()) return;
    const std::lock_guard lock(mutex_);
    slots_ = std::move(slots);
    for (auto left = threads_for(slots_.size()); left > 0; --left)
        cursors_.push_back(std::make_unique<PayloadCursor>(payloads_.scan(slots_.front())));
    done_.store(false);
}

std::optional<PayloadIndexLoad::Part> PayloadIndexLoad::take() {
    if (failure_ || cursors_.empty() || next_ == slots_.size()) return std::nullopt;
    const auto end = std::min(next_ + kPart, slots_.size());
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

void PayloadIndexLoad::give_back(Part part, const Status& loaded) {
    std::unique_lock lock(mutex_);
    cursors_.push_back(std::move(part.cursor));
    --active_workers_;
    if (!loaded.ok() && !failure_) failure_ = loaded.error();
    const bool last = !failure_ && active_workers_ == 0 && next_ == slots_.size();
    if (last) {
        // Nobody else finds anything to do here.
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
        part = take();
        if (!part && failure_) return *failure_;
    }
    if (!part) return false;
    // Whoever is told of an error opens the segment anew.
    auto loaded = catch_out_of_memory([&] { return load(*part); });
    give_back(std::move(*part), loaded);
    if (!loaded.ok()) return std::move(loaded).error();
    return !is_done();
}

bool PayloadIndexLoad::is_needed_for(const model::ReferencedFields& asked) const {
    if (is_done()) return false;
    return std::any_of(asked.filters.begin(), asked.filters.end(),
                       [this](const auto* filter) { return index_.is_loading(*filter); }) ||
           std::any_of(asked.fields.begin(), asked.fields.end(),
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
