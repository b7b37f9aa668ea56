// SPDX-License-Identifier: Apache-2.0
// The points file records the slot of every point as of one mutation. Loading it and replaying the
// log from there is ten times faster than reading the points from the store, which is the fallback
// if there is no usable file. docs/formats/segment.md describes the format.
#pragma once

#include "segment/points/point_table.hpp"

namespace qdrantd::segment {

inline constexpr std::string_view kPointsFilePrefix = "points-";

struct PointsFile {
    SegmentManifest::File file;
    OpSeq seq;  // the last mutation that it covers
};

/// Writes the points of `view` to a new file, in pieces so that memory stays bounded.
Result<PointsFile> write_points_file(const std::string& directory, std::string name,
                                     const PointTable& points, const ReadView& view,
                                     const VectorColumnSet& vectors);

/// Decodes the content of a points file, which it borrows.
class PointsFileReader {
  public:
    struct Header {
        OpSeq seq;
        Slot slots = 0;
        std::vector<std::string> vectors;  // stored names
    };
    struct Row {
        Slot slot = kNoSlot;
        std::uint64_t version = 0;
        model::PointId id;
        std::string_view mask;
        /// Whether the point has Header::vectors[i].
        [[nodiscard]] bool has_vector(std::size_t i) const {
            return (static_cast<unsigned>(mask[i / 8]) >> (i % 8) & 1U) != 0;
        }
    };

    explicit PointsFileReader(std::string_view content) : rest_(content) {}
    /// Call this first.
    Result<Header> read_header();
    [[nodiscard]] bool at_end() const { return rest_.empty(); }
    /// The rows are in id order.
    Result<Row> read_row();

  private:
    std::string_view rest_;
    std::size_t mask_bytes_ = 0;
};

}  // namespace qdrantd::segment
