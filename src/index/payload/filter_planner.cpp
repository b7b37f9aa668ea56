// SPDX-License-Identifier: Apache-2.0
// Nested conditions are evaluated in one of two ways. An index with the `nested` option has one
// entry per element, so the whole inner filter is evaluated on elements and the result is mapped to
// points.
//
// Other indexes know only points. `nested a { b = 1 }` requires one element of `a` with b = 1, and
// the index on `a[].b` yields the slots where some element has it. The two are equivalent for a
// single condition and for a disjunction. For a conjunction the index gives only an upper bound,
// since different elements may satisfy the parts. It gives no information about a negation, or
// about a condition that holds for missing values.
#include "index/payload/filter_planner.hpp"

#include <algorithm>

#include <qdrantd/model/filter/match.hpp>

namespace qdrantd::index {

namespace {

/// A range that takes fewer entries than this to evaluate is always read from its index.
constexpr std::uint64_t kWideRangeEntriesMin = 32'768;
/// Checking one payload that is not in the block cache costs as much as reading this many entries
/// of a range.
constexpr std::uint64_t kEntriesPerPayloadRead = 10'000;

/// The intersection of the parts of a filter so far.
class Conjunction {
  public:
    explicit Conjunction(const Roaring& universe) : universe_(universe) {}

    void add(MatchBounds part, bool is_negated = false) {
        if (!all_) {
            all_ = is_negated ? part.negated(universe_) : std::move(part);
        } else {
            all_ = is_negated ? MatchBounds::subtract(*all_, part, universe_)
                              : MatchBounds::intersect(*all_, part);
        }
    }
    [[nodiscard]] bool has_fewer_than(std::uint64_t slots) const {
        return all_ && !all_->is_open() && all_->possible().cardinality() < slots;
    }
    [[nodiscard]] MatchBounds take() {
        return all_ ? *std::move(all_) : MatchBounds::exactly(universe_);
    }

