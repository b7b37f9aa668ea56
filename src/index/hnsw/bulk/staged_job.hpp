// SPDX-License-Identifier: Apache-2.0
// Work in stages, each cut into parts that any number of threads take one by one; a stage begins
// when all parts of the one before are done. How to use: each thread calls work() until nothing is
// left. Thread safety: work() and failed(). Errors: a part that finds no memory ends the whole.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

namespace qdrantd::index::hnsw {

class StagedJob {
  public:
    struct Stage {
        /// Called once, by one thread; returns the number of parts.
        std::function<std::size_t()> begin;
        std::function<void(std::size_t part)> run;
        double weight = 1;  // how long it takes, beside the other stages
    };

    void add(Stage stage);

    /// Does one part, after waiting for those of the stage before where they are in other hands.
    /// Returns roughly what share of the whole it was; nothing when all is done.
    std::optional<double> work();
    [[nodiscard]] bool failed() const;

  private:
    void enter(std::size_t stage, std::unique_lock<std::mutex>& lock);
    void abort_job();
    [[nodiscard]] bool is_finished() const { return stage_ == stages_.size() && running_ == 0; }

    std::vector<Stage> stages_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t stage_ = 0;
    bool begun_ = false;  // some thread calls, or called, `begin` of the stage
    std::size_t parts_ = 0;
    std::size_t next_ = 0;
    std::size_t done_ = 0;
    std::size_t running_ = 0;
    double weights_ = 0;
    bool failed_ = false;
};

}  // namespace qdrantd::index::hnsw
