// SPDX-License-Identifier: Apache-2.0
// What is wrong with a message, in the words that clients know (spec data.md §1.3, §6).
// Thread safety: free functions.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

/// Something that cannot be read; told as it is.
inline Error malformed(std::string text) { return {ErrorCode::kFormat, std::move(text)}; }
/// `Validation error in body: [<issues>]`, where `issues` begins with the path of a field.
Error invalid_fields(std::string_view issues);
/// A value outside of its range: `Validation error in body: [<field>: <detail>]`.
Error invalid(std::string_view field, std::string_view detail);
/// The error of a field in `parent`, such as `points[3]`. Errors that name no field stay as they
/// are.
Error with_parent_field(std::string_view parent, Error error);

}  // namespace qdrantd::rpc
