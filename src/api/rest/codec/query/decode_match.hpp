// SPDX-License-Identifier: Apache-2.0
// Decodes a condition on one payload field: match, range, geo area or values count.
// Thread safety: the function is stateless.
// Errors: as in decode_filter.hpp.
#pragma once

#include <qdrantd/model/filter/filter.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// REQUIRES: `value` is an object with the field `key`.
Result<model::Condition> decode_field_condition(const JsonValue& value);

}  // namespace qdrantd::rest
