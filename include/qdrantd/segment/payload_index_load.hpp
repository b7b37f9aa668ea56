// SPDX-License-Identifier: Apache-2.0
// Reads the payloads that a segment had when it was opened into its payload indexes, by as many
// threads as come, while others write (docs/decisions/0035). How to use: begin() before the first
// write, then load_some() until is_done(). A read that is_needed_for() of waits until then; a writer
// calls finish_for(). Thread safety: all methods but begin(). Ownership: borrows what it is made
// with. Errors: those of the store; the segment is to be opened anew then.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/query/referenced_fields.hpp>

namespace qdrantd::segment {

class PayloadCursor;
class PayloadStorage;

class PayloadIndexLoad {
  public:
    /// `on_done` runs once the indexes answer, before anybody is told.
    PayloadIndexLoad(const PayloadStorage& payloads, index::PayloadIndex& index,
                   std::function<void()> on_done);
    ~PayloadIndexLoad();

    /// `slots` ascend. `by_fields`: there are any; else nothing has to be read.
    void begin(std::vector<Slot> slots, bool by_fields);
    [[nodiscard]] bool is_done() const { return done_.load(std::memory_order_acquire); }
    /// Whether a field that is loading matters to the answer.
    [[nodiscard]] bool is_needed_for(const model::ReferencedFields& asked) const;
    /// Some ten milliseconds of it. False: nothing is left for this thread.
    Result<bool> load_some();
    /// Loads what is left, and waits for the threads that are at the rest.
    Status finish();
    /// The same where the filter asks for it.
    Status finish_for(const model::Filter& filter);

  private:
    struct Part;
    std::optional<Part> take();
    Status load(Part& part);
    void give_back(Part part, const Status& loaded);

    const PayloadStorage& payloads_;
    index::PayloadIndex& index_;
    const std::function<void()> on_done_;
    std::atomic<bool> done_{true};
    std::mutex mutex_;
    std::condition_variable changed_;
    // Guarded by mutex_:
    std::vector<Slot> slots_;                              // constant while somebody loads
    std::vector<std::unique_ptr<PayloadCursor>> cursors_;  // see no later write; one a thread
    std::size_t next_ = 0;
    std::size_t active_workers_ = 0;
    std::optional<Error> failure_;
};

}  // namespace qdrantd::segment