  private:
    const Roaring& universe_;
    std::optional<MatchBounds> all_;
};

bool allows_zero(const model::ValuesCount& bounds) {
    return model::within(bounds, std::uint64_t{0});
}

MatchBounds conjunction(const std::vector<MatchBounds>& parts) {
    MatchBounds all = parts.front();
    for (std::size_t i = 1; i < parts.size(); ++i)
        all = MatchBounds::intersect(all, parts[i]);
    return all;
}

/// Finds the slots or rows in `all` that satisfy a clause other than ValuesCount.
MatchBounds find_clause(const PathIndex& index, const Roaring& all, const FieldClause& clause) {
    if (const auto* empty = std::get_if<model::FieldIsEmpty>(&clause)) {
        auto not_empty = MatchBounds::exactly(index.presence.not_empty());
        return empty->expected ? not_empty.negated(all) : not_empty;
    }
    if (const auto* null = std::get_if<model::FieldIsNull>(&clause)) {
        auto has_null = MatchBounds::exactly(index.presence.null_elements());
        return null->expected ? has_null : has_null.negated(all);
    }
    return index.values->find(clause);
}

/// Whether the index treats the strings of several elements as one text, although the condition
/// applies to a single element.
bool joins_texts(const PathIndex& index, const model::FieldCondition& field) {
    const auto* text = match_of<model::MatchText>(field.clause);
    return text && text->kind == model::MatchText::Kind::kText && index.values->text();
}

}  // namespace

const model::FieldCondition* field_condition_of(const model::Condition& condition,
                                                std::optional<model::FieldCondition>& storage) {
    if (const auto* empty = std::get_if<model::IsEmptyCondition>(&condition))
        return &storage.emplace(model::FieldCondition{empty->key, model::FieldIsEmpty{true}});
    if (const auto* null = std::get_if<model::IsNullCondition>(&condition))
        return &storage.emplace(model::FieldCondition{null->key, model::FieldIsNull{true}});
    return std::get_if<model::FieldCondition>(&condition);
}

bool needs_value(const model::FieldCondition& field) {
    if (const auto* empty = std::get_if<model::FieldIsEmpty>(&field.clause))
        return !empty->expected;
    if (const auto* null = std::get_if<model::FieldIsNull>(&field.clause)) return null->expected;
    if (const auto* count = std::get_if<model::ValuesCount>(&field.clause)) {
        return !allows_zero(*count);
    }
    return true;
}

const PathIndex* FilterPlanner::ready(const model::JsonPath& path) const {
    const auto* index = queryable_index(indexes_, path);
    // Only an index over the same rows can distinguish these elements.
    return index && elements_ && index->rows.get() != elements_->rows ? nullptr : index;
}

std::uint64_t FilterPlanner::range_entries(const model::Condition& condition) const {
    const auto* on = std::get_if<model::FieldCondition>(&condition);
    const auto* index = on && !elements_ ? ready(on->key) : nullptr;
    return index ? index->values->range_entries(on->clause) : 0;
}

MatchBounds FilterPlanner::evaluate(const model::Filter& filter, WideRanges ranges) const {
    struct WideRange {
        std::uint64_t entries;
        const model::Condition* condition;
        bool is_negated;
    };
    std::vector<WideRange> wide;
    Conjunction all(universe_);
    for (const bool is_negated : {false, true}) {
        for (const auto& condition : is_negated ? filter.must_not : filter.must) {
            if (const auto entries = range_entries(condition); entries >= kWideRangeEntriesMin) {
                wide.push_back({entries, &condition, is_negated});
            } else {
                all.add(evaluate(condition), is_negated);
            }
        }
    }
    if (!filter.should.empty()) all.add(any_of(filter.should));
    if (filter.min_should) {
        std::vector<MatchBounds> options;
        for (const auto& condition : filter.min_should->conditions)
            options.push_back(evaluate(condition));
        all.add(MatchBounds::at_least(options, filter.min_should->min_count, universe_));
    }
    // Wide ranges come last, because checking the payloads of a few candidates is cheaper.
    std::sort(wide.begin(), wide.end(),
              [](const WideRange& a, const WideRange& b) { return a.entries < b.entries; });
    for (const auto& range : wide) {
        const bool is_skipped = ranges == WideRanges::kMaySkip &&
                                all.has_fewer_than(range.entries / kEntriesPerPayloadRead);
        all.add(is_skipped ? MatchBounds::open() : evaluate(*range.condition), range.is_negated);
    }
    return all.take();
}

MatchBounds FilterPlanner::any_of(const std::vector<model::Condition>& conditions) const {
    MatchBounds any = evaluate(conditions.front());
    for (std::size_t i = 1; i < conditions.size(); ++i)
        any = MatchBounds::unite(any, evaluate(conditions[i]));
    return any;
}

MatchBounds FilterPlanner::evaluate(const model::Condition& condition) const {
    if (deadline_.passed()) return MatchBounds::open();
    std::optional<model::FieldCondition> storage;
    if (const auto* on = field_condition_of(condition, storage))
        return field(full_path(on->key), *on);
    if (const auto* in = std::get_if<model::NestedCondition>(&condition)) {
        const auto array = full_path(in->key);
        auto exact = elements_ ? std::nullopt : by_elements(array, *in->filter);
        if (exact && exact->is_exact()) return *exact;
        const auto bounds = nested(array, *in->filter);
        return exact ? MatchBounds::tighten(*exact, bounds) : bounds;
    }
    if (const auto* sub = std::get_if<model::SubFilter>(&condition))
        return evaluate(*sub->filter, WideRanges::kEvaluate);
    // Conditions on the point never hold for an element.
    if (elements_) return MatchBounds::exactly({});
    if (const auto* ids = std::get_if<model::HasIdCondition>(&condition)) {
        return MatchBounds::exactly(ids_.at(ids));
    }
    return MatchBounds::open();  // has_vector and slice do not depend on the payload.
}

MatchBounds FilterPlanner::field(const model::JsonPath& path,
                                 const model::FieldCondition& field) const {
    const auto* index = ready(path);
    if (!index || deadline_.passed()) return MatchBounds::open();
    if (const auto* bounds = std::get_if<model::ValuesCount>(&field.clause)) {
        return with_count(*index, *bounds);
    }
    if (elements_ || !index->rows) return find_clause(*index, universe_, field.clause);
    // A point matches if one element does, even if the condition is that a value is absent.
    const auto& rows = *index->rows;
    return rows.slots_of(find_clause(*index, rows.all(), field.clause));
}

/// Missing values count as one value of length zero, but only if all values are missing.
MatchBounds FilterPlanner::with_count(const PathIndex& index,
                                      const model::ValuesCount& bounds) const {
    const bool by_row = index.rows && !elements_;
    const auto slots_of = [&](Roaring found) {
        return by_row ? index.rows->slots_of(found) : std::move(found);
    };
    auto slots = slots_of(index.presence.with_count(bounds));
    if (allows_zero(bounds)) slots |= universe_ - slots_of(index.presence.present());
    return MatchBounds::exactly(std::move(slots));
}

std::optional<MatchBounds> FilterPlanner::by_elements(const model::JsonPath& array,
                                                      const model::Filter& filter) const {
    for (const auto& [path, index] : indexes_) {
        if (!index.is_queryable() || index.schema.nested != array) continue;
        const FilterPlanner elements(*this, {index.rows.get(), array});
        return index.rows->slots_of(elements.evaluate(filter));
    }
    return std::nullopt;
}

MatchBounds FilterPlanner::nested(const model::JsonPath& array, const model::Filter& filter) const {
    std::vector<MatchBounds> parts;
    for (const auto& condition : filter.must)
        parts.push_back(nested(array, condition));
    if (!filter.should.empty()) parts.push_back(nested_any(array, filter.should));
    if (filter.min_should) {
        std::vector<MatchBounds> options;
        for (const auto& condition : filter.min_should->conditions)
            options.push_back(nested(array, condition));
        auto part = MatchBounds::at_least(options, filter.min_should->min_count, universe_);
        // Several options must hold for the same element, as in a conjunction.
        if (filter.min_should->min_count > 1 && !part.is_open()) {
            part = MatchBounds::between({}, part.possible());
        }
        parts.push_back(std::move(part));
    }
    if (parts.empty()) return MatchBounds::open();
    auto all = conjunction(parts);
    if (parts.size() == 1 && filter.must_not.empty()) return all;
    return all.is_open() ? MatchBounds::open() : MatchBounds::between({}, all.possible());
}

MatchBounds FilterPlanner::nested_any(const model::JsonPath& array,
                                      const std::vector<model::Condition>& conditions) const {
    MatchBounds any = nested(array, conditions.front());
    for (std::size_t i = 1; i < conditions.size(); ++i)
        any = MatchBounds::unite(any, nested(array, conditions[i]));
    return any;
}

MatchBounds FilterPlanner::nested(const model::JsonPath& array,
                                  const model::Condition& condition) const {
    std::optional<model::FieldCondition> storage;
    if (const auto* on = field_condition_of(condition, storage)) {
        if (!needs_value(*on)) return MatchBounds::open();
        const auto path = array.join(on->key);
        auto found = field(path, *on);
        const auto* index = ready(path);
        return index && joins_texts(*index, *on) ? MatchBounds::between({}, found.possible())
                                                 : found;
    }
    if (const auto* in = std::get_if<model::NestedCondition>(&condition)) {
        return nested(array.join(in->key), *in->filter);
    }
    if (const auto* sub = std::get_if<model::SubFilter>(&condition)) {
        return nested(array, *sub->filter);
    }
    return MatchBounds::exactly({});  // Conditions on the point never hold for an element.
}

void FilterPlanner::collect_fields(const model::Filter& filter, const model::JsonPath* array,
                                   FilterFields& fields) const {
    for (const auto* conditions : {&filter.must, &filter.should, &filter.must_not}) {
        for (const auto& condition : *conditions)
            collect_field(condition, array, fields);
    }
    if (!filter.min_should) return;
    for (const auto& condition : filter.min_should->conditions)
        collect_field(condition, array, fields);
}

void FilterPlanner::collect_field(const model::Condition& condition, const model::JsonPath* array,
                                  FilterFields& fields) const {
    std::optional<model::FieldCondition> storage;
    if (const auto* on = field_condition_of(condition, storage)) {
        const auto path = array == nullptr ? on->key : array->join(on->key);
        const auto* index = ready(path);
        const bool is_queryable =
            index != nullptr && (array == nullptr ? !evaluate(condition).is_open()
                                                  : !nested(*array, condition).is_open());
        if (is_queryable) {
            fields.indexed.emplace_back(path, index->schema.type);
        } else {
            fields.unindexed.push_back(path);
        }
        return;
    }
    if (const auto* sub = std::get_if<model::SubFilter>(&condition))
        return collect_fields(*sub->filter, array, fields);
    const auto* in = std::get_if<model::NestedCondition>(&condition);
    if (in == nullptr) return;  // The condition is on the point, not on its payload.
    const auto path = array == nullptr ? in->key : array->join(in->key);
    collect_fields(*in->filter, &path, fields);
}

}  // namespace qdrantd::index
