// SPDX-License-Identifier: Apache-2.0
// The filter is compiled once: lists are sorted for quick membership, and conditions that need no
// payload come first, so that a payload is parsed only when they leave the answer open.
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

/// What conditions are asked of: elements of the array at `outer` (its whole path), or points where
/// that is null. `indexed`: their fields with a text index.
struct AskedOf {
    const IndexedFields* indexed = nullptr;
    const JsonPath* outer = nullptr;
};

struct CompiledCondition {
    CompiledCondition(const Condition& condition, const AskedOf& asked);
    CompiledCondition(CompiledCondition&&) noexcept = default;
    CompiledCondition& operator=(CompiledCondition&&) noexcept = default;

    const Condition* source;
    std::optional<FieldClause> field;
    std::optional<PresenceClause> presence;  // of is_empty and is_null
    std::unique_ptr<CompiledFilter> sub;     // of nested and sub-filters
    bool reads_payload = true;
    std::size_t work = kConditionWork;  // in addition to the payload that it reads
};

struct CompiledFilter {
    CompiledFilter(const Filter& filter, const AskedOf& asked)
        : must(compile(filter.must, asked)),
          should(compile(filter.should, asked)),
          must_not(compile(filter.must_not, asked)) {
        if (filter.min_should) {
            min_should = compile(filter.min_should->conditions, asked);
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
                                                  const AskedOf& asked) {
        std::vector<CompiledCondition> compiled;
        compiled.reserve(conditions.size());
        for (const auto& condition : conditions)
            compiled.emplace_back(condition, asked);
        std::stable_partition(compiled.begin(), compiled.end(),
                              [](const CompiledCondition& c) { return !c.reads_payload; });
        return compiled;
    }
};

CompiledCondition::CompiledCondition(const Condition& condition, const AskedOf& asked)
    : source(&condition) {
    if (const auto* on = std::get_if<FieldCondition>(&condition)) {
        field.emplace(*on, asked.indexed, asked.outer);
        if (const auto* polygon = std::get_if<GeoPolygon>(&on->clause)) {
            work += kVertexWork * polygon->exterior.size();
            for (const auto& ring : polygon->interiors)
                work += kVertexWork * ring.size();
        }
    } else if (const auto* nested = std::get_if<NestedCondition>(&condition)) {
        const auto array = asked.outer ? asked.outer->join(nested->key) : nested->key;
        sub = std::make_unique<CompiledFilter>(*nested->filter, AskedOf{asked.indexed, &array});
    } else if (const auto* inner = std::get_if<SubFilter>(&condition)) {
        sub = std::make_unique<CompiledFilter>(*inner->filter, asked);
        reads_payload = sub->reads_payload();
    } else if (const auto* empty = std::get_if<IsEmptyCondition>(&condition)) {
        presence.emplace(empty->key, PresenceClause::Predicate::kEmpty, true, asked.indexed,
                         asked.outer);
    } else if (const auto* null = std::get_if<IsNullCondition>(&condition)) {
        presence.emplace(null->key, PresenceClause::Predicate::kNull, true, asked.indexed, asked.outer);
    } else {
        reads_payload = false;
    }
}

}  // namespace

struct FilterEvaluator::Impl {
    Impl(const Filter& filter, Deadline given, const IndexedFields* indexed)
        : compiled(filter, AskedOf{indexed}), reads(compiled.reads_payload()), deadline(given) {}

    /// What a filter is judged on: a point, or an element inside nested (then `point` is null and
    /// conditions on the point never hold).
    struct Subject {
        const PointView* point = nullptr;
        const element* root = nullptr;
    };

    bool holds(CompiledFilter& filter, const Subject& subject) {
        const auto true_of = [&](CompiledCondition& c) { return holds(c, subject); };
        const auto all = [&](auto& list) { return std::all_of(list.begin(), list.end(), true_of); };
        const auto any = [&](auto& list) { return std::any_of(list.begin(), list.end(), true_of); };
        if (!all(filter.must) || any(filter.must_not)) return false;
        if (!filter.should.empty() && !any(filter.should)) return false;
        return !filter.has_min_should || enough(filter, subject);
    }

    bool enough(CompiledFilter& filter, const Subject& subject) {
        std::uint64_t found = 0;
        for (auto& condition : filter.min_should) {
            if (found >= filter.min_count) break;
            if (holds(condition, subject)) ++found;
        }
        return found >= filter.min_count;
    }

    /// Counts the work of one condition; false once the deadline has passed. A single point can
    /// take seconds, so checking between points would not be enough.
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
        if (const auto* arcs = std::get_if<HashRangesCondition>(&condition)) {
            const auto& bounds = arcs->bounds;
            const auto above =
                std::upper_bound(bounds.begin(), bounds.end(), point.id.stable_hash());
            return (above - bounds.begin()) % 2 == 1;
        }
        const auto& slice = std::get<SliceCondition>(condition);
        return slice.total != 0 && slice_hash(point.id) % slice.total == slice.index;
    }

    /// The object to look into; parses the point's payload when it is first asked for. Null when it
    /// is no JSON, or when there was no room for it in time.
    const element* root_of(const Subject& subject) {
        if (subject.root) return subject.root;
        if (!parsed) {
            parsed = true;
            const auto json = subject.point->payload_json;
            readable = json.size() < TopLevelKeys::kPayloadBytesMin ? parse(json) : parse_part(json);
            root = document.root();
            if (!readable && !timed_out && !reported) {
                // Once is enough: a damaged store has more than one such payload.
                reported = true;
                log_error("filter", "payload_unreadable", "id={}", subject.point->id.to_string());
            }
        }
        return readable ? &root : nullptr;
    }

    bool parse(std::string_view json) { return document.parse(json) == simdjson::SUCCESS; }

    bool parse_part(std::string_view json) {
        if (!keys) note_keys(keys.emplace(), compiled);
        const auto part = keys->extract(json);
        room = reserve_parse_memory(part.size(), deadline);
        timed_out = !room;
        return room && parse(part);
    }

    static void note_keys(TopLevelKeys& keys, const CompiledFilter& filter) {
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
                    keys.add(nested->key);  // its own filter asks the elements there
                } else if (condition.sub) {
                    note_keys(keys, *condition.sub);
                }
            }
        }
    }

    /// The document goes with it, which keeps its memory for the next one otherwise.
    void give_back_room() {
        if (room->bytes() > 0) document = JsonDocument();
        room.reset();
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
    std::size_t work = 0;                  // since the deadline was last checked
    std::size_t payload_bytes = 0;         // of the current point
    std::optional<TopLevelKeys> keys;           // of the filter, once there was a large payload
    std::optional<ByteBudget::Reservation> room;  // of the document, when that is large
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
    if (impl_->room) impl_->give_back_room();
    // What cannot be read matches nothing, not even a filter of negations.
    return holds && !impl_->timed_out && (!impl_->parsed || impl_->readable);
}

bool FilterEvaluator::timed_out() const { return impl_->timed_out; }

bool FilterEvaluator::needs_payload() const { return impl_->reads; }

}  // namespace qdrantd::model
