// SPDX-License-Identifier: Apache-2.0
// Builds the payload indexes of a freshly opened segment from its saved values and its payloads, on
// any number of threads and concurrently with writes (decision 0035). Call begin() before the first
// write, then load_some() until is_done(). A read must wait while is_needed_for() is true for it;
// the writer calls finish_for().
//
// Thread safety: all methods except begin() are thread-safe.
// Ownership: borrows the payload storage, the file and the index.
// Errors: those of the store. The segment must be reopened after an error.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/query/referenced_fields.hpp>

namespace qdrantd::segment {

class IndexValuesFile;
class PayloadCursor;
class PayloadStorage;

class PayloadIndexLoad {
  public:
    /// `on_ready` runs whenever more indexes can be queried, before any waiter wakes up.
    PayloadIndexLoad(const PayloadStorage& payloads, IndexValuesFile& saved,
                     index::PayloadIndex& index, std::function<void()> on_ready);
    ~PayloadIndexLoad();

    /// `slots` must be ascending. Without indexed fields, no payload has to be read.
    void begin(std::span<const Slot> slots, bool has_fields);
    [[nodiscard]] bool is_done() const { return stage_ == Stage::kDone; }
    /// Whether all indexes other than text indexes can be queried.
    [[nodiscard]] bool has_saved_fields() const { return stage_ >= Stage::kTextFields; }
    /// Whether the request refers to a field whose index is still loading.
    [[nodiscard]] bool is_needed_for(const model::ReferencedFields& fields) const;
    /// Does a few tens of milliseconds of work. Returns false if this thread has nothing to do now.
    Result<bool> load_some();
    /// Loads the remaining payloads and waits for the other loading threads.
    Status finish();
    /// Calls finish() if the filter refers to a field whose index is still loading.
    Status finish_for(const model::Filter& filter);

  private:
    /// One thread reads the file. Then all threads read the payloads that the file did not cover,
    /// and finally those that only the text indexes lack.
    enum class Stage : std::uint8_t { kFile, kSavedFields, kTextFields, kDone };
    using Lock = std::unique_lock<std::mutex>;

    // These methods require mutex_. Those that take the lock release it while they work.
    [[nodiscard]] bool has_work() const;
    /// These two return whether the stage is complete.
    Result<bool> load_file_block(Lock& lock);
    Result<bool> load_payloads(Lock& lock);
    /// Moves on to the next stage that has work.
    void end_stage(Lock& lock);

    const PayloadStorage& payloads_;
    IndexValuesFile& saved_;
    index::PayloadIndex& index_;
    const std::function<void()> on_ready_;
    std::atomic<Stage> stage_{Stage::kDone};  // changes under mutex_
    std::mutex mutex_;
    std::condition_variable changed_;
    // Guarded by mutex_:
    std::vector<Slot> slots_;                              // constant while any thread is loading
    std::vector<std::unique_ptr<PayloadCursor>> cursors_;  // snapshots, one per thread
    std::size_t next_ = 0;
    std::size_t active_workers_ = 0;
    std::optional<Error> failure_;
};

}  // namespace qdrantd::segment
