// SPDX-License-Identifier: Apache-2.0
// Formulas of queries (spec search.md §2.9, new-in-1.20.md §7) into model::Formula. Thread safety:
// free functions. Errors: as decode_common.hpp; kBadInput for a variable that is none.
#pragma once

#include <memory>

#include <qdrantd/model/query/expression.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// `defaults` may be null. Its keys become the text that the variables they stand for have, too:
/// `$score`, `$score[1]` or a path in canonical form.
Result<std::shared_ptr<const model::Formula>> decode_formula(const JsonValue& expression,
                                                             const JsonValue* defaults);

}  // namespace qdrantd::rest
