// SPDX-License-Identifier: Apache-2.0
#include "segment/search/dense_search.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <qdrantd/vector/disk_prefetcher.hpp>

namespace qdrantd::segment {
namespace {

/// The batch size for payload checks doubles from the minimum to the maximum.
constexpr std::size_t kPayloadBatchMin = 32;
constexpr std::size_t kPayloadBatchMax = 512;
/// A graph search with payload checks starts at a multiple of the limit and widens on each retry.
constexpr std::size_t kInitialOversampling = 4;
constexpr std::size_t kOversamplingGrowth = 4;
constexpr std::size_t kGraphCandidatesMax = 4096;
/// Slots per deadline step in scans, which take only nanoseconds per slot.
constexpr Slot kScanBatchSlots = 512;
/// A quantized scan rescores limit * kRescoreFactor + kRescoreExtra candidates.
constexpr std::size_t kRescoreFactor = 4;
constexpr std::size_t kRescoreExtra = 100;
/// Scoring this few resident vectors is faster than quantizing the query.
constexpr std::uint64_t kUnprunedScanMax = 100;

struct GraphFilterContext {
    const DeadlineCheck* deadline;
    const SlotColumns* columns;
    const ReadView* view;
    const std::uint64_t* bits;
    const index::Candidates* candidates;
    Slot indexed_end;
};

bool accepts_view(const void* context, Slot slot) noexcept {
    const auto& state = *static_cast<const GraphFilterContext*>(context);
    return slot < state.indexed_end && state.view->is_visible(*state.columns, slot);
}

bool accepts_bits(const void* context, Slot slot) noexcept {
    const auto& state = *static_cast<const GraphFilterContext*>(context);
    return slot < state.indexed_end && ((state.bits[slot / 64] >> (slot % 64)) & 1) != 0 &&
           state.view->is_visible(*state.columns, slot);
}

bool accepts_candidates(const void* context, Slot slot) noexcept {
    const auto& state = *static_cast<const GraphFilterContext*>(context);
    return accepts_view(context, slot) && state.candidates->slots.contains(slot);
}

bool past_deadline(const void* context) noexcept {
    return static_cast<const GraphFilterContext*>(context)->deadline->passed();
}

}  // namespace

DenseSearch::DenseSearch(const Segment::Impl& segment, const ReadView& view,
                         const model::QueryRequest& request, const DenseColumn& column,
                         const model::DenseVector& query, Deadline deadline,
                         model::ReadReport* report)
    : segment_(segment),
      view_(view),
      column_(column),
      tuning_(column.tuning()),
      graph_(column.graph()),
      query_(query, column.vectors()),
      better_(segment.columns, column.distance()),
      exact_(request.params.exact),
      threshold_(request.score_threshold),
      deadline_(deadline, "Search", report),
      end_(view.slots()) {
    if (graph_ != nullptr) indexed_end_ = std::min(graph_->indexed_end(), view.slots());
    if (tuning_.quantization) {
        scoring_ = {request.params.ignore_quantization, request.params.rescore,
                    request.params.oversampling};
        rescores_ = request.params.rescore.value_or(
            index::QuantizationOptions::of(*tuning_.quantization).rescored);
        const bool reads_quantized = !exact_ && !scoring_.ignore_quantization && graph_ != nullptr;
        auto scorer = reads_quantized ? graph_->index().scorer(query_.data()) : std::nullopt;
        if (scorer) scorer_.emplace(std::move(*scorer));
    }
    limit_ = static_cast<std::size_t>(std::min<std::uint64_t>(request.limit, view.live()));
    const auto requested = request.params.hnsw_ef.value_or(tuning_.ef_construct);
    ef_ = std::min<std::size_t>(
        effective_ef(std::max<std::uint64_t>(requested, limit_), indexed_end_),
        std::max<Slot>(indexed_end_, 1));
    if (request.filter && !request.filter->empty()) {
        filter_.emplace(segment, view, *request.filter, deadline_);
    }
    if (request.params.indexed_only) {
        // The unindexed slots correspond to an unindexed segment in Qdrant, which is skipped only
        // if it is large.
        std::uint64_t unindexed = view.slots() - indexed_end_;
        if (filter_ && filter_->candidates()) {
            unindexed =
                std::min<std::uint64_t>(unindexed, filter_->candidates()->slots.cardinality());
        }
        const auto bytes_max = std::max(tuning_.indexing_kib, tuning_.full_scan_kib) * 1024;
        if (unindexed * column.dimension() * sizeof(float) > bytes_max) end_ = indexed_end_;
    }
    plan_ = make_plan();
}

SearchPlan DenseSearch::make_plan() const {
    PlanInputs inputs;
    inputs.exact = exact_;
    inputs.live = std::min<std::uint64_t>(column_.live(), view_.live());
    inputs.candidates = inputs.live;
    inputs.indexed = graph_ == nullptr || !graph_->options().linked ? 0 : indexed_end_;
    inputs.dimension = column_.dimension();
    inputs.limit = limit_;
    inputs.ef = ef_;
    inputs.full_scan_kib = tuning_.full_scan_kib;
    if (filter_) {
        inputs.filter = filter_->is_exact() ? FilterKind::kExactCandidates : FilterKind::kMayMatch;
        if (filter_->candidates()) inputs.candidates = filter_->candidates()->slots.cardinality();
    }
    return choose_plan(inputs);
}

bool DenseSearch::passes_threshold(float raw) const noexcept {
    if (!threshold_) return true;
    const auto score = vec::score_from_raw(column_.distance(), raw);
    return vec::larger_is_better(column_.distance()) ? score > *threshold_ : score < *threshold_;
}

Result<std::vector<Hit>> DenseSearch::run() {
    QD_TRY(deadline_.check_now());
    if (limit_ == 0) return std::vector<Hit>();
    auto found = [&] {
        switch (plan_) {
            case SearchPlan::kScan:
                return run_scan();
            case SearchPlan::kGraph:
                return run_graph();
            case SearchPlan::kScanCandidates:
                return run_scan_candidates();
            case SearchPlan::kGraphCandidates:
                return run_graph_candidates();
            case SearchPlan::kScanThenCheck:
                return run_scan_then_check();
            case SearchPlan::kGraphThenCheck:
                return run_graph_then_check();
        }
        return run_scan();
    }();
    report_cost();
    if (!found.ok()) return found;
    auto& hits = *found;
    const auto first_rejected = std::find_if(
        hits.begin(), hits.end(), [&](const Hit& hit) { return !passes_threshold(hit.raw); });
    hits.erase(first_rejected, hits.end());
    return found;
}

void DenseSearch::report_cost() {
    using Strategy = model::ReadStrategy;
    auto& report = deadline_.report();
    const bool narrowed = filter_ && filter_->candidates();
    if (scanned_) {
        report.strategy = narrowed ? Strategy::kFilteredScan : Strategy::kScan;
    } else {
        report.strategy = narrowed ? Strategy::kFilteredGraph : Strategy::kGraph;
    }
    report.points_scored += cost_.scored;
    report.vectors_read += cost_.rows;
    const auto encoded_bytes = column_.vectors().codec().encoded_bytes();
    report.vector_bytes += cost_.rows * encoded_bytes;
    // A quantized vector has about one byte per dimension.
    const auto quantized_count = cost_.scored - std::min(cost_.rows, cost_.scored);
    report.compared_bytes += cost_.rows * encoded_bytes + quantized_count * column_.dimension();
}

Status DenseSearch::scan(Slot from, TopK& best) {
    while (from < end_) {
        const Slot begin = from;
        for (const Slot end = std::min(end_, begin + kScanBatchSlots); from < end; ++from) {
            if (usable(from)) consider(from, best);
        }
        QD_TRY(deadline_.step(from - begin));
    }
    return {};
}

Status DenseSearch::scan_candidates(Slot from, TopK& best) {
    auto at = filter_->candidates()->slots.begin();
    at.equalorlarger(from);
    // Iterating over the bitmap slot by slot would cost as much as scoring quantized vectors.
    std::array<Slot, kScanBatchSlots> batch;
    while (const auto count = roaring_read_uint32_iterator(&at.i, batch.data(), kScanBatchSlots)) {
        if (batch[0] >= end_) break;
        for (std::uint32_t i = 0; i < count; ++i) {
            if (usable(batch[i])) consider(batch[i], best);
        }
        QD_TRY(deadline_.step(count));
    }
    return {};
}

Result<std::vector<Hit>> DenseSearch::graph_search(std::size_t k, const FilterCandidates* among,
                                                   const index::CustomScorer* guide) {
    GraphFilterContext context{&deadline_, &segment_.columns, &view_,
                               nullptr,    nullptr,           indexed_end_};
    const auto live_share =
        static_cast<double>(view_.live()) / static_cast<double>(std::max<Slot>(view_.slots(), 1));
    index::SlotFilter filter{accepts_view, &context, std::min(1.0, live_share), past_deadline};
    if (among != nullptr) {
        const auto count = among->slots.cardinality();
        filter.selectivity *=
            static_cast<double>(count) / static_cast<double>(std::max<Slot>(view_.slots(), 1));
        filter.work_limit = count;
        if (filter.selectivity >= index::kPostFilterSelectivityMin) {
            context.candidates = among;
            filter.accepts = accepts_candidates;
        } else {
            context.bits = among->bits().data();
            filter.accepts = accepts_bits;
        }
    }
    deadline_.report().hnsw_ef = std::max(ef_, k);
    const auto ef = std::max<std::size_t>(ef_, 1);
    auto hits = guide != nullptr
                    ? graph_->index().search_by(*guide, k, ef, filter, cost_)
                    : graph_->index().search(query_.data(), k, ef, filter, scoring_, &cost_);
    QD_TRY(deadline_.check_now());
    return hits;
}

Result<std::vector<Hit>> DenseSearch::run_guided(const index::CustomScorer& guide) {
    // Ignore the plan: its scan costs assume quantized vectors, which a guide cannot use.
    if (indexed_end_ == 0 || (filter_ && !filter_->is_exact())) return std::vector<Hit>();
    QD_ASSIGN(const auto graph_hits,
              graph_search(limit_, filter_ ? filter_->candidates().get() : nullptr, &guide));
    report_cost();
    if (graph_hits.size() < limit_) return std::vector<Hit>();
    TopK best(limit_, better_);
    for (const auto& hit : graph_hits)
        best.push(hit);
    for (Slot slot = indexed_end_; slot < end_; ++slot) {
        if (!usable(slot) || (filter_ && !filter_->may_match(slot))) continue;
        best.push({slot, guide.score(slot)});
        ++deadline_.report().points_scored;
        QD_TRY(deadline_.step(guide.cost));
    }
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::exact_best_of(const std::function<Status(TopK&)>& score) {
    TopK best(limit_, better_);
    const bool is_small = column_.is_resident() && filter_ && filter_->candidates() &&
                          filter_->candidates()->slots.cardinality() <= kUnprunedScanMax;
    const auto quantized =
        graph_ == nullptr || is_small ? std::nullopt : graph_->index().scorer(query_.data());
    const bool prunes = quantized && quantized->has_error_bounds();
    if (prunes) pruned_scan_.emplace(*quantized, limit_);
    const auto scored = score(best);
    const auto survivors =
        prunes && scored.ok() ? pruned_scan_->take() : std::vector<PrunedScan::Candidate>();
    pruned_scan_.reset();
    QD_TRY(scored);
    for (const auto& candidate : survivors) {
        if (!best.would_accept(candidate.upper_bound)) break;
        best.push({candidate.slot, query_.raw(candidate.slot)});
        ++cost_.rows;
        QD_TRY(deadline_.step());
    }
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::best_of(const std::function<Status(TopK&)>& score) {
    if (!scorer_) return exact_best_of(score);
    TopK best(limit_, better_);
    if (!rescores_) {
        QD_TRY(score(best));
        return best.take();
    }
    // Explicit oversampling never rescores fewer candidates than the default.
    const auto requested = static_cast<double>(limit_) * scoring_.oversampling.value_or(0);
    TopK quantized_best(std::max(static_cast<std::size_t>(std::min(requested, 1e9)),
                                 limit_ * kRescoreFactor + kRescoreExtra),
                        better_);
    is_quantized_pass_ = true;
    const auto scored = score(quantized_best);
    is_quantized_pass_ = false;
    QD_TRY(scored);
    const auto rescored = quantized_best.take();
    const vec::DiskPrefetcher prefetcher;
    for (const auto& hit : rescored)
        prefetcher.read_ahead(
            {column_.vectors().encoded(hit.slot), column_.vectors().codec().encoded_bytes()});
    for (const auto& hit : rescored) {
        best.push({hit.slot, raw(hit.slot)});
        QD_TRY(deadline_.step());
    }
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::run_scan() {
    scanned_ = true;
    return best_of([this](TopK& best) { return scan(0, best); });
}

Result<std::vector<Hit>> DenseSearch::run_graph() {
    TopK best(limit_, better_);
    QD_ASSIGN(const auto graph_hits, graph_search(limit_, nullptr));
    for (const auto& hit : graph_hits)
        best.push(hit);
    QD_TRY(scan(indexed_end_, best));
    if (best.size() < limit_ && best.size() < column_.live()) return run_scan();
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::run_scan_candidates() {
    scanned_ = true;
    return best_of([this](TopK& best) { return scan_candidates(0, best); });
}

Result<std::vector<Hit>> DenseSearch::run_graph_candidates() {
    const auto& slots = filter_->candidates()->slots;
    TopK best(limit_, better_);
    QD_ASSIGN(const auto graph_hits, graph_search(limit_, filter_->candidates().get()));
    // Check before scanning the unindexed slots, whose hits could mask missing indexed ones.
    const auto indexed_candidates = indexed_end_ == 0 ? 0 : slots.rank(indexed_end_ - 1);
    if (graph_hits.size() < std::min<std::uint64_t>(limit_, indexed_candidates))
        return run_scan_candidates();
    for (const auto& hit : graph_hits)
        best.push(hit);
    QD_TRY(scan_candidates(indexed_end_, best));
    return best.take();
}

Status DenseSearch::check_best_first(std::vector<Hit>& hits, std::size_t budget,
                                     std::vector<Hit>& matching, bool& unfinished) {
    unfinished = false;
    const auto worse = [&](const Hit& a, const Hit& b) { return better_(b, a); };
    std::size_t spent = 0;
    for (auto batch_size = kPayloadBatchMin; !hits.empty() && matching.size() < limit_;
         batch_size = std::min(batch_size * 2, kPayloadBatchMax)) {
        if (spent >= budget) {
            unfinished = true;
            return {};
        }
        std::vector<Hit> part;
        while (part.size() < batch_size && !hits.empty()) {
            std::pop_heap(hits.begin(), hits.end(), worse);
            const auto hit = hits.back();
            hits.pop_back();
            if (!passes_threshold(hit.raw)) {
                hits.clear();
                break;
            }
            part.push_back(hit);
        }
        std::vector<Slot> slots;
        slots.reserve(part.size());
        for (const auto& hit : part)
            slots.push_back(hit.slot);
        QD_TRY(filter_->keep_matching(slots));
        std::size_t kept = 0;
        for (const auto& hit : part) {
            if (kept == slots.size() || matching.size() == limit_) break;
            if (slots[kept] != hit.slot) continue;
            ++kept;
            matching.push_back(hit);
        }
        spent += part.size();
        QD_TRY(deadline_.step(part.size() * 4));
    }
    return {};
}

Result<std::vector<Hit>> DenseSearch::run_scan_then_check() {
    scanned_ = true;
    std::vector<Hit> matching;
    if (filter_->needs_payload()) {
        // Scoring is cheaper than reading payloads, so score all candidates and check payloads best
        // first. If matches turn out to be rare, reading all payloads in slot order is cheaper.
        std::vector<Hit> hits;
        const auto score = [&](Slot slot) -> Status {
            if (usable(slot)) hits.push_back({slot, raw(slot)});
            return deadline_.step();
        };
        if (filter_->candidates()) {
            for (const auto slot : filter_->candidates()->slots)
                QD_TRY(score(slot));
        } else {
            for (Slot slot = 0; slot < end_; ++slot)
                QD_TRY(score(slot));
        }
        std::make_heap(hits.begin(), hits.end(),
                       [&](const Hit& a, const Hit& b) { return better_(b, a); });
        bool unfinished = false;
        const auto budget = std::max<std::size_t>(512, hits.size() / 16);
        QD_TRY(check_best_first(hits, budget, matching, unfinished));
        if (!unfinished) return matching;
    }
    TopK best(limit_, better_);
    QD_TRY(filter_->each_match(end_, [&](Slot slot) {
        if (usable(slot)) best.push({slot, raw(slot)});
    }));
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::run_graph_then_check() {
    const auto worse = [&](const Hit& a, const Hit& b) { return better_(b, a); };
    const auto k_max = std::min<std::size_t>(kGraphCandidatesMax, indexed_end_);
    for (auto k = limit_ * kInitialOversampling; k <= k_max; k *= kOversamplingGrowth) {
        TopK best(k, better_);
        QD_ASSIGN(const auto graph_hits, graph_search(k, nullptr));
        // Points that the graph did not return rank below those that it did, so the search is
        // complete once the last hit fails the threshold.
        const bool reached_threshold =
            !graph_hits.empty() && !passes_threshold(graph_hits.back().raw);
        for (const auto& hit : graph_hits) {
            if (filter_->may_match(hit.slot)) best.push(hit);
        }
        if (filter_->candidates()) {
            QD_TRY(scan_candidates(indexed_end_, best));
        } else {
            QD_TRY(scan(indexed_end_, best));
        }
        auto hits = best.take();
        // That does not hold if unindexed points displaced graph hits from the top k.
        const bool truncated = hits.size() == k && passes_threshold(hits.back().raw);
        // Drop hits that rank below the last graph hit, because the graph may have closer points.
        if (graph_hits.size() == k) {
            const auto last = graph_hits.back().raw;
            std::erase_if(hits, [last](const Hit& hit) { return hit.raw < last; });
        }
        std::make_heap(hits.begin(), hits.end(), worse);
        std::vector<Hit> matching;
        bool unfinished = false;
        QD_TRY(check_best_first(hits, hits.size() + 1, matching, unfinished));
        if (matching.size() == limit_ || (reached_threshold && !truncated)) return matching;
    }
    return run_scan_then_check();
}

}  // namespace qdrantd::segment
