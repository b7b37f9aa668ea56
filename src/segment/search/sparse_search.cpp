// SPDX-License-Identifier: Apache-2.0
#include "segment/search/sparse_search.hpp"

#include <algorithm>
#include <limits>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/distance.hpp>

namespace qdrantd::segment {
namespace {

/// Entries of lists that are walked in the time that one point takes on its own.
constexpr std::size_t kEntriesPerPoint = 500;
/// And in one step of the deadline.
constexpr std::size_t kEntriesPerStep = 1024;
/// Bounds are given up once their points take so many times as long as the lists would.
constexpr std::size_t kMostScoredTimes = 2;

/// Offers the points of lists, window by window, to the best ones.
class ListSearch {
  public:
    using Best = FilteredTopK<float>;
    using QueryLists = index::SparsePostings::QueryLists;
    ListSearch(const SparseVectorColumn& field, const index::SparseQuery& query,
               std::optional<float> threshold, Best& best)
        : field_(field), query_(query), threshold_(threshold), best_(best) {}

    /// Returns how many points were scored.
    std::size_t search(const index::SparsePostings& lists, const QueryLists& query_lists) {
        // Marking each entry costs more than looking at all sums once there are so many.
        constexpr std::size_t kSlotsPerEntry = 8;
        const bool many = query_lists.entries * kSlotsPerEntry > lists.end() - lists.begin();
        if (!many || !best_.bounded()) return offer_all(lists, query_lists);
        const auto hits = offer_above_zero(lists, query_lists);
        // Points that share a dimension count with products of 0 and below, too, where there are
        // too few others.
        if (threshold_.value_or(-1) >= 0 || best_.least().value_or(0) > 0) return hits;
        return offer_all(lists, query_lists, [](float product) { return !(product > 0); });
    }

  private:
    std::size_t offer_above_zero(const index::SparsePostings& lists, const QueryLists& query_lists) {
        // Of the best so far, the window has its share; some times as many have bounds like theirs.
        constexpr std::size_t kScoredPerBest = 4;
        const std::size_t slots = lists.end() - lists.begin();
        const std::size_t expected = kScoredPerBest * best_.limit() * slots / lists.end();
        const std::size_t most = query_lists.in_columns / kEntriesPerPoint;
        const bool is_bounded = expected < most && lists.bound(query_lists, known_bar(), bounds_);
        std::size_t scored = 0;
        if (is_bounded && offer_by_bounds(kMostScoredTimes * most, scored)) return scored;
        return lists.each_hit_above(bar(), query_lists, scores_, [&](Slot slot, float product) {
            if (!is_bounded || !bounds_.was_taken(slot)) offer(slot, product);
            return bar();
        });
    }
    /// False where more than `most` points would have to be scored, as where many are equal.
    bool offer_by_bounds(std::size_t most, std::size_t& scored) {
        while (bounds_.take(bar(), slots_)) {
            std::erase_if(slots_, [&](Slot slot) { return !best_.is_eligible(slot); });
            scored += slots_.size();
            if (scored > most) {
                bounds_.undo_take();
                return false;
            }
            for (std::size_t i = 0; i < slots_.size(); ++i) {
                if (i + 1 < slots_.size()) prefetch_data(field_.row(slots_[i + 1]));
                float product = 0;
                if (query_.dot(field_.row(slots_[i]), product) && product > 0)
                    offer(slots_[i], product);
            }
        }
        return true;
    }
    static void prefetch_data(const index::SparseVectorView& row) {
        constexpr std::size_t kMostBytes = 512;
        prefetch(row.dimensions.data(), std::min(row.dimensions.size_bytes(), kMostBytes));
        prefetch(row.weights.data(), std::min(row.weights.size_bytes(), kMostBytes));
    }
    static bool any(float /*product*/) { return true; }
    template <typename Counts = bool (*)(float)>
    std::size_t offer_all(const index::SparsePostings& lists, const QueryLists& query_lists,
                          const Counts& counts = any) {
        std::size_t hits = 0;
        lists.each_hit(query_lists, scores_, [&](Slot slot, float product) {
            ++hits;
            if (counts(product)) offer(slot, product);
        });
        return hits;
    }
    void offer(Slot slot, float product) {
        product = vec::clamp_similarity(product);
        if (!threshold_ || product > *threshold_) best_.offer(slot, product);
    }
    /// Smaller products do not count; 0 where all above it do.
    [[nodiscard]] float known_bar() const {
        return std::max({threshold_.value_or(0), best_.least().value_or(0), 0.0F});
    }
    /// The same, above 0.
    [[nodiscard]] float bar() const {
        return std::max(known_bar(), std::numeric_limits<float>::denorm_min());
    }

    const SparseVectorColumn& field_;
    const index::SparseQuery& query_;
    const std::optional<float> threshold_;
    Best& best_;
    index::SparsePostings::Scores scores_;
    index::SparseBounds bounds_;
    std::vector<Slot> slots_;
};

}  // namespace

Result<std::vector<FilteredTopK<float>::Entry>> search_sparse(
    const Segment::Impl& segment, const ReadView& view, const SparseVectorColumn& field,
    const model::SparseVector& query, PointFilter* filter, std::size_t limit,
    std::optional<float> threshold, DeadlineCheck& deadline) {
    FilteredTopK<float> best(segment, view, filter, limit, deadline);
    if (query.indices.empty() || limit == 0) return best.take();
    const index::SparseVectorView row{query.indices, query.values};
    const index::SparseQuery pairs(row);
    auto& report = deadline.report();
    const auto encoded_bytes = (sizeof(std::uint32_t) + sizeof(float)) * query.indices.size();
    const auto note = [&](std::size_t points) {
        report.points_scored += points;
        report.compared_bytes += points * encoded_bytes;
    };
    const auto product_of = [&](Slot slot) -> std::optional<float> {
        float product = 0;
        note(1);
        if (!field.has(slot) || !pairs.dot(field.row(slot), product)) return std::nullopt;
        product = vec::clamp_similarity(product);
        return threshold && !(product > *threshold) ? std::nullopt : std::optional(product);
    };
    const auto lists = field.lists();
    std::vector<index::SparsePostings::QueryLists> walks;
    std::size_t entries = 0;
    for (const auto& one : *lists) {
        walks.push_back(one->query_lists(row));
        entries += walks.back().entries;
        QD_TRY(deadline.step(query.indices.size()));
    }
    const bool few = filter != nullptr && filter->candidates() &&
                     filter->candidates()->slots.cardinality() * kEntriesPerPoint < entries;
    report.strategy =
        few ? model::ReadStrategy::kFilteredScan : model::ReadStrategy::kInvertedIndex;
    if (few) {
        QD_TRY(best.scan(product_of, 1));
        return best.take();
    }
    ListSearch search(field, pairs, threshold, best);
    for (std::size_t i = 0; i < walks.size(); ++i) {
        note(search.search(*(*lists)[i], walks[i]));
        QD_TRY(deadline.step(1 + walks[i].entries / kEntriesPerStep));
    }
    for (auto slot = lists->empty() ? Slot{0} : lists->back()->end(); slot < view.slots(); ++slot) {
        if (const auto product = product_of(slot)) best.offer(slot, *product);
        QD_TRY(deadline.step());
    }
    return best.take();
}

}  // namespace qdrantd::segment
