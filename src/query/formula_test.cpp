// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/formula.hpp>

#include <gtest/gtest.h>

namespace qdrantd::query {
namespace {

using model::Expression;
using model::ExpressionPtr;
using model::JsonPath;

ExpressionPtr share(Expression expression) {
    return std::make_shared<const Expression>(std::move(expression));
}
Expression number(double value) { return {value}; }
Expression field(const std::string& path) {
    return {model::PayloadVariable{*JsonPath::parse(path)}};
}
Expression unary(model::UnaryExpression::Kind kind, Expression of) {
    return {model::UnaryExpression{kind, share(std::move(of))}};
}
Expression list(model::ListExpression::Kind kind, std::vector<Expression> parts) {
    return {model::ListExpression{kind, std::move(parts)}};
}
Expression divide(Expression left, Expression right, std::optional<double> by_zero = {}) {
    return {model::Division{share(std::move(left)), share(std::move(right)), by_zero}};
}

using List = model::ListExpression::Kind;
using Unary = model::UnaryExpression::Kind;

class FormulaTest : public ::testing::Test {
  protected:
    Result<float> score(Expression root, const std::string& payload = "{}",
                        const std::vector<std::optional<float>>& scores = {}) {
        const model::Formula formula{std::move(root), defaults};
        if (auto valid = check_formula(formula); !valid.ok()) return valid.error();
        const std::function<bool(std::string_view)> has_vector = [](std::string_view name) {
            return name == "v";
        };
        FormulaEvaluator evaluator(formula, schema, Deadline::never());
        QD_ASSIGN(const double result,
                  evaluator.score({model::PointId(7), payload, &has_vector}, scores));
        return static_cast<float>(result);
    }
    std::string error(Expression root, const std::string& payload = "{}") {
        const auto result = score(std::move(root), payload);
        if (result.ok()) return "no error";
        EXPECT_EQ(result.error().code, ErrorCode::kBadInput);
        return result.error().message;
    }

    std::map<std::string, std::string> defaults;
    model::FieldSchemas schema;
};

TEST_F(FormulaTest, ReadsPrefetchScores) {
    const Expression second{model::ScoreVariable{1}};
    EXPECT_FLOAT_EQ(*score({model::ScoreVariable{0}}, "{}", {0.5F, 0.25F}), 0.5F);
    EXPECT_FLOAT_EQ(*score(second, "{}", {0.5F, 0.25F}), 0.25F);
    EXPECT_FLOAT_EQ(*score(second, "{}", {0.5F, std::nullopt}), 0);
    defaults = {{"$score[1]", "9"}, {"$score", "4"}};
    EXPECT_FLOAT_EQ(*score(second, "{}", {0.5F, std::nullopt}), 9);
    EXPECT_FLOAT_EQ(*score({model::ScoreVariable{0}}, "{}", {std::nullopt}), 4);
}

TEST_F(FormulaTest, FieldsHaveExactlyOneNumber) {
    EXPECT_FLOAT_EQ(*score(field("a.b"), R"({"a":{"b":2.5}})"), 2.5F);
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":[7]})"), 7);
    EXPECT_FLOAT_EQ(*score(field("a[1]"), R"({"a":[7,8]})"), 8);
    const std::string start =
        "Expected number value for a in the payload and/or in the formula defaults. Error: ";
    for (const auto* wrong : {R"({"a":"5"})", R"({"a":true})", R"({"a":null})", R"({"a":[1,2]})"})
        EXPECT_EQ(error(field("a"), wrong), start + "Value is not a number") << wrong;
    EXPECT_EQ(error(field("a")), start + "No value found in a payload nor defaults");
    defaults = {{"a", "3"}};
    EXPECT_FLOAT_EQ(*score(field("a")), 3);
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":[]})"), 3);
    EXPECT_EQ(error(field("a"), R"({"a":null})"), start + "Value is not a number");
}

