// SPDX-License-Identifier: Apache-2.0
// A growing HNSW graph and its indexing progress. Background threads call index_pending(), which
// claims slot ranges in order and inserts them. If many slots are pending, the threads instead
// cooperate on one index::BulkBuild, which is committed to the graph at its end. A search reads
// indexed_end() first, searches the graph for the slots below it and scans the rest.
//
// Thread safety: all methods are thread-safe.
// Ownership: owns the graph and borrows the vectors.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>

#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {

/// Decides when a bulk build pays off, given that it also reprocesses the indexed slots. While
/// slots keep arriving, the backlog must reach half the indexed slots, because another build would
/// soon follow. Once they have stopped arriving, a quarter suffices.
class BulkBuildPolicy {
  public:
    /// The pending slots are [next, end).
    bool is_due(std::size_t indexed, Slot next, Slot end);

  private:
    Slot end_ = 0;   // as of the previous call
    Slot next_ = 0;  // as of the call that first saw the current end_
};

class VectorGraph {
  public:
    VectorGraph(const index::HnswOptions& options, const vec::VectorStorage& rows);
    /// Wraps a loaded or compacted graph that contains all slots below `indexed_end`.
    VectorGraph(const index::HnswOptions& options, std::unique_ptr<index::HnswIndex> index,
                Slot indexed_end);

    [[nodiscard]] const index::HnswOptions& options() const { return options_; }
    [[nodiscard]] const index::HnswIndex& index() const { return *index_; }
    /// See HnswIndex.
    void set_quantization(const index::QuantizationOptions& quantization) {
        index_->set_quantization(quantization);
    }
    std::size_t quantize_some(std::size_t limit) const { return index_->quantize_some(limit); }
    Result<bool> spill_some(const std::string& directory) { return index_->spill_some(directory); }
    Result<bool> restore_some() { return index_->restore_some(); }
    /// All slots below the result are indexed or need no indexing.
    [[nodiscard]] Slot indexed_end() const;
    /// Indexes up to `limit` of the slots below `end` that `is_indexable` accepts. Returns the
    /// number of slots processed or, in a bulk build, the equivalent work. Blocks while the graph
    /// is paused.
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& is_indexable);

    /// Prevents index_pending() from changing the graph during the object's lifetime.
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
    /// Returns the current bulk build, starting one if it is due, or null.
    std::shared_ptr<Batch> batch(Slot end, const std::function<bool(Slot)>& is_indexable);
    std::size_t work_on(const std::shared_ptr<Batch>& batch, std::size_t limit);
    void commit_batch(const std::shared_ptr<Batch>& batch);

    const index::HnswOptions options_;
    const std::unique_ptr<index::HnswIndex> index_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    Slot next_ = 0;             // the first unclaimed slot
    std::set<Slot> in_flight_;  // the first slot of each unfinished claim
    std::size_t pauses_ = 0;
    std::shared_ptr<Batch> batch_;
    bool changing_batch_ = false;       // a thread is starting or committing a bulk build
    bool bulk_build_disabled_ = false;  // a bulk build has failed
    BulkBuildPolicy bulk_policy_;
};

}  // namespace qdrantd::segment
