// SPDX-License-Identifier: Apache-2.0
#include "segment/search/multi_vector_search.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <qdrantd/vector/distance.hpp>

#include "segment/query/query_plan.hpp"

namespace qdrantd::segment {
namespace {

/// A quantized search rescores limit * kCandidateFactor + kCandidateExtra points. A filter that
/// needs payloads is also assumed to pass about one in kCandidateFactor points.
constexpr std::size_t kCandidateFactor = 4;
constexpr std::size_t kCandidateExtra = 100;
/// While a point may have been missed, the graph searches widen by this factor, up to a fraction of
/// all inner vectors.
constexpr std::size_t kWidthGrowth = 4;
constexpr std::size_t kWidthMaxDivisor = 32;
constexpr std::size_t kWidthMax = 16384;
/// A graph search costs at least this many comparisons for each hit that it keeps.
constexpr std::size_t kComparisonsPerHit = 16;

struct InnerFilterContext {
    const DeadlineCheck* deadline;
    const SlotColumns* columns;
    const ReadView* view;
    const InnerVectors* inner;
    const std::uint64_t* bits;  // one bit per slot, or nullptr to accept all
    Slot indexed_end;
};

bool accepts_inner_row(const void* context, Slot row) noexcept {
    const auto& state = *static_cast<const InnerFilterContext*>(context);
    const auto slot = state.inner->slot_of(row);
    if (slot >= state.indexed_end) return false;
    if (state.bits != nullptr && ((state.bits[slot / 64] >> (slot % 64)) & 1) == 0) return false;
    return state.view->is_visible(*state.columns, slot);
}

bool inner_search_timed_out(const void* context) noexcept {
    return static_cast<const InnerFilterContext*>(context)->deadline->passed();
}

/// A point's advantage from having inner vectors among the nearest hits.
struct Gain {
    float sum = 0;
    std::size_t query_index = 0;  // the last query vector that contributed, counted from 1
};

/// The points scored so far, and the best of them.
class ScoredPoints {
  public:
    using Entry = MultiVectorSearch::Best::Entry;

    explicit ScoredPoints(std::size_t wanted) : wanted_(wanted) {}

    [[nodiscard]] bool has(Slot slot) const { return slots_.contains(slot); }
    void add(Entry entry) {
        slots_.insert(entry.slot);
        all_.push_back(entry);
        if (best_.size() == wanted_ && entry.key <= best_.front().key) return;
        changed_ = true;
        best_.push_back(entry);
        std::push_heap(best_.begin(), best_.end(), larger_key);
        if (best_.size() <= wanted_) return;
        std::pop_heap(best_.begin(), best_.end(), larger_key);
        best_.pop_back();
    }
    /// The score that a point must exceed to be among the best.
    [[nodiscard]] float threshold() const {
        return best_.size() < wanted_ ? -std::numeric_limits<float>::infinity() : best_.front().key;
    }
    /// Whether the best points have changed since the previous call.
    bool has_changed() { return std::exchange(changed_, false); }
    std::vector<Entry> take() { return std::move(all_); }

  private:
    static bool larger_key(const Entry& a, const Entry& b) { return a.key > b.key; }

