// SPDX-License-Identifier: Apache-2.0
// The filter is compiled once. Lists are sorted for fast membership tests, and conditions that need
// no payload come first, so that a payload is parsed only if those do not decide the result.
#include <qdrantd/model/filter/filter_eval.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>

#include "model/filter/field_clause.hpp"
#include "model/json/json_document.hpp"
#include "model/json/path_values.hpp"
#include "model/point/parse_budget.hpp"
#include "model/point/top_level_keys.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;

/// The work of a condition is counted in bytes of payload that take about as long to examine.
constexpr std::size_t kConditionWork = 64;
constexpr std::size_t kVertexWork = 8;
/// Less than a millisecond for most conditions, and about ten for the slowest tokenizer.
constexpr std::size_t kWorkPerDeadlineCheck = std::size_t{64} << 10;

struct CompiledFilter;

/// The scope of a condition: the elements of the array at the full path `outer`, or points if that
/// is null. `indexed` lists the fields whose index affects the meaning of conditions.
struct ConditionScope {
    const IndexedFields* indexed = nullptr;
    const JsonPath* outer = nullptr;
};

struct CompiledCondition {
    CompiledCondition(const Condition& condition, const ConditionScope& scope);
    CompiledCondition(CompiledCondition&&) noexcept = default;
    CompiledCondition& operator=(CompiledCondition&&) noexcept = default;

    const Condition* source;
    std::optional<FieldClause> field;
    std::optional<PresenceClause> presence;  // For is_empty and is_null.
    std::unique_ptr<CompiledFilter> sub;     // For nested conditions and sub-filters.
    bool reads_payload = true;
    std::size_t work = kConditionWork;  // In addition to the payload that it reads.
};

struct CompiledFilter {
    CompiledFilter(const Filter& filter, const ConditionScope& scope)
        : must(compile(filter.must, scope)),
          should(compile(filter.should, scope)),
          must_not(compile(filter.must_not, scope)) {
        if (filter.min_should) {
            min_should = compile(filter.min_should->conditions, scope);
            min_count = filter.min_should->min_count;
            has_min_should = true;
        }
    }

    [[nodiscard]] bool reads_payload() const {
        const auto reads = [](const std::vector<CompiledCondition>& conditions) {
            return std::any_of(conditions.begin(), conditions.end(),
                               [](const CompiledCondition& c) { return c.reads_payload; });
        };
        return reads(must) || reads(should) || reads(must_not) || reads(min_should);
    }

    std::vector<CompiledCondition> must;
    std::vector<CompiledCondition> should;
    std::vector<CompiledCondition> must_not;
    std::vector<CompiledCondition> min_should;
    std::uint64_t min_count = 0;
    bool has_min_should = false;

  private:
    static std::vector<CompiledCondition> compile(const std::vector<Condition>& conditions,
                                                  const ConditionScope& scope) {
        std::vector<CompiledCondition> compiled;
        compiled.reserve(conditions.size());
        for (const auto& condition : conditions)
            compiled.emplace_back(condition, scope);
        std::stable_partition(compiled.begin(), compiled.end(),
                              [](const CompiledCondition& c) { return !c.reads_payload; });
        return compiled;
    }
};

CompiledCondition::CompiledCondition(const Condition& condition, const ConditionScope& scope)
    : source(&condition) {
    if (const auto* on = std::get_if<FieldCondition>(&condition)) {
        field.emplace(*on, scope.indexed, scope.outer);
        if (const auto* polygon = std::get_if<GeoPolygon>(&on->clause)) {
            work += kVertexWork * polygon->exterior.size();
            for (const auto& ring : polygon->interiors)
                work += kVertexWork * ring.size();
        }
    } else if (const auto* nested = std::get_if<NestedCondition>(&condition)) {
        const auto array = scope.outer ? scope.outer->join(nested->key) : nested->key;
        sub = std::make_unique<CompiledFilter>(*nested->filter,
                                               ConditionScope{scope.indexed, &array});
    } else if (const auto* inner = std::get_if<SubFilter>(&condition)) {
        sub = std::make_unique<CompiledFilter>(*inner->filter, scope);
        reads_payload = sub->reads_payload();
    } else if (const auto* empty = std::get_if<IsEmptyCondition>(&condition)) {
        presence.emplace(empty->key, PresenceClause::Predicate::kEmpty, true, scope.indexed,
                         scope.outer);
    } else if (const auto* null = std::get_if<IsNullCondition>(&condition)) {
        presence.emplace(null->key, PresenceClause::Predicate::kNull, true, scope.indexed,
                         scope.outer);
    } else {
        reads_payload = false;
    }
}

}  // namespace

