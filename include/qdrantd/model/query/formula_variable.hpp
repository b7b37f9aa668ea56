// SPDX-License-Identifier: Apache-2.0
// The variables of formulas (`$score`, `$score[1]` or a payload path) and their defaults.
// Errors: kBadInput for an invalid name.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/expression.hpp>

namespace qdrantd::model {

using FormulaVariable = std::variant<ScoreVariable, PayloadVariable>;

Result<FormulaVariable> parse_formula_variable(std::string_view text);

/// Stores `json` under the canonical name of the variable. If the default of a score is not a
/// number, returns an error but still stores the default.
Status add_default(Formula& formula, const FormulaVariable& variable, std::string json);

/// Bounds the recursion of evaluation. The root has `depth` 1.
/// Errors: kFormat, to which the caller adds the location.
Status check_expression_depth(int depth);

}  // namespace qdrantd::model
