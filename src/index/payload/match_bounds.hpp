// SPDX-License-Identifier: Apache-2.0
// Lower and upper bounds on the set of slots that satisfy a condition: some certainly match, some
// possibly match, and the rest do not. Unlike a plain superset, bounds stay correct under negation,
// because the slots that certainly match are the ones that `must_not` certainly excludes.
// Invariants: certain() is a subset of possible(), which is a subset of the universe.
#pragma once

#include <span>
#include <utility>

#include <roaring/roaring.hh>

namespace qdrantd::index {

class MatchBounds {
  public:
    /// Exactly these slots match.
    static MatchBounds exactly(Roaring slots);
    /// All of `certain` match, and none outside `possible`. The result is exact if they are equal.
    static MatchBounds between(Roaring certain, Roaring possible);
    /// All of `certain` match, and any other slot may.
    static MatchBounds open(Roaring certain = {});

    [[nodiscard]] bool is_exact() const { return kind_ == Kind::kExact; }
    /// Whether the only upper bound is the universe.
    [[nodiscard]] bool is_open() const { return kind_ == Kind::kOpen; }
    [[nodiscard]] const Roaring& certain() const { return certain_; }
    /// REQUIRES: !is_open().
    [[nodiscard]] const Roaring& possible() const { return is_exact() ? certain_ : possible_; }

    /// Like possible(), but moves the set out.
    [[nodiscard]] Roaring take_possible() && {
        return std::move(is_exact() ? certain_ : possible_);
    }

    static MatchBounds intersect(const MatchBounds& a, const MatchBounds& b);
    /// Equals intersect(a, b.negated(universe)), but avoids the complement unless `a` is open.
    static MatchBounds subtract(const MatchBounds& a, const MatchBounds& b,
                                const Roaring& universe);
    static MatchBounds unite(const MatchBounds& a, const MatchBounds& b);
    /// Combines two sets of bounds on the same condition.
    static MatchBounds tighten(const MatchBounds& a, const MatchBounds& b);
    [[nodiscard]] MatchBounds negated(const Roaring& universe) const;
    /// Returns the bounds for at least `count` of the conditions holding.
    static MatchBounds at_least(std::span<const MatchBounds> conditions, std::size_t count,
                                const Roaring& universe);

  private:
    enum class Kind { kExact, kBetween, kOpen };
    Kind kind_ = Kind::kExact;
    Roaring certain_;
    Roaring possible_;  // Used by kBetween only.
};

}  // namespace qdrantd::index
