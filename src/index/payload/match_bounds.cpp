// SPDX-License-Identifier: Apache-2.0
#include "index/payload/match_bounds.hpp"

#include <algorithm>
#include <vector>

namespace qdrantd::index {

namespace {

// The work of at_least() is the product of its list and its count; past this it says "any slot".
constexpr std::size_t kMaxCountingSteps = 4096;

/// Slots that are in at least `count` of the sets.
Roaring in_at_least(const std::vector<const Roaring*>& sets, std::size_t count) {
    std::vector<Roaring> reached(count);  // [i]: slots in at least i + 1 sets so far
    for (const auto* set : sets) {
        for (std::size_t i = count; i-- > 1;)
            reached[i] |= reached[i - 1] & *set;
        reached[0] |= *set;
    }
    return std::move(reached.back());
}

}  // namespace

MatchBounds MatchBounds::exactly(Roaring slots) {
    MatchBounds span;
    span.certain_ = std::move(slots);
    return span;
}

MatchBounds MatchBounds::between(Roaring certain, Roaring possible) {
    MatchBounds span;
    // sure is a part of maybe, so equal sizes mean equal sets.
    if (certain.cardinality() != possible.cardinality()) {
        span.kind_ = Kind::kBetween;
        span.possible_ = std::move(possible);
    }
    span.certain_ = std::move(certain);
    return span;
}

MatchBounds MatchBounds::open(Roaring certain) {
    MatchBounds span;
    span.kind_ = Kind::kOpen;
    span.certain_ = std::move(certain);
    return span;
}

MatchBounds MatchBounds::intersect(const MatchBounds& a, const MatchBounds& b) {
    if (a.is_exact() && b.is_exact()) return exactly(a.certain_ & b.certain_);
    if (a.is_open() && b.is_open()) return open(a.certain_ & b.certain_);
    if (a.is_open()) return between(a.certain_ & b.certain_, b.possible());
    if (b.is_open()) return between(a.certain_ & b.certain_, a.possible());
    return between(a.certain_ & b.certain_, a.possible() & b.possible());
}

MatchBounds MatchBounds::unite(const MatchBounds& a, const MatchBounds& b) {
    if (a.is_exact() && b.is_exact()) return exactly(a.certain_ | b.certain_);
    if (a.is_open() || b.is_open()) return open(a.certain_ | b.certain_);
    return between(a.certain_ | b.certain_, a.possible() | b.possible());
}

MatchBounds MatchBounds::tighten(const MatchBounds& a, const MatchBounds& b) {
    if (a.is_exact()) return a;
    if (b.is_exact()) return b;
    auto certain = a.certain_ | b.certain_;
    if (a.is_open() && b.is_open()) return open(std::move(certain));
    if (a.is_open() || b.is_open()) return between(std::move(certain), (a.is_open() ? b : a).possible_);
    return between(std::move(certain), a.possible_ & b.possible_);
}

MatchBounds MatchBounds::negated(const Roaring& universe) const {
    if (is_exact()) return exactly(universe - certain_);
    if (is_open()) return certain_.isEmpty() ? open() : between({}, universe - certain_);
    return between(universe - possible_, universe - certain_);
}

MatchBounds MatchBounds::at_least(std::span<const MatchBounds> spans, std::size_t count,
                            const Roaring& universe) {
    if (count == 0) return exactly(universe);
    if (count > spans.size()) return exactly({});
    if (spans.size() * count > kMaxCountingSteps) return open();
    std::vector<const Roaring*> certain;
    std::vector<const Roaring*> possible;
    for (const auto& span : spans) {
        certain.push_back(&span.certain());
        possible.push_back(span.is_open() ? &universe : &span.possible());
    }
    const bool exact = std::all_of(spans.begin(), spans.end(),
                                   [](const MatchBounds& span) { return span.is_exact(); });
    if (exact) return exactly(in_at_least(certain, count));
    return between(in_at_least(certain, count), in_at_least(possible, count));
}

}  // namespace qdrantd::index
