// SPDX-License-Identifier: Apache-2.0
// Cardinality estimation for filters. The expected value assumes that conditions are independent,
// whereas the minimum and maximum hold under any correlation.
#include <algorithm>
#include <cmath>

#include <qdrantd/model/filter/match.hpp>

#include "index/payload/filter_planner.hpp"

namespace qdrantd::index {

namespace {

using model::Condition;
using model::Filter;

/// Returns the fraction of the hash space that the ranges cover. Ids hash uniformly.
double share_of(const std::vector<std::uint64_t>& bounds) {
    constexpr double kAll = 18446744073709551616.0;  // 2^64
    double sum = 0;
    for (std::size_t i = 0; i < bounds.size(); i += 2) {
        const auto end = i + 1 < bounds.size() ? static_cast<double>(bounds[i + 1]) : kAll;
        sum += end - static_cast<double>(bounds[i]);
    }
    return sum / kAll;
}

/// Whether the index must scan all of its values to estimate the clause.
bool scans_all_values(const PathIndex& index, const FieldClause& clause) {
    return index.schema.type == model::FieldType::kKeyword &&
           (match_of<model::MatchText>(clause) ||
            std::holds_alternative<model::DatetimeRange>(clause));
}

/// Estimates one clause among `total` slots or rows.
CardinalityEstimate estimate_clause(const PathIndex& index, std::uint64_t total,
                                    const FieldClause& clause) {
    const auto exactly = [](std::uint64_t n) { return CardinalityEstimate{n, n, n}; };
    const auto others = [total](std::uint64_t n) { return total - std::min(n, total); };
    if (const auto* empty = std::get_if<model::FieldIsEmpty>(&clause)) {
        const auto count = index.presence.not_empty().cardinality();
        return exactly(empty->expected ? others(count) : count);
    }
    if (const auto* null = std::get_if<model::FieldIsNull>(&clause)) {
        const auto count = index.presence.null_elements().cardinality();
        return exactly(null->expected ? count : others(count));
    }
    const auto* bounds = std::get_if<model::ValuesCount>(&clause);
    if (bounds == nullptr) return index.values->estimate(clause);
    const auto count = index.presence.with_count(*bounds).cardinality();
    if (!model::within(*bounds, std::uint64_t{0})) return exactly(count);
    return exactly(count + others(index.presence.present().cardinality()));
}

class Estimator {
  public:
    /// If `needs_scan` is not null, it is set to true instead of scanning all values of an index.
    Estimator(const PathIndexes& indexes, std::uint64_t total, Deadline deadline,
              bool* needs_scan = nullptr)
        : indexes_(indexes),
          total_(total),
          deadline_(std::move(deadline)),
          needs_scan_(needs_scan) {}

    CardinalityEstimate of(const Filter& filter, const model::JsonPath* outer) const {
        std::vector<CardinalityEstimate> parts;
        for (const auto& condition : filter.must)
            parts.push_back(of(condition, outer));
        for (const auto& condition : filter.must_not)
            parts.push_back(outer ? unknown() : complement(of(condition, outer)));
        if (!filter.should.empty()) parts.push_back(any_of(all_of(filter.should, outer)));
        if (filter.min_should) {
            parts.push_back(at_least(all_of(filter.min_should->conditions, outer),
                                     filter.min_should->min_count));
        }
        return conjunction_of(parts);
    }

  private:
    using Estimates = std::vector<CardinalityEstimate>;

    [[nodiscard]] CardinalityEstimate unknown() const { return {0, total_ / 2, total_}; }

    Estimates all_of(const std::vector<Condition>& conditions, const model::JsonPath* outer) const {
        Estimates all;
        for (const auto& condition : conditions)
            all.push_back(of(condition, outer));
        return all;
    }

    /// `outer` is the array of the enclosing nested condition, or null.
    CardinalityEstimate of(const Condition& condition, const model::JsonPath* outer) const {
        if (deadline_.passed()) return unknown();
        const auto at = [&](const model::JsonPath& key) { return outer ? outer->join(key) : key; };
        std::optional<model::FieldCondition> storage;
        if (const auto* on = field_condition_of(condition, storage))
            return of_field(at(on->key), *on, outer != nullptr);
        if (const auto* in = std::get_if<model::NestedCondition>(&condition)) {
            const auto path = at(in->key);
            auto inside = of(*in->filter, &path);
            inside.min = 0;  // Different elements may satisfy the individual conditions.
            return inside;
        }
        if (const auto* sub = std::get_if<model::SubFilter>(&condition)) {
            return of(*sub->filter, outer);
        }
        return of_point(condition, outer != nullptr);
    }

    /// Estimates a condition on the point itself, which never holds inside a nested condition.
    [[nodiscard]] CardinalityEstimate of_point(const Condition& condition, bool nested) const {
        if (nested) return {};
        if (const auto* ids = std::get_if<model::HasIdCondition>(&condition)) {
            const auto count = std::min<std::uint64_t>(ids->ids.size(), total_);
            return {0, count, count};
        }
        if (const auto* slice = std::get_if<model::SliceCondition>(&condition)) {
            return {0, total_ / std::max<std::uint64_t>(slice->total, 1), total_};
        }
        if (const auto* ranges = std::get_if<model::HashRangesCondition>(&condition)) {
            return bounded(0, share_of(ranges->bounds), total_);
        }
        return unknown();
    }

