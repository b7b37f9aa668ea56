// SPDX-License-Identifier: Apache-2.0
// Encodes a vector of any kind as it appears in mutations (docs/formats/mutation.md).
// Thread safety: pure functions.
// Errors: kFormat for malformed bytes. Counts are checked against the remaining input before they
// are used to allocate memory.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::segment {

void append_vector(const model::VectorValue& value, std::string& out);
/// Decodes a vector and removes it from the front of `in`.
Result<model::VectorValue> take_vector(std::string_view& in);
/// The same, but reuses the memory of `out` if both are dense vectors of the same dimension.
Status take_vector(std::string_view& in, model::VectorValue& out);

}  // namespace qdrantd::segment
