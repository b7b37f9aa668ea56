// SPDX-License-Identifier: Apache-2.0
#include "model/filter/field_clause.hpp"

#include <algorithm>
#include <functional>

#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/filter/geo.hpp>

#include "model/filter/geo_value.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;
using simdjson::dom::element_type;

/// Calls `fn` with the value, or with each element if it is an array, until `fn` returns true.
template <typename Fn>
bool any_element(const element& value, Fn&& fn) {
    if (!value.is_array()) return fn(value);
    for (const auto item : unwrap(value.get_array())) {
        if (fn(item)) return true;
    }
    return false;
}

/// Returns the length of a value: the size of an array, 0 for null, and otherwise 1.
std::uint64_t count_of(const element& value) {
    if (!value.is_array()) return value.is_null() ? 0 : 1;
    // simdjson caps size() at 0xFFFFFF, so longer arrays are counted by iteration.
    const auto array = unwrap(value.get_array());
    if (array.size() < 0xFFFFFF) return array.size();
    return static_cast<std::uint64_t>(std::distance(array.begin(), array.end()));
}

bool has_count(const element& root, const JsonPath& key, const ValuesCount& bounds) {
    bool missing = true;
    const bool found = any_value_at(root, key.steps(), [&](const element& value) {
        missing = false;
        return within(bounds, count_of(value));
    });
    return found || (missing && within(bounds, std::uint64_t{0}));
}

bool is_empty_at(const element& root, PathSteps steps) {
    return !any_value_at(root, steps, [](const element& value) { return count_of(value) > 0; });
}

/// Whether a value at the path is null, or is an array that contains null.
bool is_null_at(const element& root, PathSteps steps) {
    return any_value_at(root, steps, [](const element& value) {
        return any_element(value, [](const element& item) { return item.is_null(); });
    });
}

const IndexedField* find_field(const IndexedFields* indexed, const JsonPath& key,
                               const JsonPath* outer) {
    if (indexed == nullptr) return nullptr;
    const auto found = indexed->find(outer == nullptr ? key : outer->join(key));
    return found == indexed->end() ? nullptr : &found->second;
}

/// Returns the canonical form of a UUID. Other texts are returned unchanged.
std::string as_uuid(std::string_view text) {
    const auto uuid = PointId::parse_uuid(text);
    return uuid.ok() ? uuid->to_string() : std::string(text);
}

/// Tests whether a single value satisfies a clause. Arrays are not expanded.
struct ValueMatcher {
    const element& item;
    const std::optional<ValueList>& list;

    bool operator()(const Match& match) const {
        if (!list) return equals(std::get<MatchValue>(match).value);
        if (!std::holds_alternative<MatchExcept>(match)) return list->contains(item);
        return !item.is_null() && !list->contains(item);
    }
    bool operator()(const Range& range) const { return in_range(range); }
    bool operator()(const ExactRange& range) const { return in_range(range); }
    bool operator()(const DatetimeRange& range) const {
        if (!item.is_string()) return false;
        const auto micros = parse_datetime(unwrap(item.get_string()));
        return micros && within(range, *micros);
    }
    bool operator()(const GeoRadius& circle) const { return is_inside(circle); }
    bool operator()(const GeoBoundingBox& box) const { return is_inside(box); }
    bool operator()(const GeoPolygon& polygon) const { return is_inside(polygon); }
    // These clauses apply to all values at once; see FieldClause::holds().
    bool operator()(const ValuesCount& /*clause*/) const { return false; }
    bool operator()(const FieldIsEmpty& /*clause*/) const { return false; }
    bool operator()(const FieldIsNull& /*clause*/) const { return false; }

  private:
    [[nodiscard]] bool equals(const std::variant<std::string, std::int64_t, bool>& expected) const {
        if (const auto* text = std::get_if<std::string>(&expected)) {
            return item.is_string() && unwrap(item.get_string()) == *text;
        }
        if (const auto* number = std::get_if<std::int64_t>(&expected)) {
            return item.type() == element_type::INT64 && unwrap(item.get_int64()) == *number;
        }
        return item.is_bool() && unwrap(item.get_bool()) == std::get<bool>(expected);
    }

    template <typename Bounds>
    [[nodiscard]] bool in_range(const Bounds& bounds) const {
        switch (item.type()) {
            case element_type::INT64:
                return within(bounds, unwrap(item.get_int64()));
            case element_type::UINT64:
                return within(bounds, unwrap(item.get_uint64()));
            case element_type::DOUBLE:
                return within(bounds, unwrap(item.get_double()));
            default:
                return false;
        }
    }

    template <typename Area>
    [[nodiscard]] bool is_inside(const Area& area) const {
        const auto point = geo_value(item);
        return point && inside(area, *point);
    }
};

}  // namespace

ValueList::ValueList(const Values& values, bool uuids) : uuids_(uuids) {
    if (const auto* strings = std::get_if<0>(&values)) {
        for (const auto& text : *strings)
            strings_.push_back(uuids ? as_uuid(text) : text);
        std::sort(strings_.begin(), strings_.end());
    } else {
        integers_ = std::get<1>(values);
        std::sort(integers_.begin(), integers_.end());
    }
}

