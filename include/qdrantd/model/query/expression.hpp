// SPDX-License-Identifier: Apache-2.0
// The expression tree of a formula query (spec search.md §2.9, new-in-1.20.md §7): plain data.
// Evaluation is in query/formula.hpp. Thread safety: values.
// Invariants after decoding: nesting <= 64.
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
    std::uint64_t prefetch = 0;  // place of the prefetch whose score it is
};
struct PayloadVariable {
    JsonPath key;
};
/// 1 where the condition holds, else 0.
struct ConditionValue {
    std::shared_ptr<const Filter> filter;
};
struct GeoDistance {
    GeoPoint origin;
    JsonPath to;
};
/// Microseconds since the epoch; its value is in seconds.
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
    ExpressionPtr target;  // null: 0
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
    /// What stands in for missing values: JSON by variable, `$score`, `$score[1]` or a path.
    std::map<std::string, std::string> defaults;
};

}  // namespace qdrantd::model
