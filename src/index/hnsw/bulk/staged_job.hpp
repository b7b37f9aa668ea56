// SPDX-License-Identifier: Apache-2.0
// A job that consists of stages, each divided into parts that any number of threads take one at a
// time. A stage begins when all parts of the previous stage are done.
// How to use: each thread calls work() until it returns nullopt.
// Thread safety: work() and failed() are thread-safe.
// Errors: std::bad_alloc in any part fails the whole job.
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
        /// Called once, by one thread. Returns the number of parts.
        std::function<std::size_t()> begin;
        std::function<void(std::size_t part)> run;
        double weight = 1;  // The duration relative to the other stages.
    };

    void add(Stage stage);

    /// Runs one part, first waiting for other threads to finish the previous stage. Returns the
    /// part's approximate fraction of the whole job, or nullopt when the job is over.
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
    bool begun_ = false;  // Whether some thread has entered the first stage.
    std::size_t parts_ = 0;
    std::size_t next_ = 0;
    std::size_t done_ = 0;
    std::size_t running_ = 0;
    double weights_ = 0;
    bool failed_ = false;
};

}  // namespace qdrantd::index::hnsw