bool ValueList::contains(const element& value) const {
    if (value.is_string() && !strings_.empty()) {
        const auto text = unwrap(value.get_string());
        if (uuids_) return std::binary_search(strings_.begin(), strings_.end(), as_uuid(text));
        return std::binary_search(strings_.begin(), strings_.end(), text, std::less<>());
    }
    if (value.type() == element_type::INT64 && !integers_.empty()) {
        const auto number = unwrap(value.get_int64());
        return std::binary_search(integers_.begin(), integers_.end(), number);
    }
    return false;
}

TextClause::TextClause(const JsonPath& key, const MatchText& match, const IndexedFields* indexed,
                       const JsonPath* outer)
    : steps_(key.steps()) {
    using Kind = MatchText::Kind;
    const bool by_bytes = match.kind == Kind::kPrefix || match.kind == Kind::kSubstring;
    const auto* field = by_bytes ? nullptr : find_field(indexed, key, outer);
    if (field == nullptr || field->analyzer == nullptr) {
        matcher_.emplace(match);
        return;
    }
    if (match.kind == Kind::kPhrase && !field->phrases) return;
    matcher_.emplace(match, field->analyzer);
    if (outer == nullptr && field->nested) {
        unit_ = Unit::kElement;
        array_steps_ = field->nested->steps().size();
    } else if (outer == nullptr || field->nested == *outer) {
        unit_ = Unit::kObject;
    }
}

bool TextClause::matches_combined(const element& root, PathSteps steps) {
    matcher_->begin();
    return any_value_at(root, steps, [this](const element& value) {
        return any_element(value, [this](const element& item) {
            return item.is_string() && matcher_->add(unwrap(item.get_string()));
        });
    });
}

bool TextClause::holds(const element& root) {
    if (!matcher_) return false;
    if (unit_ == Unit::kObject) return matches_combined(root, steps_);
    if (unit_ == Unit::kElement) {
        return any_value_at(root, steps_.first(array_steps_), [this](const element& item) {
            return item.is_object() && matches_combined(item, steps_.subspan(array_steps_));
        });
    }
    return any_value_at(root, steps_, [this](const element& value) {
        return any_element(value, [this](const element& item) {
            return item.is_string() && matcher_->matches(unwrap(item.get_string()));
        });
    });
}

FieldClause::FieldClause(const FieldCondition& field, const IndexedFields* indexed,
                         const JsonPath* outer)
    : field_(&field) {
    using Predicate = PresenceClause::Predicate;
    if (const auto* empty = std::get_if<FieldIsEmpty>(&field.clause))
        presence_.emplace(field.key, Predicate::kEmpty, empty->expected, indexed, outer);
    if (const auto* null = std::get_if<FieldIsNull>(&field.clause))
        presence_.emplace(field.key, Predicate::kNull, null->expected, indexed, outer);
    const auto* match = std::get_if<Match>(&field.clause);
    if (match == nullptr) return;
    const auto* index = find_field(indexed, field.key, outer);
    const bool uuids = index != nullptr && index->uuids;
    if (const auto* any = std::get_if<MatchAny>(match)) list_.emplace(any->values, uuids);
    if (const auto* except = std::get_if<MatchExcept>(match)) list_.emplace(except->values, uuids);
    if (const auto* text = std::get_if<MatchText>(match))
        text_.emplace(field.key, *text, indexed, outer);
    const auto* value = std::get_if<MatchValue>(match);
    const auto* text = value ? std::get_if<std::string>(&value->value) : nullptr;
    if (text && uuids) list_.emplace(std::vector<std::string>{*text}, uuids);
}

bool FieldClause::holds(const element& root) {
    if (text_) return text_->holds(root);
    if (presence_) return presence_->holds(root);
    const auto& clause = field_->clause;
    if (const auto* bounds = std::get_if<ValuesCount>(&clause)) {
        return has_count(root, field_->key, *bounds);
    }
    return any_value_at(root, field_->key.steps(), [&](const element& value) {
        return any_element(value, [&](const element& item) {
            return std::visit(ValueMatcher{item, list_}, clause);
        });
    });
}

PresenceClause::PresenceClause(const JsonPath& key, Predicate predicate, bool expected,
                               const IndexedFields* indexed, const JsonPath* outer)
    : steps_(key.steps()), predicate_(predicate), expected_(expected) {
    const auto* field = outer == nullptr ? find_field(indexed, key, outer) : nullptr;
    if (field && field->nested) array_steps_ = field->nested->steps().size();
}

bool PresenceClause::holds_for(const element& object, PathSteps steps) const {
    const bool found =
        predicate_ == Predicate::kEmpty ? is_empty_at(object, steps) : is_null_at(object, steps);
    return found == expected_;
}

bool PresenceClause::holds(const element& root) const {
    if (array_steps_ == 0) return holds_for(root, steps_);
    return any_value_at(root, steps_.first(array_steps_), [this](const element& item) {
        return item.is_object() && holds_for(item, steps_.subspan(array_steps_));
    });
}

}  // namespace qdrantd::model
