// SPDX-License-Identifier: Apache-2.0
// The binary form of the values at one path of a payload (docs/formats/segment.md).
#pragma once

#include <string>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

namespace qdrantd::index {

/// Returns the bytes with which the records of a field begin, up to the sequence number.
std::string value_record_prefix(const SavedField& field);

void encode_path_values(const model::PathValues& values, ByteWriter& out);
/// Returns false for malformed input, and for values that JSON cannot express. The strings of `out`
/// borrow from the input.
[[nodiscard]] bool decode_path_values(ByteReader& in, model::PathValues& out);

}  // namespace qdrantd::index
