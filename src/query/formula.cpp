// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/formula.hpp>

#include <algorithm>
#include <array>
#include <cfloat>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>

#include <fmt/core.h>

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/filter/geo.hpp>
#include <qdrantd/model/filter/indexed_fields.hpp>
#include <qdrantd/model/point/payload_reader.hpp>

namespace qdrantd::query {

namespace {

using model::FieldUsage;
using model::ValueView;

constexpr double kMicros = 1e6;
constexpr std::size_t kExpressionsPerDeadlineCheck = 16;

Error formula_timed_out() {
    return {ErrorCode::kTimeout, "Timeout error: Operation 'Query' timed out"};
}

/// As clients know it from messages: never with an exponent.
std::string shown(double value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value > 0 ? "inf" : "-inf";
    std::array<char, 1200> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value,
                                   std::chars_format::fixed);
    return {digits.data(), end.ptr};
}

Error not_finite(const std::string& what, double value) {
    return {ErrorCode::kBadInput,
            fmt::format("The expression {} = {} produced a non-finite number", what, shown(value))};
}

std::string_view name_of(FieldUsage use) {
    if (use == FieldUsage::kGeoPoint) return "geo point";
    return use == FieldUsage::kDatetime ? "datetime" : "number";
}

Error unusable(const model::JsonPath& key, FieldUsage use, std::string_view reason) {
    return {ErrorCode::kBadInput,
            fmt::format("Expected {} value for {} in the payload and/or in the formula defaults. "
                        "Error: {}",
                        name_of(use), key.to_string(), reason)};
}

/// Does an index of this type hold the value?
bool is_held(model::FieldType type, const ValueView& value) {
    using Kind = ValueView::Kind;
    switch (type) {
        case model::FieldType::kInteger:
            if (value.kind != Kind::kFloat) return value.is_number();
            return std::trunc(value.number) == value.number && std::abs(value.number) < 0x1p63;
        case model::FieldType::kFloat:
            return value.is_number();
        case model::FieldType::kBool:
            return value.kind == Kind::kBool;
        case model::FieldType::kGeo:
            return value.place.has_value();
        case model::FieldType::kDatetime:
            return value.kind == Kind::kString && model::parse_datetime(value.string);
        case model::FieldType::kKeyword:
        case model::FieldType::kUuid:
        case model::FieldType::kText:
            break;
    }
    return value.kind == Kind::kString;
}

/// An index of integers has each value of a point once.
void drop_repeated(std::vector<ValueView>& numbers) {
    const auto smaller = [](const auto& a, const auto& b) { return a.number < b.number; };
    const auto same = [](const auto& a, const auto& b) { return a.number == b.number; };
    std::sort(numbers.begin(), numbers.end(), smaller);
    numbers.erase(std::unique(numbers.begin(), numbers.end(), same), numbers.end());
}

/// The source whose score `name` means: `$score` or `$score[1]`; none for other names.
std::optional<std::uint64_t> source_of(std::string_view name) {
    constexpr std::string_view kScore = "$score";
    if (!name.starts_with(kScore)) return std::nullopt;
    name.remove_prefix(kScore.size());
    if (name.empty()) return 0;
    if (name.size() < 3 || name.front() != '[' || name.back() != ']') return std::nullopt;
    std::uint64_t source = 0;
    const auto* end = name.data() + name.size() - 1;
    const auto read = std::from_chars(name.data() + 1, end, source);
    if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
    return source;
}

}  // namespace

struct FormulaEvaluator::Impl {
    Impl(const model::Formula& given, const model::FieldSchemas& fields, Deadline until)
        : formula(given), schema(fields), deadline(std::move(until)) {
        const auto filters = formula_inputs(formula).conditions;
        const auto indexed = filters.empty() ? nullptr : model::indexed_fields_of(schema);
        for (const auto* filter : filters)
            conditions.try_emplace(filter, *filter, deadline, indexed);
        read_defaults();
    }