struct FilterEvaluator::Impl {
    Impl(const Filter& filter, Deadline given, const IndexedFields* indexed)
        : compiled(filter, ConditionScope{indexed}),
          reads(compiled.reads_payload()),
          deadline(given) {}

    /// What a filter is evaluated on: a point, or an array element inside a nested condition. For
    /// an element, `point` is null and conditions on the point never hold.
    struct Subject {
        const PointView* point = nullptr;
        const element* root = nullptr;
    };

    bool holds(CompiledFilter& filter, const Subject& subject) {
        const auto satisfies = [&](CompiledCondition& c) { return holds(c, subject); };
        const auto all = [&](auto& list) {
            return std::all_of(list.begin(), list.end(), satisfies);
        };
        const auto any = [&](auto& list) {
            return std::any_of(list.begin(), list.end(), satisfies);
        };
        if (!all(filter.must) || any(filter.must_not)) return false;
        if (!filter.should.empty() && !any(filter.should)) return false;
        return !filter.has_min_should || satisfies_min_should(filter, subject);
    }

    bool satisfies_min_should(CompiledFilter& filter, const Subject& subject) {
        std::uint64_t found = 0;
        for (auto& condition : filter.min_should) {
            if (found >= filter.min_count) break;
            if (holds(condition, subject)) ++found;
        }
        return found >= filter.min_count;
    }

    /// Counts the work of one condition, and returns false once the deadline has passed. A single
    /// point can take seconds, so checking between points would not be enough.
    bool in_time(const CompiledCondition& condition) {
        work += condition.work + (condition.reads_payload ? payload_bytes : 0);
        if (work < kWorkPerDeadlineCheck) return true;
        timed_out = timed_out || deadline.passed();
        if (!timed_out) work = 0;
        return !timed_out;
    }

    bool holds(CompiledCondition& condition, const Subject& subject) {
        if (!in_time(condition)) return false;
        const auto& source = *condition.source;
        if (std::holds_alternative<SubFilter>(source)) return holds(*condition.sub, subject);
        if (!condition.reads_payload) return subject.point && holds_for(source, *subject.point);
        const auto* from = root_of(subject);
        if (!from) return false;
        if (condition.field) return condition.field->holds(*from);
        if (condition.presence) return condition.presence->holds(*from);
        const auto& nested = std::get<NestedCondition>(source);
        return any_value_at(*from, nested.key.steps(), [&](const element& item) {
            return item.is_object() && holds(*condition.sub, Subject{nullptr, &item});
        });
    }

    static bool holds_for(const Condition& condition, const PointView& point) {
        if (const auto* ids = std::get_if<HasIdCondition>(&condition)) {
            return std::binary_search(ids->ids.begin(), ids->ids.end(), point.id);
        }
        if (const auto* vector = std::get_if<HasVectorCondition>(&condition)) {
            return point.has_vector && (*point.has_vector)(vector->name);
        }
        if (const auto* ranges = std::get_if<HashRangesCondition>(&condition)) {
            const auto& bounds = ranges->bounds;
            const auto above =
                std::upper_bound(bounds.begin(), bounds.end(), point.id.stable_hash());
            return (above - bounds.begin()) % 2 == 1;
        }
        const auto& slice = std::get<SliceCondition>(condition);
        return slice.total != 0 && slice_hash(point.id) % slice.total == slice.index;
    }

