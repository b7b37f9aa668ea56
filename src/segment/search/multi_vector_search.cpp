// SPDX-License-Identifier: Apache-2.0
#include "segment/search/multi_vector_search.hpp"

#include <algorithm>
#include <limits>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <qdrantd/vector/distance.hpp>

#include "segment/query/query_plan.hpp"

namespace qdrantd::segment {
namespace {

/// A filter that needs payloads is assumed to pass about one in this many points.
constexpr std::size_t kCandidateFactor = 4;
/// While a point may have been missed, the graph searches widen by this factor, up to a fraction of
/// all inner vectors.
constexpr std::size_t kWidthGrowth = 4;
constexpr std::size_t kWidthMaxDivisor = 32;
constexpr std::size_t kWidthMax = 16384;
/// A graph search costs at least this many comparisons for each hit that it keeps.
constexpr std::size_t kComparisonsPerHit = 16;

/// A point's advantage from having inner vectors among the nearest hits.
struct Gain {
    float sum = 0;
    std::size_t query_index = 0;  // the last query vector that contributed, counted from 1
};

/// The points scored so far, and the best of their scores.
class ScoredPoints {
  public:
    explicit ScoredPoints(std::size_t count) : best_(count) {}

    [[nodiscard]] bool has(Slot slot) const { return slots_.contains(slot); }
    void add(Hit hit) {
        slots_.insert(hit.slot);
        all_.push_back(hit);
        changed_ = best_.insert(hit.raw) || changed_;
    }
    /// The score that a point must exceed to be among the best.
    [[nodiscard]] float threshold() const {
        return best_.full() ? best_.worst() : -std::numeric_limits<float>::infinity();
    }
    /// Whether the best points have changed since the previous call.
    bool has_changed() { return std::exchange(changed_, false); }
    std::vector<Hit> release() { return std::move(all_); }