    /// One object of them all, by their places, so that they are values like those of payloads.
    void read_defaults() {
        std::string json = "{";
        std::size_t place = 0;
        for (const auto& [name, value] : formula.defaults) {
            json += fmt::format("{}\"{}\":{}", place == 0 ? "" : ",", place, value);
            ++place;
        }
        json += '}';
        if (!defaults.read(json)) return;  // decoded from JSON, so it is some
        place = 0;
        for (const auto& [name, value] : formula.defaults) {
            defaults.values_at(model::JsonPath::key(std::to_string(place++)), values);
            if (values.elements.size() != 1) continue;
            const auto& element = values.elements.front();
            if (const auto source = source_of(name)) {
                if (element.is_number()) scores_of[*source] = element.number;
                continue;
            }
            if (const auto path = model::JsonPath::parse(name); path.ok())
                values_of.emplace(*path, element);
        }
    }

    /// The values of a field that count; the default where there is none.
    Result<std::vector<ValueView>*> look_up(const model::JsonPath& key, FieldUsage use) {
        payload.values_at(key, values);
        auto& found = values.elements;
        if (const auto indexed = schema.find(key); indexed != schema.end()) {
            const auto type = indexed->second.type;
            std::erase_if(found, [type](const auto& value) { return !is_held(type, value); });
            if (type == model::FieldType::kInteger) drop_repeated(found);
        }
        if (found.empty()) {
            const auto standing_in = values_of.find(key);
            if (standing_in == values_of.end())
                return unusable(key, use, "No value found in a payload nor defaults");
            found.push_back(standing_in->second);
        }
        return &found;
    }

    Result<ValueView> only_value(const model::JsonPath& key, FieldUsage use) {
        QD_ASSIGN(const auto* found, look_up(key, use));
        if (found->size() == 1) return found->front();
        return unusable(key, use, fmt::format("Value is not a {}", name_of(use)));
    }

    Result<double> evaluate(const model::Expression& expression) {
        if (++expressions % kExpressionsPerDeadlineCheck == 0 && deadline.passed())
            return formula_timed_out();
        return std::visit([this](const auto& node) { return value(node); }, expression.node);
    }

    static Result<double> value(double constant) { return constant; }

    Result<double> value(const model::ScoreVariable& variable) {
        const auto source = variable.prefetch;
        if (source < scores->size() && (*scores)[source])
            return static_cast<double>(*(*scores)[source]);
        const auto standing_in = scores_of.find(source);
        return standing_in == scores_of.end() ? 0.0 : standing_in->second;
    }

    Result<double> value(const model::PayloadVariable& variable) {
        QD_ASSIGN(const auto found, only_value(variable.key, FieldUsage::kNumber));
        if (found.is_number()) return found.number;
        return unusable(variable.key, FieldUsage::kNumber, "Value is not a number");
    }

    Result<double> value(const model::ConditionValue& condition) {
        auto& filter = conditions.at(condition.filter.get());
        const bool matches = filter.matches(*point);
        if (filter.timed_out()) return formula_timed_out();
        return matches ? 1.0 : 0.0;
    }

    Result<double> value(const model::GeoDistance& distance) {
        QD_ASSIGN(const auto* found, look_up(distance.to, FieldUsage::kGeoPoint));
        auto nearest = std::numeric_limits<double>::infinity();
        for (const auto& one : *found) {
            if (!one.place)
                return unusable(distance.to, FieldUsage::kGeoPoint, "Value is not a geo point");
            nearest = std::min(nearest, model::geo_distance(distance.origin, *one.place));
        }
        return nearest;
    }

    static Result<double> value(const model::DatetimeConstant& datetime) {
        return static_cast<double>(datetime.micros) / kMicros;
    }

    Result<double> value(const model::DatetimeVariable& variable) {
        QD_ASSIGN(const auto found, only_value(variable.key, FieldUsage::kDatetime));
        const auto micros = found.kind == ValueView::Kind::kString
                                ? model::parse_datetime(found.string)
                                : std::nullopt;
        if (micros) return static_cast<double>(*micros) / kMicros;
        return unusable(variable.key, FieldUsage::kDatetime, "Value is not a datetime");
    }

    Result<double> value(const model::ListExpression& list) {
        using Kind = model::ListExpression::Kind;
        double result = list.kind == Kind::kMult ? 1 : 0;
        bool first = true;
        for (const auto& part : list.parts) {
            QD_ASSIGN(const double one, evaluate(part));
            switch (list.kind) {
                case Kind::kSum:
                    result += one;
                    break;
                case Kind::kMult:
                    if (one == 0) return 0.0;
                    result *= one;
                    break;
                case Kind::kMax:
                    result = first ? one : std::max(result, one);
                    break;
                case Kind::kMin:
                    result = first ? one : std::min(result, one);
                    break;
            }
            first = false;
        }
        return result;
    }

