// SPDX-License-Identifier: Apache-2.0
// A growing HNSW graph and the account of what is linked in it. Threads claim ranges of slots in
// order, link them and hand them back; all slots below indexed_end() are linked, the rest is the tail
// that searches scan. Where much is left beside what was linked, they work on all of it together
// (index::BulkBuild), which joins the graph at the end. How to use: index_pending() from background threads;
// a search reads indexed_end() first, then searches the graph for slots below it and scans from there.
// Thread safety: all methods. Ownership: owns the graph, borrows the rows.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>

#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {

/// When so many slots wait that linking all together pays: a batch works on the linked ones, too.
/// While slots keep coming it waits for half as many as are linked, since it would soon begin anew;
/// once they have stopped, for a quarter. Thread safety: none.
class BulkBuildPolicy {
  public:
    /// `next`: the first slot that waits; `end`: behind the last.
    bool is_due(std::size_t linked, Slot next, Slot end);

  private:
    Slot end_ = 0;   // when last asked
    Slot next_ = 0;  // when `end_` was seen first
};

class VectorGraph {
  public:
    VectorGraph(const index::HnswOptions& options, const vec::VectorStorage& rows);
    /// A graph that was loaded and has everything below `indexed_end`.
    VectorGraph(const index::HnswOptions& options, std::unique_ptr<index::HnswIndex> index,
                Slot indexed_end);

    [[nodiscard]] const index::HnswOptions& options() const { return options_; }
    [[nodiscard]] const index::HnswIndex& index() const { return *index_; }
    /// See HnswIndex.
    void set_quantization(const index::QuantizationOptions& codes) { index_->set_quantization(codes); }
    std::size_t quantize_some(std::size_t limit) const { return index_->quantize_some(limit); }
    /// Slots below are linked, or need no link.
    [[nodiscard]] Slot indexed_end() const;
    /// Links up to `limit` of the slots below `end` that `wanted` accepts; returns how many slots
    /// it dealt with, or did as much work for. Waits while the graph is paused.
    std::size_t index_pending(std::size_t limit, Slot end, const std::function<bool(Slot)>& wanted);

    /// Keeps index_pending() from changing the graph as long as it lives.
    class Pause {
      public:
        explicit Pause(VectorGraph& graph);
        ~Pause();
        Pause(const Pause&) = delete;
        Pause& operator=(const Pause&) = delete;

      private:
        VectorGraph& graph_;
    };

  private:
    struct Claim {
        Slot begin = 0;
        Slot end = 0;
    };
    struct Batch {
        std::shared_ptr<index::BulkBuild> build;
        Claim claim;
    };
    Claim claim(std::size_t limit, Slot end);
    void finish(Claim claim);
    /// The batch to work on, begun where it is time for one; or nothing.
    std::shared_ptr<Batch> batch(Slot end, const std::function<bool(Slot)>& wanted);
    std::size_t work_on(const std::shared_ptr<Batch>& batch, std::size_t limit);
    void commit_batch(const std::shared_ptr<Batch>& batch);

    const index::HnswOptions options_;
    const std::unique_ptr<index::HnswIndex> index_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    Slot next_ = 0;             // not claimed yet
    std::set<Slot> in_flight_;  // begins of unfinished claims
    std::size_t pauses_ = 0;
    std::shared_ptr<Batch> batch_;
    bool changing_batch_ = false;  // a thread begins one, or takes it over
    bool bulk_build_disabled_ = false;  // a batch was not possible
    BulkBuildPolicy timing_;
};

}  // namespace qdrantd::segment