    CardinalityEstimate of_field(const model::JsonPath& key, const model::FieldCondition& field,
                                 bool nested) const {
        const auto* index = queryable_index(indexes_, key);
        if (!index || (nested && !needs_value(field))) return unknown();
        if (needs_scan_ != nullptr && scans_all_values(*index, field.clause)) {
            *needs_scan_ = true;
            return unknown();
        }
        if (!index->rows) return clamped(estimate_clause(*index, total_, field.clause));
        if (std::holds_alternative<model::ValuesCount>(field.clause)) return unknown();
        // This estimate counts elements, of which a point may have several.
        const auto rows = estimate_clause(*index, index->rows->all().cardinality(), field.clause);
        return clamped({std::min<std::uint64_t>(rows.min, 1), rows.expected, rows.max});
    }

    [[nodiscard]] CardinalityEstimate clamped(CardinalityEstimate e) const {
        return {std::min(e.min, total_), std::min(e.expected, total_), std::min(e.max, total_)};
    }
    [[nodiscard]] CardinalityEstimate complement(CardinalityEstimate e) const {
        return {total_ - e.max, total_ - e.expected, total_ - e.min};
    }

    [[nodiscard]] double share(std::uint64_t n) const {
        return total_ == 0 ? 0 : static_cast<double>(n) / static_cast<double>(total_);
    }
    [[nodiscard]] std::uint64_t part(double fraction) const {
        return static_cast<std::uint64_t>(
            std::llround(std::clamp(fraction, 0.0, 1.0) * static_cast<double>(total_)));
    }

    [[nodiscard]] CardinalityEstimate bounded(std::uint64_t min, double fraction,
                                              std::uint64_t max) const {
        return {min, std::clamp(part(fraction), min, std::max(min, max)), max};
    }

    [[nodiscard]] CardinalityEstimate conjunction_of(const Estimates& parts) const {
        double fraction = 1;
        std::uint64_t missing = 0;  // An upper bound on the slots that fail some part.
        std::uint64_t max = total_;
        for (const auto& e : parts) {
            fraction *= share(e.expected);
            missing += total_ - e.min;
            max = std::min(max, e.max);
        }
        return bounded(total_ > missing ? total_ - missing : 0, fraction, max);
    }

    [[nodiscard]] CardinalityEstimate any_of(const Estimates& parts) const {
        double none_fraction = 1;
        std::uint64_t min = 0;
        std::uint64_t max = 0;
        for (const auto& e : parts) {
            none_fraction *= 1 - share(e.expected);
            min = std::max(min, e.min);
            max = std::min(total_, max + e.max);
        }
        return bounded(min, 1 - none_fraction, max);
    }

    /// Computes the probability that at least `count` independent parts hold, by dynamic
    /// programming over the number of parts that hold rather than by enumerating subsets.
    [[nodiscard]] CardinalityEstimate at_least(const Estimates& parts, std::uint64_t count) const {
        if (count == 0) return {total_, total_, total_};
        if (count > parts.size()) return {};
        // exactly[k] is the probability that k of the parts so far hold.
        std::vector<double> exactly(parts.size() + 1, 0.0);
        exactly[0] = 1;
        std::uint64_t sum = 0;
        for (const auto& e : parts) {
            if (deadline_.passed()) return unknown();
            const double holds = share(e.expected);
            for (std::size_t k = parts.size(); k > 0; --k)
                exactly[k] = exactly[k] * (1 - holds) + exactly[k - 1] * holds;
            exactly[0] *= 1 - holds;
            sum += e.max;
        }
        double fraction = 0;
        for (auto k = static_cast<std::size_t>(count); k <= parts.size(); ++k)
            fraction += exactly[k];
        // Each matching slot uses up `count` of the matches that all parts have in total.
        const auto max = std::min(total_, sum / count);
        const auto min = count == parts.size() ? conjunction_of(parts).min : 0;
        return bounded(std::min(min, max), fraction, max);
    }

    const PathIndexes& indexes_;
    std::uint64_t total_;
    const Deadline deadline_;
    bool* const needs_scan_;
};

}  // namespace

CardinalityEstimate estimate_filter(const PathIndexes& indexes, const Filter& filter,
                                    std::uint64_t total, const Deadline& deadline) {
    return Estimator(indexes, total, deadline).of(filter, nullptr);
}

std::optional<CardinalityEstimate> try_estimate_filter(const PathIndexes& indexes,
                                                       const Filter& filter, std::uint64_t total) {
    bool needs_scan = false;
    const auto estimate =
        Estimator(indexes, total, Deadline::never(), &needs_scan).of(filter, nullptr);
    return needs_scan ? std::nullopt : std::optional(estimate);
}

}  // namespace qdrantd::index
