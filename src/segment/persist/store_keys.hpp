// SPDX-License-Identifier: Apache-2.0
// Encodes a segment's keys and values in the shard's store (docs/formats/segment.md).
// Errors: decoding returns kFormat for malformed bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::segment {

/// The key range [begin, end) of segment `number`, in any column family.
std::string segment_begin(std::uint32_t number);
std::string segment_end(std::uint32_t number);

std::string point_key(std::uint32_t number, const model::PointId& id);
std::string slot_key(std::uint32_t number, Slot slot);
Result<model::PointId> point_of_key(std::string_view key);
Result<Slot> slot_of_key(std::string_view key);

/// A value in the points column family.
struct PointValue {
    Slot slot = kNoSlot;
    std::uint64_t version = 0;
    std::vector<std::string> vectors;  // the stored names of the point's vectors
};
std::string encode_point_value(const PointValue& value);
/// A partially decoded PointValue. Most points have the same vectors, so decoding the names can
/// usually be skipped.
struct PointRow {
    Slot slot = kNoSlot;
    std::uint64_t version = 0;
    std::string_view vectors;  // for decode_vector_names(); a view into the value
};
Result<PointRow> view_point_value(std::string_view bytes);
Result<std::vector<std::string>> decode_vector_names(std::string_view bytes);

}  // namespace qdrantd::segment