    Result<double> value(const model::UnaryExpression& unary) {
        using Kind = model::UnaryExpression::Kind;
        QD_ASSIGN(const double x, evaluate(*unary.of));
        const auto finite = [x](std::string_view form, double result) -> Result<double> {
            if (std::isfinite(result)) return result;
            return not_finite(fmt::format(fmt::runtime(form), shown(x)), result);
        };
        switch (unary.kind) {
            case Kind::kNeg:
                return -x;
            case Kind::kAbs:
                return std::abs(x);
            case Kind::kSqrt:
                return finite("√{}", std::sqrt(x));
            case Kind::kExp:
                return finite("exp({})", std::exp(x));
            case Kind::kLog10:
                return finite("log10({})", std::log10(x));
            case Kind::kLn:
                return finite("ln({})", std::log(x));
            case Kind::kAcosh:
                break;
        }
        return finite("acosh({})", std::acosh(x));
    }

    Result<double> value(const model::Division& division) {
        QD_ASSIGN(const double left, evaluate(*division.left));
        if (left == 0) return 0.0;
        QD_ASSIGN(const double right, evaluate(*division.right));
        if (right == 0 && division.by_zero_default) return *division.by_zero_default;
        const double result = left / right;
        if (std::isfinite(result)) return result;
        return not_finite(fmt::format("{}/{}", shown(left), shown(right)), result);
    }

    Result<double> value(const model::Power& power) {
        QD_ASSIGN(const double base, evaluate(*power.base));
        QD_ASSIGN(const double exponent, evaluate(*power.exponent));
        const double result = std::pow(base, exponent);
        if (std::isfinite(result)) return result;
        return not_finite(fmt::format("{}^{}", shown(base), shown(exponent)), result);
    }

    Result<double> value(const model::Decay& decay) {
        QD_ASSIGN(const double x, evaluate(*decay.x));
        double target = 0;
        if (decay.target) {
            QD_ASSIGN(target, evaluate(*decay.target));
        }
        const double midpoint = decay.midpoint;
        const double distance = std::abs(x - target) / decay.scale;
        switch (decay.kind) {
            case model::Decay::Kind::kLinear:
                return std::max(0.0, 1.0 - distance * (1.0 - midpoint));
            case model::Decay::Kind::kExponential:
                return std::exp(std::log(midpoint) * distance);
            case model::Decay::Kind::kGauss:
                break;
        }
        return std::exp(std::log(midpoint) * distance * distance);
    }

    const model::Formula& formula;
    const model::FieldSchemas& schema;
    const Deadline deadline;
    std::size_t expressions = 0;  // evaluated so far
    std::map<const model::Filter*, model::FilterEvaluator> conditions;
    model::PayloadReader defaults;
    std::map<model::JsonPath, ValueView> values_of;  // defaults
    std::map<std::uint64_t, double> scores_of;       // defaults, by source

    // Of the point at hand.
    model::PayloadReader payload;
    model::PathValues values;
    const model::PointView* point = nullptr;
    const std::vector<std::optional<float>>* scores = nullptr;
};

FormulaEvaluator::FormulaEvaluator(const model::Formula& formula, const model::FieldSchemas& schema,
                                   Deadline deadline)
    : impl_(std::make_unique<Impl>(formula, schema, deadline)) {}
FormulaEvaluator::~FormulaEvaluator() = default;
FormulaEvaluator::FormulaEvaluator(FormulaEvaluator&&) noexcept = default;

Result<double> FormulaEvaluator::score(const model::PointView& point,
                                       const std::vector<std::optional<float>>& scores) {
    auto& impl = *impl_;
    if (!impl.payload.read(point.payload_json))
        return Error{ErrorCode::kInternal, "the payload of a point is no JSON"};
    impl.point = &point;
    impl.scores = &scores;
    QD_ASSIGN(const double result, impl.evaluate(impl.formula.root));
    if (std::abs(result) <= FLT_MAX) return result;
    const double beyond = std::isnan(result) ? result : std::copysign(HUGE_VAL, result);
    return not_finite(shown(result) + " as f32", beyond);
}

}  // namespace qdrantd::query
