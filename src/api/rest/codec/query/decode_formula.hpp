// SPDX-License-Identifier: Apache-2.0
// Decodes a score formula into model::Formula.
// Errors: as in decode_common.hpp; kBadInput for an invalid variable.
#pragma once

#include <memory>

#include <qdrantd/model/query/expression.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// The keys of `defaults` are normalized in the same way as the variables: to `$score`,
/// `$score[1]` or a canonical path.
Result<std::shared_ptr<const model::Formula>> decode_formula(
    const JsonValue& expression, const std::optional<JsonValue>& defaults);

}  // namespace qdrantd::rest
