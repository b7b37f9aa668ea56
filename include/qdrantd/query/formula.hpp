// SPDX-License-Identifier: Apache-2.0
// Evaluates score formulas over payload values and prefetch scores. Call check_formula() once, use
// formula_inputs() to learn what to fetch, then score any number of points with one
// FormulaEvaluator.
//
// Thread safety: the free functions are pure; an evaluator belongs to one thread.
// Ownership: an evaluator borrows the formula and the schema.
// Errors: kBadInput with Qdrant's messages. A point that cannot be scored fails the whole query.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/filter/filter_eval.hpp>
#include <qdrantd/model/query/expression.hpp>

namespace qdrantd::query {

/// Performs the checks that do not depend on any point: decay parameters and empty operand lists.
Status check_formula(const model::Formula& formula);

/// The point data that a formula reads. Borrows from the formula.
struct FormulaInputs {
    struct Field {
        const model::JsonPath* key = nullptr;
        model::FieldUsage use = model::FieldUsage::kNumber;
    };
    std::vector<Field> fields;
    std::vector<const model::Filter*> conditions;

    /// The top-level payload keys that cover all fields and conditions, sorted and unique.
    [[nodiscard]] std::vector<model::JsonPath> payload_keys() const;
    /// The vector names in `has_vector` conditions, sorted and unique.
    [[nodiscard]] std::vector<std::string> vector_names() const;
};
FormulaInputs formula_inputs(const model::Formula& formula);

class FormulaEvaluator {
  public:
    /// For a field that is indexed in `schema`, only values of the index's type count, so null
    /// counts as missing. score() fails with kTimeout once `deadline` has passed.
    FormulaEvaluator(const model::Formula& formula, const model::FieldSchemas& schema,
                     Deadline deadline);
    ~FormulaEvaluator();
    FormulaEvaluator(FormulaEvaluator&&) noexcept;

    /// `scores` holds the point's score in each prefetch, or nullopt if that prefetch did not
    /// return it. The result is within the range of a float, but not yet rounded to one.
    Result<double> score(const model::PointView& point,
                         const std::vector<std::optional<float>>& scores);

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::query
