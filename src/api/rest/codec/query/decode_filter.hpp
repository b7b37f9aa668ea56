// SPDX-License-Identifier: Apache-2.0
// Decodes filters into model::Filter.
// Errors: kFormat for unknown keys and malformed conditions.
#pragma once

#include <optional>

#include <qdrantd/model/filter/filter.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

Result<model::Filter> decode_filter(const JsonValue& value);
/// Decodes a single condition as the equivalent filter.
Result<model::Filter> decode_one_condition(const JsonValue& value);
/// Decodes a condition on the payload field that `key` names: a match, a range, a geo area or a
/// count.
Result<model::FieldCondition> decode_field_condition(const JsonValue& value, const JsonValue& key);

}  // namespace qdrantd::rest
