// SPDX-License-Identifier: Apache-2.0
// Defines which single values satisfy the clause of a field condition. Both payload evaluation and
// indexes use these definitions.
// Thread safety: the free functions are pure. A TextMatcher is not thread-safe.
#pragma once

#include <cmath>
#include <compare>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::model {

/// Compares two numbers of any types exactly, without rounding either to the other's type.
template <typename A, typename B>
std::partial_ordering compare_numbers(A a, B b) {
    if constexpr (std::is_integral_v<A> && std::is_integral_v<B>) {
        if (std::cmp_less(a, b)) return std::partial_ordering::less;
        return std::cmp_equal(a, b) ? std::partial_ordering::equivalent
                                    : std::partial_ordering::greater;
    } else if constexpr (std::is_integral_v<B>) {
        return 0 <=> compare_numbers(b, a);
    } else if constexpr (std::is_integral_v<A>) {
        const double end = std::ldexp(1.0, std::numeric_limits<A>::digits);
        if (std::isnan(b)) return std::partial_ordering::unordered;
        if (b >= end) return std::partial_ordering::less;
        if (b < (std::is_signed_v<A> ? -end : 0.0)) return std::partial_ordering::greater;
        const auto truncated = static_cast<A>(b);
        return a == truncated ? static_cast<double>(truncated) <=> b : a <=> truncated;
    } else {
        return a <=> b;
    }
}

template <typename A>
std::partial_ordering compare_numbers(A a, const Number& b) {
    return std::visit([a](auto bound) { return compare_numbers(a, bound); }, b);
}

/// Whether `value`, a double, int64 or uint64, lies within all bounds that are given.
template <typename Bounds, typename Value>
bool within(const Bounds& bounds, Value value) {
    return (!bounds.gt || compare_numbers(value, *bounds.gt) > 0) &&
           (!bounds.gte || compare_numbers(value, *bounds.gte) >= 0) &&
           (!bounds.lt || compare_numbers(value, *bounds.lt) < 0) &&
           (!bounds.lte || compare_numbers(value, *bounds.lte) <= 0);
}

/// A text clause that is tokenized once and then matched against many texts.
class TextMatcher {
  public:
    /// Tokenizes with `analyzer`, or into lowercase words if it is null. Prefixes and substrings
    /// are matched on the raw bytes.
    explicit TextMatcher(const MatchText& match,
                         std::shared_ptr<const text::Analyzer> analyzer = nullptr);

    /// Whether this text alone satisfies the clause.
    [[nodiscard]] bool matches(std::string_view value);

    /// To match several texts as one document, call begin() and then add() each text until it
    /// returns true. A phrase must lie within one text.
    void begin();
    [[nodiscard]] bool add(std::string_view value);

  private:
    [[nodiscard]] bool add_words(std::string_view value);
    [[nodiscard]] bool has_phrase(std::string_view value) const;

    MatchText::Kind kind_;
    std::string text_;                                // For prefix and substring clauses.
    std::shared_ptr<const text::Analyzer> analyzer_;  // For all other clauses.
    std::vector<std::string> words_;                  // Sorted and unique, except for a phrase.
    std::vector<std::size_t> failure_table_;          // For a phrase; see has_phrase().
    std::vector<bool> found_;  // Which of words_ have been seen since begin().
    std::size_t missing_ = 0;
};

}  // namespace qdrantd::model