    const std::size_t wanted_;
    std::unordered_set<Slot> slots_;
    std::vector<Entry> all_;
    std::vector<Entry> best_;  // a heap with the worst entry first
    bool changed_ = false;
};

}  // namespace

std::optional<QuantizedMaxSim> QuantizedMaxSim::make(const model::MultiVector& query,
                                                     const index::HnswIndex& index,
                                                     const InnerVectors& inner) {
    QuantizedMaxSim result(inner);
    for (std::size_t at = 0; at < query.values.size(); at += query.dimension) {
        auto scorer = index.scorer(query.values.data() + at);
        if (!scorer) return std::nullopt;
        result.query_.push_back(std::move(*scorer));
    }
    return result;
}

float QuantizedMaxSim::of(Slot slot) const noexcept {
    const auto rows = inner_->of(slot);
    if (rows.count == 0) return -std::numeric_limits<float>::max();
    float sum = 0;
    for (const auto& query_scorer : query_)
        sum += query_scorer.closest(rows.first, rows.count);
    return vec::clamp_similarity(sum);
}

MultiVectorSearch::MultiVectorSearch(const Segment::Impl& segment, const ReadView& view,
                                     const model::QueryRequest& request,
                                     const MultiVectorColumn& column,
                                     const model::MultiVector& query, PointFilter* filter,
                                     std::size_t limit, DeadlineCheck& deadline)
    : segment_(segment),
      view_(view),
      column_(column),
      query_(query),
      filter_(filter),
      limit_(limit),
      deadline_(deadline),
      tuning_(column.tuning()),
      graph_(column.graph()),
      threshold_(request.score_threshold),
      exact_(request.params.exact),
      ignore_quantization_(request.params.ignore_quantization),
      oversampling_(request.params.oversampling),
      similarity_(query, column),
      point_bytes_(column.float_bytes() / std::max<std::uint64_t>(column.live(), 1)),
      end_(view.slots()) {
    const auto& params = request.params;
    if (tuning_.quantization)
        rescores_ =
            params.rescore.value_or(index::QuantizationOptions::of(*tuning_.quantization).rescored);
    if (graph_ == nullptr) return;
    indexed_end_ = std::min(column.indexed_end_of(*graph_), view.slots());
    const auto requested = params.hnsw_ef.value_or(tuning_.ef_construct);
    ef_ = effective_ef(std::max<std::uint64_t>(requested, limit_), indexed_end_);
    if (params.indexed_only) {
        // The same rule as in DenseSearch.
        const auto live = std::max<std::uint64_t>(column.live(), 1);
        const auto bytes = column.float_bytes() / live * (view.slots() - indexed_end_);
        if (bytes > std::max(tuning_.indexing_kib, tuning_.full_scan_kib) * 1024)
            end_ = indexed_end_;
    }
    uses_graph_ = prefers_graph();
    const bool reads_quantized = !exact_ && !ignore_quantization_;
    if (reads_quantized && (uses_graph_ || tuning_.quantization))
        quantized_ = QuantizedMaxSim::make(query, graph_->index(), column.inner());
}

bool MultiVectorSearch::prefers_graph() const {
    const auto live = std::min<std::uint64_t>(column_.live(), view_.live());
    if (exact_ || indexed_end_ == 0 || limit_ == 0 || live == 0 || !graph_->options().linked)
        return false;
    auto points = live;
    if (filter_ != nullptr && filter_->candidates())
        points = std::min<std::uint64_t>(points, filter_->candidates()->slots.cardinality());
    const auto bytes_per_point = column_.float_bytes() / live;
    if (points * bytes_per_point / 1024 < tuning_.full_scan_kib ||
        limit_ * kCandidateFactor > points)
        return false;
    // Compare the costs for one query vector. Most searches need two rounds in the graph.
    const auto dimension = column_.codec().dimension();
    const auto rows = std::max<std::uint64_t>(bytes_per_point / (dimension * sizeof(float)), 1);
    const double share = static_cast<double>(points) / static_cast<double>(live);
    return graph_cost(ef_ * (1 + kWidthGrowth), dimension, share) +
               scan_cost(ef_ * rows, dimension, true) <
           scan_cost(points * rows, dimension, false);
}

bool MultiVectorSearch::passes_threshold(float raw) const noexcept {
    if (!threshold_) return true;
    const auto distance = column_.codec().distance();
    const float score = vec::score_from_raw(distance, raw);
    return vec::larger_is_better(distance) ? score > *threshold_ : score < *threshold_;
}

MultiVectorSearch::Best MultiVectorSearch::best(PointFilter* filter, std::size_t limit) const {
    const bool prefers_larger = vec::larger_is_better(column_.codec().distance());
    return {segment_, view_,     filter,
            limit,    deadline_, prefers_larger ? TieBreak::kLargerId : TieBreak::kSmallerId};
}

float MultiVectorSearch::raw(Slot slot) const noexcept {
    auto& report = deadline_.report();
    ++report.points_scored;
    report.compared_bytes += point_bytes_;
    if (quantized_ && (is_quantized_pass_ || !rescores_) && slot < indexed_end_)
        return quantized_->of(slot);
    ++report.vectors_read;
    report.vector_bytes += point_bytes_;
    return similarity_.of(slot);
}

template <typename Offer>
MultiVectorSearch::Found MultiVectorSearch::best_of(const Offer& offer) {
    if (!quantized_ || !rescores_) {
        auto found = best(filter_, limit_);
        QD_TRY(offer(found));
        return found.take();
    }
    // Explicit oversampling never rescores fewer candidates than the default.
    const auto requested = static_cast<double>(limit_) * oversampling_.value_or(0);
    auto quantized_best = best(filter_, std::max(static_cast<std::size_t>(std::min(requested, 1e9)),
                                                 limit_ * kCandidateFactor + kCandidateExtra));
    is_quantized_pass_ = true;
    const Status offered = offer(quantized_best);
    is_quantized_pass_ = false;
    QD_TRY(offered);
    QD_ASSIGN(const auto entries, quantized_best.take());
    auto found = best(nullptr, limit_);
    for (const auto& entry : entries) {
        found.offer(entry.slot, raw(entry.slot));
        QD_TRY(deadline_.step(similarity_.cost()));
    }
    return found.take();
}

MultiVectorSearch::Found MultiVectorSearch::scan() {
    // Quantization that the user did not configure may only preselect among graph hits.
    if (!tuning_.quantization) quantized_.reset();
    const auto key_of = [this](Slot slot) -> std::optional<float> {
        if (!column_.has(slot)) return std::nullopt;
        const float key = raw(slot);
        return is_quantized_pass_ || passes_threshold(key) ? std::optional(key) : std::nullopt;
    };
    return best_of([&](Best& found) { return found.scan(key_of, similarity_.cost(), 0, end_); });
}

Status MultiVectorSearch::find_graph_candidates(std::size_t width, const index::SlotFilter& filter,
                                                GraphCandidates& nominated) {
    index::ScoringOptions scoring;
    scoring.ignore_quantization = ignore_quantization_;
    scoring.rescored = false;
    index::SearchCost cost;
    std::unordered_map<Slot, Gain> gains;
    std::size_t query_index = 0;
    nominated.bound = 0;
    deadline_.report().hnsw_ef = width;
    for (std::size_t at = 0; at < query_.values.size(); at += query_.dimension) {
        const auto hits =
            graph_->index().search(query_.values.data() + at, width, width, filter, scoring, &cost);
        QD_TRY(deadline_.check_now());
        ++query_index;
        if (hits.empty()) {
            nominated.abandoned_graph |= filter.work_limit != 0;
            continue;
        }
        nominated.bound += hits.back().raw;
        for (const auto& hit : hits) {
            auto& gain = gains[column_.inner().slot_of(hit.slot)];
            // Hits are sorted, so the point's closest inner vector has already been counted.
            if (gain.query_index == query_index) continue;
            gain.query_index = query_index;
            gain.sum += hit.raw - hits.back().raw;
        }
    }
    deadline_.report().compared_bytes += cost.scored * query_.dimension * sizeof(float);
    nominated.points.clear();
    for (const auto& [slot, gain] : gains)
        nominated.points.push_back({slot, gain.sum});
    std::sort(nominated.points.begin(), nominated.points.end(), [](const auto& a, const auto& b) {
        return a.key != b.key ? a.key > b.key : a.slot < b.slot;
    });
    return {};
}

MultiVectorSearch::Found MultiVectorSearch::candidates() {
    const auto slots = static_cast<double>(std::max<Slot>(view_.slots(), 1));
    auto share = static_cast<double>(view_.live()) / slots;
    const std::uint64_t* bits = nullptr;
    if (filter_ != nullptr && filter_->candidates()) {
        bits = filter_->candidates()->bits().data();
        share *= static_cast<double>(filter_->candidates()->slots.cardinality()) / slots;
    }
    const InnerFilterContext context{&deadline_, &segment_.columns, &view_, &column_.inner(),
                                     bits,       indexed_end_};
    index::SlotFilter filter{accepts_inner_row, &context, std::min(1.0, share),
                             inner_search_timed_out};
    const auto size = graph_->index().size();
    if (bits != nullptr) {
        filter.work_limit =
            static_cast<std::size_t>(std::ceil(filter.selectivity * static_cast<double>(size)));
    }
    const auto width_max = std::clamp(size / kWidthMaxDivisor, ef_, std::max(ef_, kWidthMax));
    const auto vectors_per_point = std::max<std::size_t>(size / std::max<Slot>(indexed_end_, 1), 1);
    // Some of the best points may be lost to payload checks or to rescoring.
    const bool needs_oversampling = (filter_ != nullptr && !filter_->is_exact()) ||
                                    (tuning_.quantization.has_value() && is_quantized_pass_);
    ScoredPoints scored_points(needs_oversampling ? limit_ * kCandidateFactor : limit_);
    GraphCandidates nominated;
    for (auto width = ef_;; width = std::min(width * kWidthGrowth, width_max)) {
        QD_TRY(find_graph_candidates(width, filter, nominated));
        abandoned_graph_ = nominated.abandoned_graph;
        if (abandoned_graph_) return scored_points.take();
        auto budget = std::max(ef_, width * kComparisonsPerHit / vectors_per_point);
        for (const auto& point : nominated.points) {
            if (budget-- == 0 || nominated.bound + point.key < scored_points.threshold()) break;
            if (scored_points.has(point.slot)) continue;
            scored_points.add({point.slot, raw(point.slot)});
            QD_TRY(deadline_.step(similarity_.cost()));
        }
        // Stop if no unseen point can be better (Fagin et al., 2001), or if widening does not help.
        const bool is_proven = scored_points.threshold() >= nominated.bound;
        if (is_proven || !scored_points.has_changed() || width >= width_max)
            return scored_points.take();
    }
}

MultiVectorSearch::Found MultiVectorSearch::graph_search() {
    return best_of([&](Best& found) -> Status {
        QD_ASSIGN(const auto nominated, candidates());
        for (const auto& point : nominated)
            found.offer(point.slot, point.key);
        const auto key_of = [this](Slot slot) {
            return column_.has(slot) ? std::optional(raw(slot)) : std::nullopt;
        };
        return found.scan(key_of, similarity_.cost(), indexed_end_, end_);
    });
}

MultiVectorSearch::Found MultiVectorSearch::run() {
    using Strategy = model::ReadStrategy;
    const bool narrowed = filter_ != nullptr && filter_->candidates();
    const auto scan_strategy = narrowed ? Strategy::kFilteredScan : Strategy::kScan;
    const auto graph_strategy = narrowed ? Strategy::kFilteredGraph : Strategy::kGraph;
    deadline_.report().strategy = uses_graph_ ? graph_strategy : scan_strategy;
    auto found = uses_graph_ ? graph_search() : scan();
    if (uses_graph_ && found.ok() && (abandoned_graph_ || found->size() < limit_)) {
        deadline_.report().strategy = scan_strategy;
        found = scan();
    }
    if (!found.ok()) return found;
    std::erase_if(*found, [&](const auto& entry) { return !passes_threshold(entry.key); });
    return found;
}

}  // namespace qdrantd::segment
