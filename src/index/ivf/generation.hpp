// SPDX-License-Identifier: Apache-2.0
// The lists of one set of centroids, and their maintenance: inserts fill the buffer, a full buffer
// becomes a run, runs of similar size are merged, and the probe count is calibrated.
// Thread safety: none. Searches use copies of version().
// Errors: a failed step leaves the version intact and can be retried.
#pragma once

#include "index/ivf/list_search.hpp"
#include "index/ivf/trainer.hpp"

namespace qdrantd::index::ivf {

class Generation {
  public:
    /// Creates empty lists. The buffer takes at most `buffer_bytes`.
    Generation(std::shared_ptr<const Centroids> centroids, FileNames& names,
               std::size_t buffer_bytes);
    static Result<std::unique_ptr<Generation>> load(const vec::VectorStorage& rows, Slot slots,
                                                    const std::vector<IvfFile>& files,
                                                    FileNames& names, std::size_t buffer_bytes);

    [[nodiscard]] const Version& version() const { return version_; }
    [[nodiscard]] Slot end() const { return version_.buffer->end(); }
    [[nodiscard]] std::uint32_t vectors() const { return flushed_ + buffered_; }
    /// Whether so many vectors have arrived that new centroids are due.
    [[nodiscard]] bool is_outgrown() const;
    [[nodiscard]] bool needs_calibration() const;
    /// Whether step() has work if the slots end at `slots`.
    [[nodiscard]] bool has_work(Slot slots) const;
    /// Works for a few milliseconds. REQUIRES: has_work(slots).
    Status step(Slot slots, const SlotPredicate& is_indexable);

    /// See IvfIndex.
    Result<std::vector<IvfFile>> save(bool flush);
    [[nodiscard]] bool uses(const std::string& file_name) const;

  private:
    /// Rewrites the runs [first, last) as one.
    struct Merge {
        RunWriter writer;
        std::size_t first = 0;
        std::size_t last = 0;
        // The next extent to copy.
        std::size_t list = 0;
        std::size_t run = first;
        std::uint64_t position = 0;
    };
    /// Searches for stored vectors with far more probes than needed, and records in which of the
    /// probes their neighbours turn up.
    struct Calibration {
        std::size_t probes = 0;
        std::size_t queries = 0;
        std::vector<std::uint32_t> found_in;
    };

    [[nodiscard]] std::shared_ptr<EntryBuffer> new_buffer(Slot begin) const;
    Status insert(Slot slots, const SlotPredicate& is_indexable);
    Status flush_buffer();
    /// Returns how many of the newest runs should be merged, or 0.
    [[nodiscard]] std::size_t runs_to_merge(Slot slots) const;
    Status merge(Slot slots, const SlotPredicate& is_indexable);
    Status calibrate(const SlotPredicate& is_indexable);

    FileNames& names_;
    const std::size_t buffer_bytes_;
    Version version_;
    Random random_;
    // These count the vectors that were ever inserted, including those that merges have dropped.
    std::uint32_t flushed_ = 0;
    std::uint32_t buffered_ = 0;
    std::uint32_t calibrated_ = 0;  // vectors() at the last calibration.
    std::size_t steps_ = 0;
    std::unique_ptr<Merge> merge_;
    Calibration calibration_;
    std::shared_ptr<ExtentFile> state_file_;
    std::string saved_state_;
};

}  // namespace qdrantd::index::ivf