TEST_F(FormulaTest, IndexedFieldsUseOnlyIndexableValues) {
    defaults = {{"a", "3"}};
    schema[*JsonPath::parse("a")].type = model::FieldType::kInteger;
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":null})"), 3);
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":[4,"x"]})"), 4);
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":[5.0,5,1.5]})"), 5);
    EXPECT_FLOAT_EQ(*score(field("a"), R"({"a":1e300})"), 3);
    EXPECT_FALSE(score(field("a"), R"({"a":[1,2]})").ok());
    schema[*JsonPath::parse("a")].type = model::FieldType::kFloat;
    EXPECT_FALSE(score(field("a"), R"({"a":[5,5]})").ok());
}

TEST_F(FormulaTest, EvaluatesArithmetic) {
    EXPECT_FLOAT_EQ(*score(list(List::kSum, {number(1), number(2.5F)})), 3.5F);
    EXPECT_FLOAT_EQ(*score(list(List::kSum, {})), 0);
    EXPECT_FLOAT_EQ(*score(list(List::kMult, {number(2), number(2.5F)})), 5);
    EXPECT_FLOAT_EQ(*score(list(List::kMult, {})), 1);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kNeg, number(2))), -2);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kAbs, number(-2))), 2);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kSqrt, number(9))), 3);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kExp, number(0))), 1);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kLog10, number(1000))), 3);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kLn, number(1))), 0);
    EXPECT_FLOAT_EQ(*score({model::Power{share(number(2)), share(number(10))}}), 1024);
}

TEST_F(FormulaTest, MaxAndMinEvaluateAllOperands) {
    const std::string payload = R"({"a":0.5})";
    EXPECT_FLOAT_EQ(*score(list(List::kMax, {number(1), field("a")}), payload), 1);
    EXPECT_FLOAT_EQ(*score(list(List::kMin, {number(1), field("a")}), payload), 0.5F);
    EXPECT_FLOAT_EQ(*score(unary(Unary::kAcosh, list(List::kSum, {number(1), number(2)}))),
                    1.7627472F);
    EXPECT_FALSE(score(list(List::kMin, {number(0), field("b")}), payload).ok());
    EXPECT_EQ(error(list(List::kMax, {})), "Validation failed: `max` needs at least one operand");
    EXPECT_EQ(error(list(List::kMin, {})), "Validation failed: `min` needs at least one operand");
}

TEST_F(FormulaTest, ZeroShortCircuitsProductsAndQuotients) {
    EXPECT_FLOAT_EQ(*score(list(List::kMult, {number(0), field("missing")})), 0);
    EXPECT_FALSE(score(list(List::kMult, {field("missing"), number(0)})).ok());
    EXPECT_FLOAT_EQ(*score(divide(number(0), field("missing"))), 0);
    EXPECT_FLOAT_EQ(*score(divide(number(1), number(0), 3.0F)), 3);
}

TEST_F(FormulaTest, RejectsNonFiniteResults) {
    const auto text = [](const std::string& description) {
        return "The expression " + description + " produced a non-finite number";
    };
    EXPECT_EQ(error(divide(number(1), number(0))), text("1/0 = inf"));
    EXPECT_EQ(error(unary(Unary::kSqrt, number(-3))), text("√-3 = NaN"));
    EXPECT_EQ(error({model::Power{share(number(-1)), share(number(0.5F))}}), text("-1^0.5 = NaN"));
    EXPECT_EQ(error(unary(Unary::kExp, number(1000))), text("exp(1000) = inf"));
    EXPECT_EQ(error(unary(Unary::kLog10, number(0))), text("log10(0) = -inf"));
    EXPECT_EQ(error(unary(Unary::kLn, number(0))), text("ln(0) = -inf"));
    EXPECT_EQ(error(unary(Unary::kAcosh, number(0.5F))), text("acosh(0.5) = NaN"));
    EXPECT_EQ(error(unary(Unary::kNeg, {model::Power{share(number(10)), share(number(40))}})),
              text("-10000000000000000303786028427003666890752 as f32 = -inf"));
}

