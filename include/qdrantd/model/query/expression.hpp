// SPDX-License-Identifier: Apache-2.0
// The expression tree of a formula query, as plain data. Evaluation is in query/formula.hpp.
// Invariants after decoding: the nesting depth is at most 64.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::model {

struct Expression;
using ExpressionPtr = std::shared_ptr<const Expression>;

struct ScoreVariable {
    std::uint64_t prefetch = 0;  // The index of the prefetch that produced the score.
};
struct PayloadVariable {
    JsonPath key;
};
/// Evaluates to 1 if the condition holds, and to 0 otherwise.
struct ConditionValue {
    std::shared_ptr<const Filter> filter;
};
struct GeoDistance {
    GeoPoint origin;
    JsonPath to;
};
/// Stored in microseconds since the epoch, but evaluates to seconds.
struct DatetimeConstant {
    std::int64_t micros = 0;
};
struct DatetimeVariable {
    JsonPath key;
};
struct ListExpression {
    enum class Kind : std::uint8_t { kSum, kMult, kMax, kMin };
    Kind kind = Kind::kSum;
    std::vector<Expression> parts;
};
struct UnaryExpression {
    enum class Kind : std::uint8_t { kNeg, kAbs, kSqrt, kExp, kLog10, kLn, kAcosh };
    Kind kind = Kind::kNeg;
    ExpressionPtr of;
};
struct Division {
    ExpressionPtr left, right;
    std::optional<double> by_zero_default;
};
struct Power {
    ExpressionPtr base, exponent;
};
struct Decay {
    enum class Kind : std::uint8_t { kLinear, kExponential, kGauss };
    Kind kind = Kind::kLinear;
    ExpressionPtr x;
    ExpressionPtr target;  // Null means 0.
    double scale = 1.0;
    double midpoint = 0.5;
};

struct Expression {
    std::variant<double, ScoreVariable, PayloadVariable, ConditionValue, GeoDistance,
                 DatetimeConstant, DatetimeVariable, ListExpression, UnaryExpression, Division,
                 Power, Decay>
        node;
};

struct Formula {
    Expression root;
    /// JSON defaults for missing values, keyed by variable: `$score`, `$score[1]` or a path.
    std::map<std::string, std::string> defaults;
};

}  // namespace qdrantd::model
