// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_formula.hpp"

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/query/formula_variable.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

constexpr std::string_view kExpectedExpression =
    "Expected some form of expression, which can be a number, a variable, a condition, or an "
    "operation (like {\"sum\": [...]})";

/// Operations of the same kind are adjacent, in the order of their enumerators.
constexpr std::array<Field, 19> kOperations{{{"sum"},
                                             {"mult"},
                                             {"max"},
                                             {"min"},
                                             {"neg"},
                                             {"abs"},
                                             {"sqrt"},
                                             {"exp"},
                                             {"log10"},
                                             {"ln"},
                                             {"acosh"},
                                             {"lin_decay"},
                                             {"exp_decay"},
                                             {"gauss_decay"},
                                             {"div"},
                                             {"pow"},
                                             {"geo_distance"},
                                             {"datetime"},
                                             {"datetime_key"}}};
constexpr std::size_t kFirstList = 0;
constexpr std::size_t kFirstUnary = 4;
constexpr std::size_t kFirstDecay = 11;
constexpr std::size_t kDivision = 14;
constexpr std::size_t kPower = 15;
constexpr std::size_t kGeoDistance = 16;
constexpr std::size_t kDatetime = 17;

Result<model::Expression> decode_expression(const JsonValue& value, int depth);

/// REQUIRES: `value` is not null.
Result<model::ExpressionPtr> decode_operand(const JsonValue& value, int depth) {
    QD_ASSIGN(auto expression, decode_expression(value, depth + 1));
    return std::make_shared<const model::Expression>(std::move(expression));
}

Result<model::Expression> list_expression(const JsonValue& value, model::ListExpression::Kind kind,
                                          int depth) {
    if (!value.is(Kind::kArray)) return value.wrong_type("a list of expressions");
    model::ListExpression list{kind, {}};
    list.parts.reserve(value.size());
    JsonValue element;
    for (JsonArray array(value); array.next(element);) {
        QD_ASSIGN(auto part, decode_expression(element, depth + 1));
        list.parts.push_back(std::move(part));
    }
    return model::Expression{std::move(list)};
}

