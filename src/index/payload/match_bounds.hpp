// SPDX-License-Identifier: Apache-2.0
// What is known about the slots that satisfy a condition: some certainly do, some may, the others
// do not. Spans combine as conditions do, also under negation, where a plain superset would be
// wrong: what may not match after a `must_not` is what certainly matched before. Thread safety:
// value. Invariants: sure is part of maybe, which is part of the universe.
#pragma once

#include <span>
#include <utility>

#include <roaring/roaring.hh>

namespace qdrantd::index {

class MatchBounds {
  public:
    /// Exactly these.
    static MatchBounds exactly(Roaring slots);
    /// All of `certain`, none outside `possible`. Exact when they are equal.
    static MatchBounds between(Roaring certain, Roaring possible);
    /// Any slot may match; `certain` do.
    static MatchBounds open(Roaring certain = {});

    [[nodiscard]] bool is_exact() const { return kind_ == Kind::kExact; }
    /// Nothing bounds it from above but the universe.
    [[nodiscard]] bool is_open() const { return kind_ == Kind::kOpen; }
    [[nodiscard]] const Roaring& certain() const { return certain_; }
    /// REQUIRES: !is_open().
    [[nodiscard]] const Roaring& possible() const { return is_exact() ? certain_ : possible_; }

    /// As possible(), moved out.
    [[nodiscard]] Roaring take_possible() && { return std::move(is_exact() ? certain_ : possible_); }

    static MatchBounds intersect(const MatchBounds& a, const MatchBounds& b);
    static MatchBounds unite(const MatchBounds& a, const MatchBounds& b);
    /// What two answers to one condition say together.
    static MatchBounds tighten(const MatchBounds& a, const MatchBounds& b);
    [[nodiscard]] MatchBounds negated(const Roaring& universe) const;
    /// At least `count` of the spans hold.
    static MatchBounds at_least(std::span<const MatchBounds> spans, std::size_t count,
                             const Roaring& universe);

  private:
    enum class Kind { kExact, kBetween, kOpen };
    Kind kind_ = Kind::kExact;
    Roaring certain_;
    Roaring possible_;  // of kBetween alone
};

}  // namespace qdrantd::index
