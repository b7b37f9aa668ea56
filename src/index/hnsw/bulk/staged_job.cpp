// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/staged_job.hpp"

#include <new>

namespace qdrantd::index::hnsw {

void StagedJob::add(Stage stage) {
    weights_ += stage.weight;
    stages_.push_back(std::move(stage));
}

std::optional<double> StagedJob::work() {
    std::unique_lock lock(mutex_);
    if (!begun_) enter(0, lock);
    changed_.wait(lock, [&] { return next_ < parts_ || is_finished(); });
    if (next_ >= parts_) return std::nullopt;
    const std::size_t part = next_++;
    const Stage& stage = stages_[stage_];
    const double share = stage.weight / weights_ / static_cast<double>(parts_);
    ++running_;
    lock.unlock();
    bool succeeded = true;
    try {
        stage.run(part);
    } catch (const std::bad_alloc&) {
        succeeded = false;
    }
    lock.lock();
    --running_;
    if (!succeeded) abort_job();
    if (!failed_ && ++done_ == parts_) enter(stage_ + 1, lock);
    if (failed_) changed_.notify_all();
    return share;
}

/// Begins the next stage that has parts. Other threads keep waiting on changed_ meanwhile.
void StagedJob::enter(std::size_t stage, std::unique_lock<std::mutex>& lock) {
    begun_ = true;
    parts_ = next_ = done_ = 0;
    for (; stage < stages_.size() && parts_ == 0 && !failed_; ++stage) {
        stage_ = stage;
        ++running_;
        lock.unlock();
        std::size_t parts = 0;
        bool succeeded = true;
        try {
            parts = stages_[stage].begin();
        } catch (const std::bad_alloc&) {
            succeeded = false;
        }
        lock.lock();
        --running_;
        parts_ = parts;
        if (!succeeded) abort_job();
    }
    if (parts_ == 0) stage_ = stages_.size();
    changed_.notify_all();
}

void StagedJob::abort_job() {
    failed_ = true;
    stage_ = stages_.size();
    parts_ = next_ = done_ = 0;
}

bool StagedJob::failed() const {
    const std::lock_guard lock(mutex_);
    return failed_;
}

}  // namespace qdrantd::index::hnsw
