// SPDX-License-Identifier: Apache-2.0
// Names in formulas (spec search.md §2.9): `$score`, `$score[1]` or a path into the payload, and
// what stands in for values that are missing. Thread safety: free functions. Errors: kBadInput for
// a name that is none.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/expression.hpp>

namespace qdrantd::model {

using FormulaVariable = std::variant<ScoreVariable, PayloadVariable>;

Result<FormulaVariable> parse_formula_variable(std::string_view text);

/// Under the canonical text of the variable; `json` is the text of its value. Where a score has
/// another default than a number, the error says so and the default was added all the same.
Status add_default(Formula& formula, const FormulaVariable& variable, std::string json);

/// Deeper expressions would make evaluation recurse without bound. `depth` of the root is 1.
/// kFormat without the place.
Status check_expression_depth(int depth);

}  // namespace qdrantd::model
