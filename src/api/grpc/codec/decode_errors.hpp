// SPDX-License-Identifier: Apache-2.0
// Builds decoding errors in the wording that Qdrant's clients expect.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

/// Reports malformed input. The client receives `text` unchanged.
inline Error malformed(std::string text) { return {ErrorCode::kFormat, std::move(text)}; }
/// Returns `Validation error in body: [<issues>]`, where `issues` begins with a field path.
Error invalid_fields(std::string_view issues);
/// Reports an out-of-range value as `Validation error in body: [<field>: <detail>]`.
Error invalid(std::string_view field, std::string_view detail);
/// Prepends `parent`, such as `points[3]`, to the field path of the error. An error that names no
/// field is returned unchanged.
Error with_parent_field(std::string_view parent, Error error);

}  // namespace qdrantd::grpc_api
