// SPDX-License-Identifier: Apache-2.0
// Decodes filters into model::Filter.
// Thread safety: all functions are stateless.
// Errors: kFormat for unknown keys and malformed conditions.
#pragma once

#include <optional>

#include <qdrantd/model/filter/filter.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::Filter> decode_filter(const JsonValue& value);
/// Decodes a single condition as the equivalent filter.
Result<model::Filter> decode_one_condition(const JsonValue& value);
/// Returns nullopt for an absent or null filter.
Result<std::optional<model::Filter>> optional_filter(const JsonValue* value);

}  // namespace qdrantd::rest
