// SPDX-License-Identifier: Apache-2.0
// Scores by a formula over payload values and the scores of sources (spec search.md §2.9,
// new-in-1.20.md §7). How to use: check_formula() once, formula_inputs() for what to fetch, then
// one FormulaEvaluator for any number of points. Thread safety: free functions are pure; an
// evaluator has one user. Ownership: an evaluator borrows the formula and the schema. Errors:
// kBadInput with the texts of the spec; one point that cannot be scored is an error of the query.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/expression.hpp>
#include <qdrantd/model/filter/filter_eval.hpp>
#include <qdrantd/model/config/strict_mode.hpp>

namespace qdrantd::query {

/// What is wrong with it whatever the points are: ranges of decays, empty lists.
Status check_formula(const model::Formula& formula);

/// What a formula reads of points. Borrows from the formula.
struct FormulaInputs {
    struct Field {
        const model::JsonPath* key = nullptr;
        model::FieldUsage use = model::FieldUsage::kNumber;
    };
    std::vector<Field> fields;
    std::vector<const model::Filter*> conditions;

    /// The top-level keys of payloads that hold all of it, sorted and unique.
    [[nodiscard]] std::vector<model::JsonPath> payload_keys() const;
    /// The vectors whose presence conditions ask for, sorted and unique.
    [[nodiscard]] std::vector<std::string> vector_names() const;
};
FormulaInputs formula_inputs(const model::Formula& formula);

class FormulaEvaluator {
  public:
    /// `schema`: a field with an index has the values that the index holds, so null is none there.
    /// score() ends with kTimeout once `deadline` has passed.
    FormulaEvaluator(const model::Formula& formula, const model::FieldSchemas& schema,
                     Deadline deadline);
    ~FormulaEvaluator();
    FormulaEvaluator(FormulaEvaluator&&) noexcept;

    /// `scores`: of the point in each source; none where that source lacks it. The result
    /// is within the range of a float, but not yet rounded to one.
    Result<double> score(const model::PointView& point,
                         const std::vector<std::optional<float>>& scores);

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::query
