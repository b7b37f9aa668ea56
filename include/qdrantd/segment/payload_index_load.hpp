// SPDX-License-Identifier: Apache-2.0
// Builds the payload indexes of a freshly opened segment from its stored payloads, on any number of
// threads and concurrently with writes (decision 0035). Call begin() before the first write, then
// load_some() until is_done(). A read for which is_needed_for() is true must wait until then; the
// writer calls finish_for().
//
// Thread safety: all methods except begin() are thread-safe.
// Ownership: borrows the payload storage and the index.
// Errors: those of the store. The segment must be reopened after an error.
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
    /// `on_done` runs as soon as the indexes can be queried, before any waiter wakes up.
    PayloadIndexLoad(const PayloadStorage& payloads, index::PayloadIndex& index,
                     std::function<void()> on_done);
    ~PayloadIndexLoad();

    /// `slots` must be ascending. Without indexed fields, no payload has to be read.
    void begin(std::vector<Slot> slots, bool has_fields);
    [[nodiscard]] bool is_done() const { return done_.load(std::memory_order_acquire); }
    /// Whether the request refers to a field whose index is still loading.
    [[nodiscard]] bool is_needed_for(const model::ReferencedFields& fields) const;
    /// Does about 10 ms of work. Returns false if nothing is left for this thread.
    Result<bool> load_some();
    /// Loads the remaining payloads and waits for the other loading threads.
    Status finish();
    /// Calls finish() if the filter refers to a field whose index is still loading.
    Status finish_for(const model::Filter& filter);

  private:
    struct Part;
    std::optional<Part> claim_part();
    Status load(Part& part);
    void complete_part(Part part, const Status& loaded);

    const PayloadStorage& payloads_;
    index::PayloadIndex& index_;
    const std::function<void()> on_done_;
    std::atomic<bool> done_{true};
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
