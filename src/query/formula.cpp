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

/// Formats a number as Qdrant's error messages do, never with an exponent.
std::string format_number(double value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value > 0 ? "inf" : "-inf";
    std::array<char, 1200> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value,
                                   std::chars_format::fixed);
    return {digits.data(), end.ptr};
}

Error not_finite(const std::string& expression_text, double value) {
    return {ErrorCode::kBadInput, fmt::format("The expression {} = {} produced a non-finite number",
                                              expression_text, format_number(value))};
}

std::string_view name_of(FieldUsage use) {
    if (use == FieldUsage::kGeoPoint) return "geo point";
    return use == FieldUsage::kDatetime ? "datetime" : "number";
}

Error invalid_field_value(const model::JsonPath& key, FieldUsage use, std::string_view reason) {
    return {ErrorCode::kBadInput,
            fmt::format("Expected {} value for {} in the payload and/or in the formula defaults. "
                        "Error: {}",
                        name_of(use), key.to_string(), reason)};
}

/// Whether a payload index of this type would store the value.
bool is_indexable(model::FieldType type, const ValueView& value) {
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

/// An integer index stores each value only once per point.
void drop_repeated(std::vector<ValueView>& numbers) {
    const auto smaller = [](const auto& a, const auto& b) { return a.number < b.number; };
    const auto same = [](const auto& a, const auto& b) { return a.number == b.number; };
    std::sort(numbers.begin(), numbers.end(), smaller);
    numbers.erase(std::unique(numbers.begin(), numbers.end(), same), numbers.end());
}

/// Parses the prefetch index from `$score` or `$score[1]`. Returns nullopt for other names.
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
    Impl(const model::Formula& source_formula, const model::FieldSchemas& fields,
         Deadline query_deadline)
        : formula(source_formula), schema(fields), deadline(std::move(query_deadline)) {
        const auto filters = formula_inputs(formula).conditions;
        const auto indexed = filters.empty() ? nullptr : model::indexed_fields_of(schema);
        for (const auto* filter : filters)
            conditions.try_emplace(filter, *filter, deadline, indexed);
        read_defaults();
    }

    /// Parses the defaults as one JSON object keyed by position, so that they have the same
    /// representation as payload values.
    void read_defaults() {
        std::string json = "{";
        std::size_t position = 0;
        for (const auto& [name, value] : formula.defaults) {
            json += fmt::format("{}\"{}\":{}", position == 0 ? "" : ",", position, value);
            ++position;
        }
        json += '}';
        if (!defaults.read(json)) return;  // cannot fail: each default was decoded from JSON
        position = 0;
        for (const auto& [name, value] : formula.defaults) {
            defaults.values_at(model::JsonPath::key(std::to_string(position++)), values);
            if (values.elements.size() != 1) continue;
            const auto& element = values.elements.front();
            if (const auto source = source_of(name)) {
                if (element.is_number()) score_defaults[*source] = element.number;
                continue;
            }
            if (const auto path = model::JsonPath::parse(name); path.ok())
                field_defaults.emplace(*path, element);
        }
    }

    /// Returns the usable values of a field, or its default if there are none.
    Result<std::vector<ValueView>*> look_up(const model::JsonPath& key, FieldUsage use) {
        payload.values_at(key, values);
        auto& found = values.elements;
        if (const auto indexed = schema.find(key); indexed != schema.end()) {
            const auto type = indexed->second.type;
            std::erase_if(found, [type](const auto& value) { return !is_indexable(type, value); });
            if (type == model::FieldType::kInteger) drop_repeated(found);
        }
        if (found.empty()) {
            const auto fallback = field_defaults.find(key);
            if (fallback == field_defaults.end())
                return invalid_field_value(key, use, "No value found in a payload nor defaults");
            found.push_back(fallback->second);
        }
        return &found;
    }

    Result<ValueView> only_value(const model::JsonPath& key, FieldUsage use) {
        QD_ASSIGN(const auto* found, look_up(key, use));
        if (found->size() == 1) return found->front();
        return invalid_field_value(key, use, fmt::format("Value is not a {}", name_of(use)));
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
        const auto fallback = score_defaults.find(source);
        return fallback == score_defaults.end() ? 0.0 : fallback->second;
    }

    Result<double> value(const model::PayloadVariable& variable) {
        QD_ASSIGN(const auto found, only_value(variable.key, FieldUsage::kNumber));
        if (found.is_number()) return found.number;
        return invalid_field_value(variable.key, FieldUsage::kNumber, "Value is not a number");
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
        for (const auto& location : *found) {
            if (!location.place)
                return invalid_field_value(distance.to, FieldUsage::kGeoPoint,
                                           "Value is not a geo point");
            nearest = std::min(nearest, model::geo_distance(distance.origin, *location.place));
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
        return invalid_field_value(variable.key, FieldUsage::kDatetime, "Value is not a datetime");
    }

    Result<double> value(const model::ListExpression& list) {
        using Kind = model::ListExpression::Kind;
        double result = list.kind == Kind::kMult ? 1 : 0;
        bool first = true;
        for (const auto& part : list.parts) {
            QD_ASSIGN(const double operand, evaluate(part));
            switch (list.kind) {
                case Kind::kSum:
                    result += operand;
                    break;
                case Kind::kMult:
                    if (operand == 0) return 0.0;
                    result *= operand;
                    break;
                case Kind::kMax:
                    result = first ? operand : std::max(result, operand);
                    break;
                case Kind::kMin:
                    result = first ? operand : std::min(result, operand);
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
            return not_finite(fmt::format(fmt::runtime(form), format_number(x)), result);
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
        return not_finite(fmt::format("{}/{}", format_number(left), format_number(right)), result);
    }

    Result<double> value(const model::Power& power) {
        QD_ASSIGN(const double base, evaluate(*power.base));
        QD_ASSIGN(const double exponent, evaluate(*power.exponent));
        const double result = std::pow(base, exponent);
        if (std::isfinite(result)) return result;
        return not_finite(fmt::format("{}^{}", format_number(base), format_number(exponent)),
                          result);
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
    std::map<model::JsonPath, ValueView> field_defaults;  // by payload key
    std::map<std::uint64_t, double> score_defaults;       // by prefetch index

    // State for the point being scored.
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
        return Error{ErrorCode::kInternal, "the payload of a point is not valid JSON"};
    impl.point = &point;
    impl.scores = &scores;
    QD_ASSIGN(const double result, impl.evaluate(impl.formula.root));
    if (std::abs(result) <= FLT_MAX) return result;
    const double overflowed = std::isnan(result) ? result : std::copysign(HUGE_VAL, result);
    return not_finite(format_number(result) + " as f32", overflowed);
}

}  // namespace qdrantd::query