    /// Returns the object to evaluate, parsing the point's payload on first use. Returns null if
    /// the payload is invalid JSON, or if the wait for parse memory timed out.
    const element* root_of(const Subject& subject) {
        if (subject.root) return subject.root;
        if (!parsed) {
            parsed = true;
            const auto json = subject.point->payload_json;
            readable =
                json.size() < TopLevelKeys::kPayloadBytesMin ? parse(json) : parse_part(json);
            root = document.root();
            if (!readable && !timed_out && !reported) {
                // Log only once, because a corrupt store usually has many such payloads.
                reported = true;
                log_error("filter", "payload_unreadable", "id={}", subject.point->id.to_string());
            }
        }
        return readable ? &root : nullptr;
    }

    bool parse(std::string_view json) { return document.parse(json) == simdjson::SUCCESS; }

    bool parse_part(std::string_view json) {
        if (!keys) collect_keys(keys.emplace(), compiled);
        const auto part = keys->extract(json);
        reservation = reserve_parse_memory(part.size(), deadline);
        timed_out = !reservation;
        return reservation && parse(part);
    }

    static void collect_keys(TopLevelKeys& keys, const CompiledFilter& filter) {
        for (const auto* list :
             {&filter.must, &filter.should, &filter.must_not, &filter.min_should}) {
            for (const auto& condition : *list) {
                const auto& source = *condition.source;
                if (const auto* field = std::get_if<FieldCondition>(&source)) {
                    keys.add(field->key);
                } else if (const auto* empty = std::get_if<IsEmptyCondition>(&source)) {
                    keys.add(empty->key);
                } else if (const auto* null = std::get_if<IsNullCondition>(&source)) {
                    keys.add(null->key);
                } else if (const auto* nested = std::get_if<NestedCondition>(&source)) {
                    keys.add(nested->key);  // Its inner filter reads only below this key.
                } else if (condition.sub) {
                    collect_keys(keys, *condition.sub);
                }
            }
        }
    }

    /// Also frees the document, which would otherwise keep its memory for the next payload.
    void release_parse_memory() {
        if (reservation->bytes() > 0) document = JsonDocument();
        reservation.reset();
    }

    CompiledFilter compiled;
    bool reads;
    JsonDocument document;
    element root;
    bool parsed = false;
    bool readable = false;
    bool reported = false;
    const Deadline deadline;
    bool timed_out = false;
    std::size_t work = 0;              // Since the deadline was last checked.
    std::size_t payload_bytes = 0;     // The size of the current point's payload.
    std::optional<TopLevelKeys> keys;  // The filter's keys, collected at the first large payload.
    std::optional<ByteBudget::Reservation> reservation;  // Held while a large document is parsed.
};

FilterEvaluator::FilterEvaluator(const Filter& filter, Deadline deadline,
                                 const std::shared_ptr<const IndexedFields>& indexed)
    : impl_(std::make_unique<Impl>(filter, deadline, indexed.get())) {}
FilterEvaluator::~FilterEvaluator() = default;
FilterEvaluator::FilterEvaluator(FilterEvaluator&&) noexcept = default;

bool FilterEvaluator::matches(const PointView& point) {
    impl_->parsed = false;
    impl_->timed_out = false;
    impl_->payload_bytes = point.payload_json.size();
    const bool holds = impl_->holds(impl_->compiled, Impl::Subject{&point, nullptr});
    if (impl_->reservation) impl_->release_parse_memory();
    // An unreadable payload matches nothing, not even a filter of negations.
    return holds && !impl_->timed_out && (!impl_->parsed || impl_->readable);
}

bool FilterEvaluator::timed_out() const { return impl_->timed_out; }

bool FilterEvaluator::needs_payload() const { return impl_->reads; }

}  // namespace qdrantd::model
