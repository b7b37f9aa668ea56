// SPDX-License-Identifier: Apache-2.0
// What single values satisfy a clause of a field condition (spec data.md §5.3, §5.4,
// new-in-1.20.md §5). The one place that says it, for the evaluation of payloads and for indexes.
// Thread safety: free functions are pure; a TextMatcher has one user.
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

/// How two numbers compare, whatever types hold them: none is rounded to another type.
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
        const auto whole = static_cast<A>(b);
        return a == whole ? static_cast<double>(whole) <=> b : a <=> whole;
    } else {
        return a <=> b;
    }
}

template <typename A>
std::partial_ordering compare_numbers(A a, const Number& b) {
    return std::visit([a](auto bound) { return compare_numbers(a, bound); }, b);
}

/// Is `value` inside all the bounds that are given? Value is double, int64 or uint64.
template <typename Bounds, typename Value>
bool within(const Bounds& bounds, Value value) {
    return (!bounds.gt || compare_numbers(value, *bounds.gt) > 0) &&
           (!bounds.gte || compare_numbers(value, *bounds.gte) >= 0) &&
           (!bounds.lt || compare_numbers(value, *bounds.lt) < 0) &&
           (!bounds.lte || compare_numbers(value, *bounds.lte) <= 0);
}

/// A text clause made ready for many texts: its words are cut out once.
class TextMatcher {
  public:
    /// Words go by `analyzer`, and are lower-case words without one. Prefixes and substrings are
    /// those of the bytes.
    explicit TextMatcher(const MatchText& match,
                         std::shared_ptr<const text::Analyzer> analyzer = nullptr);

    /// Does one text satisfy the clause by itself?
    [[nodiscard]] bool matches(std::string_view value);

    /// For texts that count together: begin(), then add() each, until one answers true. A phrase
    /// lies in one of them.
    void begin();
    [[nodiscard]] bool add(std::string_view value);

  private:
    [[nodiscard]] bool add_words(std::string_view value);
    [[nodiscard]] bool has_phrase(std::string_view value) const;

    MatchText::Kind kind_;
    std::string text_;                                // of prefixes and substrings
    std::shared_ptr<const text::Analyzer> analyzer_;  // of the others
    std::vector<std::string> words_;                  // sorted and unique, but for phrases
    std::vector<std::size_t> failure_table_;                // of a phrase: see has_phrase()
    std::vector<bool> found_;                         // of `words_`, since begin()
    std::size_t missing_ = 0;
};

}  // namespace qdrantd::model