Result<model::Expression> decay_expression(const JsonValue& value, model::Decay::Kind kind,
                                           int depth) {
    constexpr std::array<Field, 4> kFields{{{"x"}, {"target"}, {"scale"}, {"midpoint"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct DecayParamsExpression"));
    if (fields[0] == nullptr) return missing_field(value, "x");
    model::Decay decay;
    decay.kind = kind;
    QD_ASSIGN(decay.x, decode_operand(*fields[0], depth));
    if (fields[1] != nullptr) {
        QD_ASSIGN(decay.target, decode_operand(*fields[1], depth));
    }
    QD_ASSIGN(const auto scale, optional_number(fields[2]));
    QD_ASSIGN(const auto midpoint, optional_number(fields[3]));
    decay.scale = scale.value_or(decay.scale);
    decay.midpoint = midpoint.value_or(decay.midpoint);
    return model::Expression{std::move(decay)};
}

Result<model::Expression> division_expression(const JsonValue& value, int depth) {
    constexpr std::array<Field, 3> kFields{{{"left"}, {"right"}, {"by_zero_default"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct DivParams"));
    if (fields[0] == nullptr) return missing_field(value, "left");
    if (fields[1] == nullptr) return missing_field(value, "right");
    model::Division division;
    QD_ASSIGN(division.left, decode_operand(*fields[0], depth));
    QD_ASSIGN(division.right, decode_operand(*fields[1], depth));
    QD_ASSIGN(division.by_zero_default, optional_number(fields[2]));
    return model::Expression{std::move(division)};
}

Result<model::Expression> power_expression(const JsonValue& value, int depth) {
    constexpr std::array<Field, 2> kFields{{{"base"}, {"exponent"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct PowParams"));
    if (fields[0] == nullptr) return missing_field(value, "base");
    if (fields[1] == nullptr) return missing_field(value, "exponent");
    model::Power power;
    QD_ASSIGN(power.base, decode_operand(*fields[0], depth));
    QD_ASSIGN(power.exponent, decode_operand(*fields[1], depth));
    return model::Expression{std::move(power)};
}

Result<model::Expression> distance_expression(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"origin"}, {"to"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct GeoDistanceParams"));
    if (fields[0] == nullptr) return missing_field(value, "origin");
    if (fields[1] == nullptr) return missing_field(value, "to");
    model::GeoDistance distance;
    QD_ASSIGN(distance.origin, decode_geo_point(*fields[0]));
    QD_ASSIGN(distance.to, decode_path(*fields[1]));
    return model::Expression{std::move(distance)};
}

Result<model::Expression> datetime_expression(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    const auto micros = model::parse_filter_datetime(text);
    if (!micros.ok()) return value.fail(micros.error().message);
    return model::Expression{model::DatetimeConstant{*micros}};
}

/// REQUIRES: `value` is the argument of kOperations[at].
Result<model::Expression> operation_expression(std::size_t at, const JsonValue& value, int depth) {
    if (at < kFirstUnary) {
        return list_expression(value, static_cast<model::ListExpression::Kind>(at - kFirstList),
                               depth);
    }
    if (at < kFirstDecay) {
        QD_ASSIGN(auto operand, decode_operand(value, depth));
        return model::Expression{model::UnaryExpression{
            static_cast<model::UnaryExpression::Kind>(at - kFirstUnary), std::move(operand)}};
    }
    if (at < kDivision) {
        return decay_expression(value, static_cast<model::Decay::Kind>(at - kFirstDecay), depth);
    }
    if (at == kDivision) return division_expression(value, depth);
    if (at == kPower) return power_expression(value, depth);
    if (at == kGeoDistance) return distance_expression(value);
    if (at == kDatetime) return datetime_expression(value);
    QD_ASSIGN(auto key, decode_path(value));
    return model::Expression{model::DatetimeVariable{std::move(key)}};
}

/// Guesses from its first key whether an object is a condition or a filter.
bool may_be_condition(const JsonValue& object) {
    constexpr std::array<std::string_view, 11> kKeys{
        "key",    "is_empty", "is_null", "has_id",   "has_vector", "slice",
        "nested", "must",     "should",  "must_not", "min_should"};
    std::string_view key;
    JsonValue entry;
    if (!JsonObject(object).next(key, entry)) return true;
    return std::find(kKeys.begin(), kKeys.end(), key) != kKeys.end();
}

// NOLINTNEXTLINE(misc-no-recursion): check_expression_depth() bounds it.
Result<model::Expression> decode_expression(const JsonValue& value, int depth) {
    if (const auto bounded = model::check_expression_depth(depth); !bounded.ok()) {
        return value.fail(bounded.error().message);
    }
    if (value.is(Kind::kInteger) || value.is(Kind::kFloat)) {
        QD_ASSIGN(const auto number, value.number());
        return model::Expression{number};
    }
    if (value.is(Kind::kString)) {
        QD_ASSIGN(const auto text, value.string());
        QD_ASSIGN(auto variable, model::parse_formula_variable(text));
        return std::visit(
            [](auto& alternative) { return model::Expression{std::move(alternative)}; }, variable);
    }
    if (!value.is(Kind::kObject)) return value.fail(kExpectedExpression);
    QD_ASSIGN(const auto operations, read_fields(value, kOperations, "an expression"));
    for (std::size_t at = 0; at < kOperations.size(); ++at) {
        if (operations[at] != nullptr) return operation_expression(at, *operations[at], depth);
    }
    if (!may_be_condition(value)) return value.fail(kExpectedExpression);
    QD_ASSIGN(auto filter, decode_one_condition(value));
    return model::Expression{
        model::ConditionValue{std::make_shared<const model::Filter>(std::move(filter))}};
}

Status decode_defaults(const JsonValue& value, model::Formula& formula) {
    if (!value.is(Kind::kObject)) return value.wrong_type("a map");
    std::string_view name;
    JsonValue entry;
    for (JsonObject entries(value); entries.next(name, entry);) {
        const auto variable = model::parse_formula_variable(name);
        if (!variable.ok()) {
            value.issue(variable.error().message);
            continue;
        }
        std::string text;
        entry.append_text(text);
        const auto added = model::add_default(formula, *variable, std::move(text));
        if (!added.ok()) entry.issue(added.error().message);
    }
    return {};
}

}  // namespace

Result<std::shared_ptr<const model::Formula>> decode_formula(const JsonValue& expression,
                                                             const JsonValue* defaults) {
    auto formula = std::make_shared<model::Formula>();
    QD_ASSIGN(formula->root, decode_expression(expression, 1));
    if (defaults != nullptr) QD_TRY(decode_defaults(*defaults, *formula));
    return std::shared_ptr<const model::Formula>(std::move(formula));
}

}  // namespace qdrantd::rest
