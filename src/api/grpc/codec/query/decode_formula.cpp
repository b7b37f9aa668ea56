// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_formula.hpp"

#include <array>
#include <charconv>
#include <cmath>

#include <fmt/core.h>

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/query/formula_variable.hpp>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

/// The protocol carries the numbers of a formula as floats. This recovers the decimal that the
/// client wrote, so that 0.1 means the same here as over REST. Whole numbers are taken exactly.
double as_written(float value) {
    if (!std::isfinite(value) || std::trunc(value) == value) return value;
    std::array<char, 32> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value);
    double widened = value;
    std::from_chars(digits.data(), end.ptr, widened);
    return widened;
}

using List = model::ListExpression::Kind;
using Unary = model::UnaryExpression::Kind;
using Expressions = google::protobuf::RepeatedPtrField<qdrant::Expression>;

Result<model::Expression> decode_expression(const qdrant::Expression& expression, int depth);

Result<model::ExpressionPtr> decode_operand(const qdrant::Expression& operand, int depth) {
    QD_ASSIGN(auto decoded, decode_expression(operand, depth + 1));
    return std::make_shared<const model::Expression>(std::move(decoded));
}

/// `name` identifies the operand in the error if it is missing.
Result<model::ExpressionPtr> required_operand(bool given, const qdrant::Expression& operand,
                                              std::string_view name, int depth) {
    if (!given) return malformed(fmt::format("{} is missing", name));
    return decode_operand(operand, depth);
}

Result<model::Expression> list_expression(List kind, const Expressions& parts, int depth) {
    model::ListExpression list{kind, {}};
    list.parts.reserve(static_cast<std::size_t>(parts.size()));
    for (const auto& part : parts) {
        QD_ASSIGN(auto decoded, decode_expression(part, depth + 1));
        list.parts.push_back(std::move(decoded));
    }
    return model::Expression{std::move(list)};
}

Result<model::Expression> unary_expression(Unary kind, const qdrant::Expression& argument,
                                           int depth) {
    QD_ASSIGN(auto operand, decode_operand(argument, depth));
    return model::Expression{model::UnaryExpression{kind, std::move(operand)}};
}

Result<model::Expression> decay_expression(model::Decay::Kind kind,
                                           const qdrant::DecayParamsExpression& params, int depth) {
    model::Decay decay;
    decay.kind = kind;
    QD_ASSIGN(decay.x, required_operand(params.has_x(), params.x(), "decay x", depth));
    if (params.has_target()) {
        QD_ASSIGN(decay.target, decode_operand(params.target(), depth));
    }
    if (params.has_scale()) decay.scale = as_written(params.scale());
    if (params.has_midpoint()) decay.midpoint = as_written(params.midpoint());
    return model::Expression{std::move(decay)};
}

Result<model::Expression> division_expression(const qdrant::DivExpression& params, int depth) {
    model::Division division;
    QD_ASSIGN(division.left, required_operand(params.has_left(), params.left(), "div left", depth));
    QD_ASSIGN(division.right,
              required_operand(params.has_right(), params.right(), "div right", depth));
    if (params.has_by_zero_default())
        division.by_zero_default = as_written(params.by_zero_default());
    return model::Expression{std::move(division)};
}

Result<model::Expression> power_expression(const qdrant::PowExpression& params, int depth) {
    model::Power power;
    QD_ASSIGN(power.base, required_operand(params.has_base(), params.base(), "pow base", depth));
    QD_ASSIGN(power.exponent,
              required_operand(params.has_exponent(), params.exponent(), "pow exponent", depth));
    return model::Expression{std::move(power)};
}

Result<model::Expression> distance_expression(const qdrant::GeoDistance& params) {
    if (!params.has_origin()) return malformed("geo_distance origin is missing");
    model::GeoDistance distance;
    QD_ASSIGN(distance.origin, decode_geo_point(params.origin()));
    QD_ASSIGN(distance.to, decode_path(params.to()));
    return model::Expression{std::move(distance)};
}