  private:
    std::unordered_set<Slot> slots_;
    std::vector<Hit> all_;
    index::BoundedHeap<float, std::greater<>> best_;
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

MultiVectorSearch::MultiVectorSearch(ReadContext& read, const model::QueryRequest& request,
                                     const MultiVectorColumn& column,
                                     const model::MultiVector& query)
    : read_(read),
      column_(column),
      query_(query),
      filter_(read, request.filter),
      settings_(read, request, column.graphs(), column.codec().distance()),
      graph_(column.graphs().serving()),
      similarity_(query, column),
      point_bytes_(column.float_bytes() / std::max<std::uint64_t>(column.live(), 1)),
      end_(read.view().slots()) {
    if (graph_ == nullptr) return;
    indexed_end_ = std::min(column.indexed_end_of(*graph_), end_);
    ef_ = search_ef(request.params, settings_.tuning, settings_.limit, indexed_end_);
    if (settings_.skips_unindexed(point_bytes_ * (end_ - indexed_end_))) end_ = indexed_end_;
    uses_graph_ = prefers_graph();
    const bool reads_quantized = !request.params.exact && !request.params.ignore_quantization;
    if (reads_quantized && (uses_graph_ || settings_.tuning.quantization))
        quantized_ = QuantizedMaxSim::make(query, graph_->index(), column.inner());
}

bool MultiVectorSearch::prefers_graph() const {
    const auto live = std::min<std::uint64_t>(column_.live(), read_.view().live());
    if (settings_.params.exact || indexed_end_ == 0 || settings_.limit == 0 || live == 0 ||
        !graph_->options().linked)
        return false;
    const auto points = std::min(live, filter_.candidate_count());
    const auto bytes_per_point = column_.float_bytes() / live;
    if (points * bytes_per_point / 1024 < settings_.tuning.full_scan_kib ||
        settings_.limit * kCandidateFactor > points)
        return false;
    // Compare the costs for one query vector. Most searches need two rounds in the graph.
    const auto dimension = column_.codec().dimension();
    const auto rows = std::max<std::uint64_t>(bytes_per_point / (dimension * sizeof(float)), 1);
    const double share = static_cast<double>(points) / static_cast<double>(live);
    return graph_cost(ef_ * (1 + kWidthGrowth), dimension, share) +
               scan_cost(ef_ * rows, dimension, true) <
           scan_cost(points * rows, dimension, false);
}

float MultiVectorSearch::raw(Slot slot) const noexcept {
    auto& report = read_.report();
    ++report.points_scored;
    report.compared_bytes += point_bytes_;
    if (quantized_ && (is_quantized_pass_ || !settings_.rescores) && slot < indexed_end_)
        return quantized_->of(slot);
    ++report.vectors_read;
    report.vector_bytes += point_bytes_;
    return similarity_.of(slot);
}

template <typename Offer>
MultiVectorSearch::Found MultiVectorSearch::best_of(const Offer& offer) {
    const bool rescores = quantized_ && settings_.rescores;
    FilteredTopK<> found(read_, filter_, rescores ? settings_.rescored_count() : settings_.limit,
                         settings_.distance);
    is_quantized_pass_ = rescores;
    const Status offered = offer(found);
    is_quantized_pass_ = false;
    QD_TRY(offered);
    QD_ASSIGN(auto hits, found.finish());
    if (!rescores) return hits;
    TopK best(settings_.limit, HitComparator(read_.columns(), settings_.distance));
    for (const auto& hit : hits) {
        best.insert({hit.slot, raw(hit.slot)});
        QD_TRY(read_.step(similarity_.cost()));
    }
    return best.release();
}

MultiVectorSearch::Found MultiVectorSearch::scan() {
    // Quantization that the user did not configure may only preselect among graph hits.
    if (!settings_.tuning.quantization) quantized_.reset();
    const auto key_of = [this](Slot slot) -> std::optional<float> {
        if (!column_.has(slot)) return std::nullopt;
        const float key = raw(slot);
        return is_quantized_pass_ || settings_.passes_threshold(key) ? std::optional(key)
                                                                     : std::nullopt;
    };
    return best_of(
        [&](FilteredTopK<>& found) { return found.scan(key_of, similarity_.cost(), 0, end_); });
}

Status MultiVectorSearch::find_graph_candidates(std::size_t width, const index::SlotFilter& filter,
                                                GraphCandidates& nominated) {
    index::ScoringOptions scoring;
    scoring.ignore_quantization = settings_.params.ignore_quantization;
    scoring.rescored = false;
    index::SearchCost cost;
    std::unordered_map<Slot, Gain> gains;
    std::size_t query_index = 0;
    nominated.bound = 0;
    read_.report().hnsw_ef = width;
    for (std::size_t at = 0; at < query_.values.size(); at += query_.dimension) {
        const auto hits =
            graph_->index().search(query_.values.data() + at, width, width, filter, scoring, &cost);
        QD_TRY(read_.check_now());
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
    read_.report().compared_bytes += cost.scored * query_.dimension * sizeof(float);
    nominated.points.clear();
    for (const auto& [slot, gain] : gains)
        nominated.points.push_back({slot, gain.sum});
    std::sort(nominated.points.begin(), nominated.points.end(), [](const auto& a, const auto& b) {
        return a.raw != b.raw ? a.raw > b.raw : a.slot < b.slot;
    });
    return {};
}

MultiVectorSearch::Found MultiVectorSearch::candidates() {
    const auto size = graph_->index().size();
    const GraphFilter accepted(read_, indexed_end_, filter_.candidates(), &column_.inner());
    const auto filter = accepted.for_graph(size);
    const auto width_max = std::clamp(size / kWidthMaxDivisor, ef_, std::max(ef_, kWidthMax));
    const auto vectors_per_point = std::max<std::size_t>(size / std::max<Slot>(indexed_end_, 1), 1);
    // Some of the best points may be lost to payload checks or to rescoring.
    const bool needs_oversampling =
        !filter_.is_exact() || (settings_.tuning.quantization.has_value() && is_quantized_pass_);
    ScoredPoints scored_points(needs_oversampling ? settings_.limit * kCandidateFactor
                                                  : settings_.limit);
    GraphCandidates nominated;
    for (auto width = ef_;; width = std::min(width * kWidthGrowth, width_max)) {
        QD_TRY(find_graph_candidates(width, filter, nominated));
        abandoned_graph_ = nominated.abandoned_graph;
        if (abandoned_graph_) return scored_points.release();
        auto budget = std::max(ef_, width * kComparisonsPerHit / vectors_per_point);
        for (const auto& point : nominated.points) {
            if (budget-- == 0 || nominated.bound + point.raw < scored_points.threshold()) break;
            if (scored_points.has(point.slot)) continue;
            scored_points.add({point.slot, raw(point.slot)});
            QD_TRY(read_.step(similarity_.cost()));
        }
        // Stop if no unseen point can be better (Fagin et al., 2001), or if widening does not help.
        const bool is_proven = scored_points.threshold() >= nominated.bound;
        if (is_proven || !scored_points.has_changed() || width >= width_max)
            return scored_points.release();
    }
}

MultiVectorSearch::Found MultiVectorSearch::graph_search() {
    return best_of([&](FilteredTopK<>& found) -> Status {
        QD_ASSIGN(const auto nominated, candidates());
        for (const auto& point : nominated)
            found.offer(point.slot, point.raw);
        const auto key_of = [this](Slot slot) {
            return column_.has(slot) ? std::optional(raw(slot)) : std::nullopt;
        };
        return found.scan(key_of, similarity_.cost(), indexed_end_, end_);
    });
}

MultiVectorSearch::Found MultiVectorSearch::run() {
    read_.report().strategy = filter_.strategy(!uses_graph_);
    auto found = uses_graph_ ? graph_search() : scan();
    if (uses_graph_ && found.ok() && (abandoned_graph_ || found->size() < settings_.limit)) {
        read_.report().strategy = filter_.strategy(true);
        found = scan();
    }
    if (!found.ok()) return found;
    std::erase_if(*found,
                  [&](const auto& entry) { return !settings_.passes_threshold(entry.raw); });
    return found;
}

}  // namespace qdrantd::segment
