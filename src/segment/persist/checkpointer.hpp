// SPDX-License-Identifier: Apache-2.0
// Writes the checkpoints of a segment and removes the files that they supersede. The methods
// implement those of the same names in segment.hpp.
// Thread safety: checkpoint() and release_files() are serialized internally.
#pragma once

#include <mutex>
#include <optional>

#include <qdrantd/segment/segment.hpp>

#include "segment/persist/points_file.hpp"
#include "segment/points/indexed_payloads.hpp"

namespace qdrantd::segment {

/// Whether a file can be rebuilt: a vector index, quantized vectors, index values or points.
bool is_derived_file(std::string_view name);

class Checkpointer {
  public:
    Checkpointer(const SegmentOptions& options, const PointTable& points,
                 const VectorColumns& vectors, IndexedPayloads& payloads)
        : options_(options), points_(points), vectors_(vectors), payloads_(payloads) {}

    /// Adopts the points file from which the segment was opened.
    void set_points_file(std::optional<PointsFile> file) { points_file_ = std::move(file); }
    [[nodiscard]] std::optional<OpSeq> points_file_seq() const {
        return points_file_ ? std::optional(points_file_->seq) : std::nullopt;
    }
    Result<SegmentManifest> checkpoint(bool stopping, std::uint64_t logged);
    void release_files(const SegmentManifest& durable);

  private:
    Status save_graphs(bool stopping) const;
    Status save_index_values();
    /// Replaces the points file if a new one is due.
    Status save_points(const ReadView& view, const VectorColumnSet& set, bool stopping,
                       std::uint64_t logged);
    /// Whether a file that the manifest does not list may still be in use.
    [[nodiscard]] bool may_use(const std::string& file) const;

    const SegmentOptions& options_;
    const PointTable& points_;
    const VectorColumns& vectors_;
    IndexedPayloads& payloads_;
    std::mutex mutex_;
    std::optional<PointsFile> points_file_;
    std::uint64_t points_file_number_ = 0;
};

}  // namespace qdrantd::segment