Result<model::Expression> variable_expression(const std::string& name) {
    QD_ASSIGN(auto variable, model::parse_formula_variable(name));
    return std::visit([](auto& alternative) { return model::Expression{std::move(alternative)}; },
                      variable);
}

Result<model::Expression> condition_expression(const qdrant::Condition& condition) {
    QD_ASSIGN(auto filter, decode_condition(condition));
    return model::Expression{
        model::ConditionValue{std::make_shared<const model::Filter>(std::move(filter))}};
}

Result<model::Expression> datetime_expression(const std::string& text) {
    const auto micros = model::parse_filter_datetime(text);
    if (!micros.ok()) return malformed(micros.error().message);
    return model::Expression{model::DatetimeConstant{*micros}};
}

// NOLINTNEXTLINE(misc-no-recursion): check_expression_depth() bounds it.
Result<model::Expression> decode_expression(const qdrant::Expression& expression, int depth) {
    QD_TRY(model::check_expression_depth(depth));
    using Case = qdrant::Expression;
    using Decay = model::Decay::Kind;
    switch (expression.variant_case()) {
        case Case::kConstant:
            return model::Expression{as_written(expression.constant())};
        case Case::kVariable:
            return variable_expression(expression.variable());
        case Case::kCondition:
            return condition_expression(expression.condition());
        case Case::kGeoDistance:
            return distance_expression(expression.geo_distance());
        case Case::kDatetime:
            return datetime_expression(expression.datetime());
        case Case::kDatetimeKey: {
            QD_ASSIGN(auto key, decode_path(expression.datetime_key()));
            return model::Expression{model::DatetimeVariable{std::move(key)}};
        }
        case Case::kMult:
            return list_expression(List::kMult, expression.mult().mult(), depth);
        case Case::kSum:
            return list_expression(List::kSum, expression.sum().sum(), depth);
        case Case::kMax:
            return list_expression(List::kMax, expression.max().max(), depth);
        case Case::kMin:
            return list_expression(List::kMin, expression.min().min(), depth);
        case Case::kDiv:
            return division_expression(expression.div(), depth);
        case Case::kPow:
            return power_expression(expression.pow(), depth);
        case Case::kNeg:
            return unary_expression(Unary::kNeg, expression.neg(), depth);
        case Case::kAbs:
            return unary_expression(Unary::kAbs, expression.abs(), depth);
        case Case::kSqrt:
            return unary_expression(Unary::kSqrt, expression.sqrt(), depth);
        case Case::kExp:
            return unary_expression(Unary::kExp, expression.exp(), depth);
        case Case::kLog10:
            return unary_expression(Unary::kLog10, expression.log10(), depth);
        case Case::kLn:
            return unary_expression(Unary::kLn, expression.ln(), depth);
        case Case::kAcosh:
            return unary_expression(Unary::kAcosh, expression.acosh(), depth);
        case Case::kLinDecay:
            return decay_expression(Decay::kLinear, expression.lin_decay(), depth);
        case Case::kExpDecay:
            return decay_expression(Decay::kExponential, expression.exp_decay(), depth);
        case Case::kGaussDecay:
            return decay_expression(Decay::kGauss, expression.gauss_decay(), depth);
        case Case::VARIANT_NOT_SET:
            break;
    }
    return malformed("Expression variant is missing");
}

}  // namespace

Result<std::shared_ptr<const model::Formula>> decode_formula(const qdrant::Formula& formula) {
    if (!formula.has_expression()) return malformed("Formula expression is missing");
    auto decoded = std::make_shared<model::Formula>();
    QD_ASSIGN(decoded->root, decode_expression(formula.expression(), 1));
    for (const auto& [name, value] : formula.defaults()) {
        QD_ASSIGN(const auto variable, model::parse_formula_variable(name));
        QD_ASSIGN(auto json, to_json(value));
        const auto added = model::add_default(*decoded, variable, std::move(json));
        if (!added.ok()) return invalid("defaults", added.error().message);
    }
    return std::shared_ptr<const model::Formula>(std::move(decoded));
}

}  // namespace qdrantd::grpc_api