TEST_F(FormulaTest, ConstantsAreAsPreciseAsPayloads) {
    const model::Decay decay{model::Decay::Kind::kExponential, share(field("at")),
                             share(number(1'767'225'660)), 60, 0.5};
    EXPECT_FLOAT_EQ(*score({decay}, R"({"at":1767225660})"), 1);
    EXPECT_FLOAT_EQ(*score({decay}, R"({"at":1767225600})"), 0.5F);
}

TEST_F(FormulaTest, DecaysAreHalfAtTheirScale) {
    using Kind = model::Decay::Kind;
    const auto decay = [&](Kind kind, float x, float scale = 1, float midpoint = 0.5F) {
        return score({model::Decay{kind, share(number(x)), nullptr, scale, midpoint}});
    };
    EXPECT_FLOAT_EQ(*decay(Kind::kLinear, 0.3F), 0.85F);
    EXPECT_FLOAT_EQ(*decay(Kind::kLinear, -5), 0);
    EXPECT_FLOAT_EQ(*decay(Kind::kExponential, 0.3F), 0.8122524F);
    EXPECT_FLOAT_EQ(*decay(Kind::kExponential, 0.5F, 2.5F), 0.87055057F);
    EXPECT_FLOAT_EQ(*decay(Kind::kGauss, 0.3F), 0.93952274F);
    EXPECT_FLOAT_EQ(*decay(Kind::kGauss, 0.5F, 1, 0.2F), 0.66874033F);
    EXPECT_FLOAT_EQ(
        *score({model::Decay{Kind::kLinear, share(number(7)), share(number(5)), 4, 0.5F}}), 0.75F);
    EXPECT_EQ(decay(Kind::kLinear, 1, 0).error().message,
              "Validation failed: Decay scale should be non-zero positive, got 0.");
    EXPECT_EQ(decay(Kind::kGauss, 1, 1, 1).error().message,
              "Validation failed: Decay midpoint should be in the range (0.0, 1.0), got 1.");
    EXPECT_TRUE(decay(Kind::kLinear, 1, 1, 1).ok());
}

TEST_F(FormulaTest, UsesSecondsForDatesAndMetresForDistances) {
    const auto path = *JsonPath::parse("x");
    EXPECT_FLOAT_EQ(*score({model::DatetimeConstant{1'735'689'600'000'000}}), 1'735'689'600.0F);
    EXPECT_FLOAT_EQ(*score({model::DatetimeVariable{path}}, R"({"x":"2025-01-01"})"),
                    1'735'689'600.0F);
    EXPECT_FALSE(score({model::DatetimeVariable{path}}, R"({"x":5})").ok());
    const Expression distance{model::GeoDistance{{0, 0}, path}};
    EXPECT_NEAR(*score(distance, R"({"x":{"lat":1,"lon":1}})"), 157249.59F, 1);
    // With several locations, the nearest one counts.
    EXPECT_NEAR(*score(distance, R"({"x":[{"lat":9,"lon":9},{"lat":1,"lon":1}]})"), 157249.59F, 1);
    EXPECT_FALSE(score(distance, R"({"x":{"lat":1}})").ok());
    defaults = {{"x", R"({"lat":0,"lon":0})"}};
    EXPECT_FLOAT_EQ(*score(distance), 0);
}

TEST_F(FormulaTest, ConditionsAreOneOrZero) {
    model::Filter filter;
    filter.must.emplace_back(model::HasVectorCondition{"v"});
    filter.must.emplace_back(
        model::FieldCondition{*JsonPath::parse("c.d"), model::Match(model::MatchValue{true})});
    const Expression condition{
        model::ConditionValue{std::make_shared<const model::Filter>(filter)}};
    EXPECT_FLOAT_EQ(*score(condition, R"({"c":{"d":true}})"), 1);
    EXPECT_FLOAT_EQ(*score(condition), 0);
    const model::Formula formula{list(List::kSum, {field("a.b"), condition, field("a.c")}), {}};
    const auto inputs = formula_inputs(formula);
    EXPECT_EQ(inputs.payload_keys(), (std::vector{JsonPath::key("a"), JsonPath::key("c")}));
    EXPECT_EQ(inputs.vector_names(), std::vector<std::string>{"v"});
}

}  // namespace
}  // namespace qdrantd::query
