// SPDX-License-Identifier: Apache-2.0
#include "index/payload/match_bounds.hpp"

#include <algorithm>
#include <vector>

namespace qdrantd::index {

namespace {

// at_least() takes conditions * count steps. Above this limit it returns open bounds.
constexpr std::size_t kMaxCountingSteps = 4096;

/// Returns the slots that are in at least `count` of the sets.
Roaring in_at_least(const std::vector<const Roaring*>& sets, std::size_t count) {
    // reached[i] holds the slots in at least i + 1 sets so far.
    std::vector<Roaring> reached(count);
    for (const auto* set : sets) {
        for (std::size_t i = count; i-- > 1;)
            reached[i] |= reached[i - 1] & *set;
        reached[0] |= *set;
    }
    return std::move(reached.back());
}

}  // namespace

MatchBounds MatchBounds::exactly(Roaring slots) {
    MatchBounds bounds;
    bounds.certain_ = std::move(slots);
    return bounds;
}

MatchBounds MatchBounds::between(Roaring certain, Roaring possible) {
    MatchBounds bounds;
    // `certain` is a subset of `possible`, so equal sizes mean equal sets.
    if (certain.cardinality() != possible.cardinality()) {
        bounds.kind_ = Kind::kBetween;
        bounds.possible_ = std::move(possible);
    }
    bounds.certain_ = std::move(certain);
    return bounds;
}

MatchBounds MatchBounds::open(Roaring certain) {
    MatchBounds bounds;
    bounds.kind_ = Kind::kOpen;
    bounds.certain_ = std::move(certain);
    return bounds;
}

MatchBounds MatchBounds::intersect(const MatchBounds& a, const MatchBounds& b) {
    if (a.is_exact() && b.is_exact()) return exactly(a.certain_ & b.certain_);
    if (a.is_open() && b.is_open()) return open(a.certain_ & b.certain_);
    if (a.is_open()) return between(a.certain_ & b.certain_, b.possible());
    if (b.is_open()) return between(a.certain_ & b.certain_, a.possible());
    return between(a.certain_ & b.certain_, a.possible() & b.possible());
}

MatchBounds MatchBounds::subtract(const MatchBounds& a, const MatchBounds& b,
                                  const Roaring& universe) {
    if (a.is_open()) return intersect(a, b.negated(universe));
    if (a.is_exact() && b.is_exact()) return exactly(a.certain_ - b.certain_);
    return between(b.is_open() ? Roaring() : a.certain_ - b.possible(), a.possible() - b.certain_);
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
    if (a.is_open() || b.is_open())
        return between(std::move(certain), (a.is_open() ? b : a).possible_);
    return between(std::move(certain), a.possible_ & b.possible_);
}

MatchBounds MatchBounds::negated(const Roaring& universe) const {
    if (is_exact()) return exactly(universe - certain_);
    if (is_open()) return certain_.isEmpty() ? open() : between({}, universe - certain_);
    return between(universe - possible_, universe - certain_);
}

MatchBounds MatchBounds::at_least(std::span<const MatchBounds> conditions, std::size_t count,
                                  const Roaring& universe) {
    if (count == 0) return exactly(universe);
    if (count > conditions.size()) return exactly({});
    if (conditions.size() * count > kMaxCountingSteps) return open();
    std::vector<const Roaring*> certain;
    std::vector<const Roaring*> possible;
    for (const auto& bounds : conditions) {
        certain.push_back(&bounds.certain());
        possible.push_back(bounds.is_open() ? &universe : &bounds.possible());
    }
    const bool exact = std::all_of(conditions.begin(), conditions.end(),
                                   [](const MatchBounds& bounds) { return bounds.is_exact(); });
    if (exact) return exactly(in_at_least(certain, count));
    return between(in_at_least(certain, count), in_at_least(possible, count));
}

}  // namespace qdrantd::index
