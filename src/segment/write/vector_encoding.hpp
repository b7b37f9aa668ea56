// SPDX-License-Identifier: Apache-2.0
// A vector of any kind as bytes, as effects have it (docs/formats/effect.md). Thread safety: free
// functions. Errors: kFormat for bytes that nobody wrote; counts are checked against the bytes left
// before anything is sized by them.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::segment {

void append_vector(const model::VectorValue& value, std::string& out);
/// Takes it off the front of `in`.
Result<model::VectorValue> take_vector(std::string_view& in);

}  // namespace qdrantd::segment
