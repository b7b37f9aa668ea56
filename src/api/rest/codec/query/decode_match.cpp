// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_match.hpp"

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/filter/match.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_geo.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

constexpr std::array<Field, 4> kBounds{{{"gt"}, {"gte"}, {"lt"}, {"lte"}}};

Result<model::Match> decode_match_value(const JsonValue& value) {
    if (value.is(Kind::kString)) {
        QD_ASSIGN(auto text, decode_string(value));
        return model::Match(model::MatchValue{std::move(text)});
    }
    if (value.is(Kind::kBool)) {
        QD_ASSIGN(const bool flag, value.boolean());
        return model::Match(model::MatchValue{flag});
    }
    if (value.is(Kind::kInteger)) {
        QD_ASSIGN(const auto number, value.i64());
        return model::Match(model::MatchValue{number});
    }
    return value.wrong_type("a string, an integer or a boolean");
}

using ValueList = std::variant<std::vector<std::string>, std::vector<std::int64_t>>;

Result<ValueList> decode_values(const JsonValue& value) {
    if (!value.is(Kind::kArray)) {
        return value.wrong_type("a list of strings or a list of integers");
    }
    JsonValue element;
    JsonArray array(value);
    if (!array.next(element)) return ValueList(std::vector<std::string>());
    if (element.is(Kind::kInteger)) {
        std::vector<std::int64_t> numbers;
        numbers.reserve(value.size());
        do {
            QD_ASSIGN(const auto number, element.i64());
            numbers.push_back(number);
        } while (array.next(element));
        return ValueList(std::move(numbers));
    }
    std::vector<std::string> texts;
    texts.reserve(value.size());
    do {
        QD_ASSIGN(auto text, decode_string(element));
        texts.push_back(std::move(text));
    } while (array.next(element));
    return ValueList(std::move(texts));
}

Result<model::Match> decode_match(const JsonValue& value) {
    constexpr std::array<Field, 8> kForms{{{"value"},
                                           {"any"},
                                           {"except"},
                                           {"text"},
                                           {"text_any"},
                                           {"phrase"},
                                           {"prefix"},
                                           {"substring"}}};
    QD_ASSIGN(const auto forms, read_fields(value, kForms, "match object"));
    if (forms[0] != nullptr) return decode_match_value(*forms[0]);
    if (forms[1] != nullptr) {
        QD_ASSIGN(auto values, decode_values(*forms[1]));
        return model::Match(model::MatchAny{std::move(values)});
    }
    if (forms[2] != nullptr) {
        QD_ASSIGN(auto values, decode_values(*forms[2]));
        return model::Match(model::MatchExcept{std::move(values)});
    }
    using TextKind = model::MatchText::Kind;
    constexpr std::array kTexts{TextKind::kText, TextKind::kTextAny, TextKind::kPhrase,
                                TextKind::kPrefix, TextKind::kSubstring};
    for (std::size_t i = 0; i < kTexts.size(); ++i) {
        const auto* form = forms[3 + i];
        if (form == nullptr) continue;
        QD_ASSIGN(auto text, decode_string(*form));
        return model::Match(model::MatchText{kTexts[i], std::move(text)});
    }
    return value.fail(
        "Expected some form of match: `value`, `any`, `except`, `text`, `text_any`, `phrase`, "
        "`prefix` or `substring`");
}

using FieldClause = decltype(model::FieldCondition::clause);

Result<std::optional<std::int64_t>> datetime_bound(const JsonValue* value) {
    if (value == nullptr) return std::optional<std::int64_t>();
    QD_ASSIGN(const auto text, value->string());
    auto micros = model::parse_filter_datetime(text);
    if (!micros.ok()) return value->fail(micros.error().message);
    return std::optional<std::int64_t>(*micros);
}

using NumberBound = std::optional<model::Number>;

Result<NumberBound> number_bound(const JsonValue* value) {
    if (value == nullptr) return NumberBound();
    if (value->is(Kind::kInteger)) {
        if (const auto integer = value->i64(); integer.ok()) return NumberBound(*integer);
        QD_ASSIGN(const auto large, value->u64());
        return NumberBound(large);
    }
    QD_ASSIGN(const auto number, value->number());
    return NumberBound(number);
}

/// Converts the bound to a double. Returns false if the conversion is not exact.
bool to_exact_double(const NumberBound& bound, std::optional<double>& out) {
    if (!bound) return true;
    out = std::visit([](auto number) { return static_cast<double>(number); }, *bound);
    return model::compare_numbers(*out, *bound) == 0;
}

