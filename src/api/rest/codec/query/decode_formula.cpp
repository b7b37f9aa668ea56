// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_formula.hpp"

#include <qdrantd/model/query/formula_variable.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::string_view kExpectedExpression =
    "Expected some form of expression, which can be a number, a variable, a condition, or an "
    "operation (like {\"sum\": [...]})";

Result<model::Expression> decode_expression(const JsonValue& value, int depth);

/// An operation that is being decoded, and its depth in the formula.
struct Operation {
    int depth;
    model::Expression expression = {};
};

struct Operand {
    int depth;  // of its operation
    model::ExpressionPtr& expression;
};

Status read_operand(const JsonValue& value, Operand& operand) {
    QD_ASSIGN(auto expression, decode_expression(value, operand.depth + 1));
    operand.expression = std::make_shared<const model::Expression>(std::move(expression));
    return {};
}

template <model::ListExpression::Kind kKind>
Status read_list(const JsonValue& value, Operation& operation) {
    if (!value.is(JsonKind::kArray)) return value.wrong_type("a list of expressions");
    model::ListExpression list{kKind, {}};
    list.parts.reserve(value.size());
    for (const auto& element : value.elements()) {
        QD_ASSIGN(list.parts.emplace_back(), decode_expression(element, operation.depth + 1));
    }
    operation.expression.node = std::move(list);
    return {};
}

template <model::UnaryExpression::Kind kKind>
Status read_unary(const JsonValue& value, Operation& operation) {
    auto& unary = operation.expression.node.emplace<model::UnaryExpression>();
    unary.kind = kKind;
    Operand operand{operation.depth, unary.of};
    return read_operand(value, operand);
}

template <model::Decay::Kind kKind>
Status read_decay(const JsonValue& value, Operation& operation) {
    auto& decay = operation.expression.node.emplace<model::Decay>();
    decay.kind = kKind;
    Operand x{operation.depth, decay.x}, target{operation.depth, decay.target};
    return read_object(value, "struct DecayParamsExpression",
                       {{"x", x, read_operand, kRequired},
                        {"target", target, read_operand},
                        {"scale", decay.scale},
                        {"midpoint", decay.midpoint}});
}

Status read_division(const JsonValue& value, Operation& operation) {
    auto& division = operation.expression.node.emplace<model::Division>();
    Operand left{operation.depth, division.left}, right{operation.depth, division.right};
    return read_object(value, "struct DivParams",
                       {{"left", left, read_operand, kRequired},
                        {"right", right, read_operand, kRequired},
                        {"by_zero_default", division.by_zero_default}});
}

Status read_power(const JsonValue& value, Operation& operation) {
    auto& power = operation.expression.node.emplace<model::Power>();
    Operand base{operation.depth, power.base}, exponent{operation.depth, power.exponent};
    return read_object(
        value, "struct PowParams",
        {{"base", base, read_operand, kRequired}, {"exponent", exponent, read_operand, kRequired}});
}

Status read_geo_distance(const JsonValue& value, Operation& operation) {
    auto& distance = operation.expression.node.emplace<model::GeoDistance>();
    return read_object(
        value, "struct GeoDistanceParams",
        {{"origin", distance.origin, decode_geo_point, kRequired}, {"to", distance.to, kRequired}});
}

Status read_datetime_constant(const JsonValue& value, Operation& operation) {
    QD_ASSIGN(const auto micros, decode_datetime(value));
    operation.expression.node = model::DatetimeConstant{micros};
    return {};
}

Status read_datetime_key(const JsonValue& value, Operation& operation) {
    return read_value(value, operation.expression.node.emplace<model::DatetimeVariable>().key);
}

/// Returns false if the object names no operation.
Result<bool> read_operation(const JsonValue& value, Operation& operation) {
    using enum model::ListExpression::Kind;
    using enum model::UnaryExpression::Kind;
    using enum model::Decay::Kind;
    return read_variant(value, "an expression",
                        {{"sum", operation, read_list<kSum>},
                         {"mult", operation, read_list<kMult>},
                         {"max", operation, read_list<kMax>},
                         {"min", operation, read_list<kMin>},
                         {"neg", operation, read_unary<kNeg>},
                         {"abs", operation, read_unary<kAbs>},
                         {"sqrt", operation, read_unary<kSqrt>},
                         {"exp", operation, read_unary<kExp>},
                         {"log10", operation, read_unary<kLog10>},
                         {"ln", operation, read_unary<kLn>},
                         {"acosh", operation, read_unary<kAcosh>},
                         {"lin_decay", operation, read_decay<kLinear>},
                         {"exp_decay", operation, read_decay<kExponential>},
                         {"gauss_decay", operation, read_decay<kGauss>},
                         {"div", operation, read_division},
                         {"pow", operation, read_power},
                         {"geo_distance", operation, read_geo_distance},
                         {"datetime", operation, read_datetime_constant},
                         {"datetime_key", operation, read_datetime_key}});
}

/// Guesses from its first key whether an object is a condition or a filter.
bool may_be_condition(const JsonValue& object) {
    constexpr std::array<std::string_view, 11> kKeys{
        "key",    "is_empty", "is_null", "has_id",   "has_vector", "slice",
        "nested", "must",     "should",  "must_not", "min_should"};
    const auto first = object.members();
    return first.empty() || std::find(kKeys.begin(), kKeys.end(), first->key()) != kKeys.end();
}

// NOLINTNEXTLINE(misc-no-recursion): check_expression_depth() bounds it.
Result<model::Expression> decode_expression(const JsonValue& value, int depth) {
    if (const auto bounded = model::check_expression_depth(depth); !bounded.ok()) {
        return value.fail(bounded.error().message);
    }
    if (value.is(JsonKind::kInteger) || value.is(JsonKind::kFloat)) {
        QD_ASSIGN(const auto number, value.number());
        return model::Expression{number};
    }
    if (value.is(JsonKind::kString)) {
        QD_ASSIGN(const auto text, value.string());
        QD_ASSIGN(auto variable, model::parse_formula_variable(text));
        return std::visit(
            [](auto& alternative) { return model::Expression{std::move(alternative)}; }, variable);
    }
    if (!value.is(JsonKind::kObject)) return value.fail(kExpectedExpression);
    Operation operation{depth};
    QD_ASSIGN(const bool found, read_operation(value, operation));
    if (found) return std::move(operation.expression);
    if (!may_be_condition(value)) return value.fail(kExpectedExpression);
    QD_ASSIGN(auto filter, decode_one_condition(value));
    return model::Expression{
        model::ConditionValue{std::make_shared<const model::Filter>(std::move(filter))}};
}

Status decode_defaults(const JsonValue& value, model::Formula& formula) {
    if (!value.is(JsonKind::kObject)) return value.wrong_type("a map");
    for (const auto& entry : value.members()) {
        const auto variable = model::parse_formula_variable(entry.key());
        if (!variable.ok()) {
            value.issue(variable.error().message);
            continue;
        }
        const auto added = model::add_default(formula, *variable, entry.text());
        if (!added.ok()) entry.issue(added.error().message);
    }
    return {};
}

}  // namespace

Result<std::shared_ptr<const model::Formula>> decode_formula(
    const JsonValue& expression, const std::optional<JsonValue>& defaults) {
    auto formula = std::make_shared<model::Formula>();
    QD_ASSIGN(formula->root, decode_expression(expression, 1));
    if (defaults) QD_TRY(decode_defaults(*defaults, *formula));
    return std::shared_ptr<const model::Formula>(std::move(formula));
}

}  // namespace qdrantd::rest
