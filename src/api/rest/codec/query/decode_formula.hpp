// SPDX-License-Identifier: Apache-2.0
// Decodes a score formula into model::Formula.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp; kBadInput for an invalid variable.
#pragma once

#include <memory>

#include <qdrantd/model/query/expression.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// `defaults` may be null. Its keys are normalized in the same way as the variables: to `$score`,
/// `$score[1]` or a canonical path.
Result<std::shared_ptr<const model::Formula>> decode_formula(const JsonValue& expression,
                                                             const JsonValue* defaults);

}  // namespace qdrantd::rest