Result<FieldClause> decode_range(const JsonValue& value) {
    QD_ASSIGN(const auto bounds, read_fields(value, kBounds, "range object"));
    bool texts = false;
    for (std::size_t i = 0; i < kBounds.size(); ++i)
        texts |= bounds[i] != nullptr && bounds[i]->is(Kind::kString);
    if (texts) {
        model::DatetimeRange range;
        QD_ASSIGN(range.gt, datetime_bound(bounds[0]));
        QD_ASSIGN(range.gte, datetime_bound(bounds[1]));
        QD_ASSIGN(range.lt, datetime_bound(bounds[2]));
        QD_ASSIGN(range.lte, datetime_bound(bounds[3]));
        return FieldClause(range);
    }
    model::ExactRange exact;
    QD_ASSIGN(exact.gt, number_bound(bounds[0]));
    QD_ASSIGN(exact.gte, number_bound(bounds[1]));
    QD_ASSIGN(exact.lt, number_bound(bounds[2]));
    QD_ASSIGN(exact.lte, number_bound(bounds[3]));
    // Prefer model::Range, which peers of every version understand.
    model::Range range;
    if (to_exact_double(exact.gt, range.gt) && to_exact_double(exact.gte, range.gte) &&
        to_exact_double(exact.lt, range.lt) && to_exact_double(exact.lte, range.lte)) {
        return FieldClause(range);
    }
    return FieldClause(exact);
}

Result<FieldClause> decode_values_count(const JsonValue& value) {
    QD_ASSIGN(const auto bounds, read_fields(value, kBounds, "values_count object"));
    model::ValuesCount count;
    QD_ASSIGN(count.gt, optional_u64(bounds[0]));
    QD_ASSIGN(count.gte, optional_u64(bounds[1]));
    QD_ASSIGN(count.lt, optional_u64(bounds[2]));
    QD_ASSIGN(count.lte, optional_u64(bounds[3]));
    return FieldClause(count);
}

/// REQUIRES: `value` is the clause called `name`.
Result<FieldClause> decode_clause(std::string_view name, const JsonValue& value) {
    if (name == "match") {
        QD_ASSIGN(auto match, decode_match(value));
        return FieldClause(std::move(match));
    }
    if (name == "range") return decode_range(value);
    if (name == "values_count") return decode_values_count(value);
    if (name == "is_empty") {
        QD_ASSIGN(const bool wanted, value.boolean());
        return FieldClause(model::FieldIsEmpty{wanted});
    }
    if (name == "is_null") {
        QD_ASSIGN(const bool wanted, value.boolean());
        return FieldClause(model::FieldIsNull{wanted});
    }
    if (name == "geo_radius") {
        QD_ASSIGN(const auto circle, decode_geo_radius(value));
        return FieldClause(circle);
    }
    if (name == "geo_bounding_box") {
        QD_ASSIGN(const auto box, decode_geo_bounding_box(value));
        return FieldClause(box);
    }
    QD_ASSIGN(auto polygon, decode_geo_polygon(value));
    return FieldClause(std::move(polygon));
}

}  // namespace

Result<model::Condition> decode_field_condition(const JsonValue& value) {
    constexpr std::array<Field, 9> kFields{{{"key"},
                                            {"match"},
                                            {"range"},
                                            {"geo_bounding_box"},
                                            {"geo_radius"},
                                            {"geo_polygon"},
                                            {"values_count"},
                                            {"is_empty"},
                                            {"is_null"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "condition"));
    const auto* key = fields.given(0);
    if (!key->is(Kind::kString)) return value.fail("Filter condition 'key' must be a string");
    QD_ASSIGN(auto path, decode_path(*key));
    std::optional<FieldClause> clause;
    for (std::size_t i = 1; i < kFields.size(); ++i) {
        if (fields[i] == nullptr) continue;
        // Qdrant does not combine several clauses with AND, although most users who write them
        // expect that. Guessing could delete the wrong points, so the condition is rejected.
        if (clause) {
            return value.fail(
                "a field condition must have one clause only: write a condition for each");
        }
        QD_ASSIGN(clause, decode_clause(kFields[i].name, *fields[i]));
    }
    if (!clause) {
        value.issue("At least one field condition must be specified");
        clause = model::FieldIsEmpty{};
    }
    return model::Condition(model::FieldCondition{std::move(path), *std::move(clause)});
}

}  // namespace qdrantd::rest
