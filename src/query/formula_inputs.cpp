// SPDX-License-Identifier: Apache-2.0
// Static analysis of formulas: validation, and the inputs that they read.
#include <set>

#include <fmt/core.h>

#include <qdrantd/query/formula.hpp>

namespace qdrantd::query {

namespace {

Error invalid(std::string_view problem) {
    return {ErrorCode::kBadInput, fmt::format("Validation failed: {}", problem)};
}

/// Calls `visit` for an expression and all its subexpressions. Stops at the first error.
template <typename Visit>
Status for_each_expression(const model::Expression& expression, const Visit& visit) {
    QD_TRY(visit(expression));
    const auto inner = [&](const model::ExpressionPtr& part) {
        return part ? for_each_expression(*part, visit) : Status();
    };
    const auto& node = expression.node;
    if (const auto* list = std::get_if<model::ListExpression>(&node)) {
        for (const auto& part : list->parts)
            QD_TRY(for_each_expression(part, visit));
    }
    if (const auto* unary = std::get_if<model::UnaryExpression>(&node)) QD_TRY(inner(unary->of));
    if (const auto* division = std::get_if<model::Division>(&node)) {
        QD_TRY(inner(division->left));
        QD_TRY(inner(division->right));
    }
    if (const auto* power = std::get_if<model::Power>(&node)) {
        QD_TRY(inner(power->base));
        QD_TRY(inner(power->exponent));
    }
    if (const auto* decay = std::get_if<model::Decay>(&node)) {
        QD_TRY(inner(decay->x));
        QD_TRY(inner(decay->target));
    }
    return {};
}

Status check_decay(const model::Decay& decay) {
    const double midpoint = decay.midpoint;
    if (decay.kind == model::Decay::Kind::kLinear) {
        if (!(midpoint >= 0 && midpoint <= 1)) {
            return invalid(fmt::format(
                "Linear decay midpoint should be in the range [0.0, 1.0], got {}.", midpoint));
        }
    } else if (!(midpoint > 0 && midpoint < 1)) {
        return invalid(
            fmt::format("Decay midpoint should be in the range (0.0, 1.0), got {}.", midpoint));
    }
    if (!(decay.scale > 0))
        return invalid(
            fmt::format("Decay scale should be non-zero positive, got {}.", decay.scale));
    return {};
}

Status check_expression(const model::Expression& expression) {
    using Kind = model::ListExpression::Kind;
    if (const auto* decay = std::get_if<model::Decay>(&expression.node)) return check_decay(*decay);
    const auto* list = std::get_if<model::ListExpression>(&expression.node);
    if (list == nullptr || !list->parts.empty()) return {};
    if (list->kind == Kind::kMax) return invalid("`max` needs at least one operand");
    if (list->kind == Kind::kMin) return invalid("`min` needs at least one operand");
    return {};
}

model::JsonPath top_key(const model::JsonPath& path) {
    return model::JsonPath::key(std::get<model::JsonPath::Key>(path.steps().front()).name);
}

/// Collects the payload keys and vector names that a filter reads.
struct FilterReads {
    std::set<model::JsonPath>* keys;
    std::set<std::string>* vectors;

    void add(const model::Filter& filter) const {
        for (const auto* clause : {&filter.must, &filter.should, &filter.must_not})
            add(*clause);
        if (filter.min_should) add(filter.min_should->conditions);
    }
    void operator()(const model::HasIdCondition& /*condition*/) const {}
    void operator()(const model::SliceCondition& /*condition*/) const {}
    void operator()(const model::HashRangesCondition& /*condition*/) const {}
    void operator()(const model::HasVectorCondition& condition) const {
        vectors->insert(condition.name);
    }
    void operator()(const model::SubFilter& condition) const { add(*condition.filter); }
    void operator()(const auto& condition) const { keys->insert(top_key(condition.key)); }

  private:
    void add(const std::vector<model::Condition>& clause) const {
        for (const auto& condition : clause)
            std::visit(*this, condition);
    }
};

}  // namespace

Status check_formula(const model::Formula& formula) {
    return for_each_expression(formula.root, check_expression);
}

FormulaInputs formula_inputs(const model::Formula& formula) {
    using Use = model::FieldUsage;
    FormulaInputs inputs;
    const auto visit = [&inputs](const model::Expression& expression) -> Status {
        const auto& node = expression.node;
        if (const auto* number = std::get_if<model::PayloadVariable>(&node))
            inputs.fields.push_back({&number->key, Use::kNumber});
        if (const auto* distance = std::get_if<model::GeoDistance>(&node))
            inputs.fields.push_back({&distance->to, Use::kGeoPoint});
        if (const auto* datetime = std::get_if<model::DatetimeVariable>(&node))
            inputs.fields.push_back({&datetime->key, Use::kDatetime});
        if (const auto* condition = std::get_if<model::ConditionValue>(&node))
            inputs.conditions.push_back(condition->filter.get());
        return {};
    };
    ignore_result(for_each_expression(formula.root, visit), "the visitor never fails");
    return inputs;
}

std::vector<model::JsonPath> FormulaInputs::payload_keys() const {
    std::set<model::JsonPath> keys;
    std::set<std::string> vectors;
    for (const auto& field : fields)
        keys.insert(top_key(*field.key));
    for (const auto* filter : conditions)
        FilterReads{&keys, &vectors}.add(*filter);
    return {keys.begin(), keys.end()};
}

std::vector<std::string> FormulaInputs::vector_names() const {
    std::set<model::JsonPath> keys;
    std::set<std::string> vectors;
    for (const auto* filter : conditions)
        FilterReads{&keys, &vectors}.add(*filter);
    return {vectors.begin(), vectors.end()};
}

}  // namespace qdrantd::query
