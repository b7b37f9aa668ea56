// SPDX-License-Identifier: Apache-2.0
// Owns the disk-resident index (index::IvfIndex) of one dense column, and decides whether the
// column builds that index instead of its HNSW graph (docs/decisions/0046-disk-resident-index.md).
//
// Call load() first if there is a checkpoint, index_pending() from background threads while
// pending() is nonzero, and save() followed by list() at checkpoints.
//
// Thread safety: all methods are thread-safe, but only one checkpoint may run at a time.
// Ownership: owns the index and its files. The vectors must outlive it and its readers.
// Errors: save() returns those of storage/file.hpp. Other errors are logged, and the index is
// rebuilt or the work is retried.
#pragma once

#include <mutex>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/index/ivf_index.hpp>

#include "segment/columns/vector_column.hpp"

namespace qdrantd::segment {

inline constexpr std::string_view kDiskIndexFilePrefix = "ivf-";

class DiskIndex {
  public:
    /// `selected` is the result of model::selects_disk_index().
    DiskIndex(const ColumnOptions& column, const vec::VectorStorage& rows, bool selected);

    /// Whether the column builds this index, and not its graph.
    [[nodiscard]] bool is_active() const { return state_.read()->is_active(); }
    /// `changes_graph` tells whether the new configuration would rebuild the graph.
    void configure(bool selected, bool changes_graph);
    /// Makes the choice of `source`, which belongs to the segment that this one replaces.
    void inherit_choice(const DiskIndex& source);
    /// An inactive index still exists while it serves searches for a graph that is being built.
    [[nodiscard]] bool exists() const { return current() != nullptr; }
    void drop_if_inactive();

    /// The reader is empty if there is no index.
    [[nodiscard]] index::IvfReader reader() const;
    [[nodiscard]] Slot indexed_end() const { return reader().indexed_end(); }
    [[nodiscard]] index::IvfIndex::Stats stats() const;
    /// Logs that a file could not be read, after which the index is empty and gets rebuilt.
    void report_read_error(const Error& error) const;

    /// See index::IvfIndex::index_pending(). Waits for the slice of any other thread.
    std::size_t index_pending(std::size_t limit, Slot end, const std::function<bool(Slot)>& wanted);
    /// Returns 0 for a while after a failed write, so that the indexer does not spin.
    [[nodiscard]] std::size_t pending(Slot end) const;

    // --- files ---
    /// `has_graph` tells whether the checkpoint has a graph that fits the configuration.
    void load(const SegmentManifest& manifest, bool has_graph);
    /// With `always`, also writes the newest entries, which are otherwise indexed again after a
    /// restart. After an error, list() keeps listing the previous files.
    Status save(bool always);
    void list(SegmentManifest& manifest) const;
    [[nodiscard]] bool may_use(const std::string& file) const;

  private:
    struct State {
        bool selected = false;
        /// The settings selected this index when a graph was saved under them. That graph comes
        /// from a version that ignored the settings, so nobody has asked to replace it.
        bool keeps_graph = false;
        std::shared_ptr<index::IvfIndex> index;
        Deadline retry = Deadline::at(TimePoint::min());
        [[nodiscard]] bool is_active() const { return selected && !keeps_graph; }
    };
    [[nodiscard]] std::shared_ptr<index::IvfIndex> current() const { return state_.read()->index; }
    /// Creates the index on first use. Returns null if no indexing may be done now.
    std::shared_ptr<index::IvfIndex> index_to_build();

    const index::IvfOptions options_;
    const vec::VectorStorage& storage_;
    Guarded<State> state_;
    /// The index turns a second worker away at once, which would make that worker spin.
    std::mutex work_mutex_;
    std::vector<index::IvfFile> saved_;  // owned by the checkpointer
};

}  // namespace qdrantd::segment
