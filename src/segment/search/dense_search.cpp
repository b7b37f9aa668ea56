// SPDX-License-Identifier: Apache-2.0
#include "segment/search/dense_search.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace qdrantd::segment {
namespace {

/// A graph search with payload checks starts at a multiple of the limit and widens on each retry.
constexpr std::size_t kInitialOversampling = 4;
constexpr std::size_t kOversamplingGrowth = 4;
constexpr std::size_t kGraphCandidatesMax = 4096;
/// Slots per deadline step in scans, which take only nanoseconds per slot.
constexpr Slot kScanBatchSlots = 512;
/// Scoring this few resident vectors is faster than quantizing the query.
constexpr std::uint64_t kUnprunedScanMax = 100;

}  // namespace

DenseSearch::DenseSearch(ReadContext& read, const model::QueryRequest& request,
                         const DenseColumn& column, const model::DenseVector& query)
    : read_(read),
      column_(column),
      settings_(read, request, column.graphs(), column.distance()),
      graph_(column.graphs().serving()),
      query_(query),
      similarity_(query, column),
      filter_(read, request.filter),
      end_(read.view().slots()) {
    const auto& params = request.params;
    choose_index();
    if (settings_.tuning.quantization) {
        scoring_ = {params.ignore_quantization, params.rescore, params.oversampling};
        const bool reads_quantized =
            !params.exact && !params.ignore_quantization && graph_ != nullptr;
        auto scorer = reads_quantized ? graph_->index().scorer(query.data()) : std::nullopt;
        if (scorer) scorer_.emplace(std::move(*scorer));
    }
    const auto unindexed = std::min<std::uint64_t>(end_ - indexed_end_, filter_.candidate_count());
    if (settings_.skips_unindexed(unindexed * column.dimension() * sizeof(float)))
        end_ = indexed_end_;
    if (plan_tenant_search(request)) return;
    const auto live = std::min<std::uint64_t>(column.live(), read.view().live());
    if (disk_) {
        make_disk_plan(live);
    } else {
        make_plan(graph_.get(), column.calibration(), indexed_end_, live,
                  filter_.candidate_count(live));
    }
}

void DenseSearch::choose_index() {
    auto reader = column_.disk_index().reader();
    const Slot graph_end = graph_ == nullptr ? 0 : graph_->indexed_end();
    indexed_end_ = std::min(std::max(graph_end, reader.indexed_end()), end_);
    if (reader.indexed_end() == 0 || reader.indexed_end() < graph_end) return;
    disk_ = std::move(reader);
    graph_.reset();
}

bool DenseSearch::plan_tenant_search(const model::QueryRequest& request) {
    if (!request.filter || filter_.candidates() == nullptr || request.params.exact) return false;
    auto search = TenantSearch::of(column_.tenants().find(*request.filter), read_,
                                   filter_.candidates()->slots, end_);
    if (!search) return false;
    make_plan(&search->tenant().graph(), search->tenant().calibration(), search->nodes(),
              search->nodes(), search->matching_nodes());
    if (plan_ != SearchPlan::kGraphCandidates && plan_ != SearchPlan::kGraphThenCheck) return false;
    tenant_ = std::move(search);
    return true;
}

void DenseSearch::make_plan(const VectorGraph* graph, const EfCalibration& calibration,
                            Slot indexed, std::uint64_t live, std::uint64_t candidates) {
    const auto& params = settings_.params;
    ef_ = search_ef(params, settings_.tuning, settings_.limit, indexed,
                    calibration.ef(graph, indexed));
    // The calibration does not cover filters that are too selective for a widened search (ACORN).
    const double share = static_cast<double>(candidates) / std::max(static_cast<double>(live), 1.0);
    if (index::filtered_ef(settings_.limit, ef_, share) == 0)
        ef_ = std::max(ef_, search_ef(params, settings_.tuning, settings_.limit, indexed));
    ef_ = std::min<std::size_t>(ef_, std::max<Slot>(indexed, 1));
    auto inputs = plan_inputs(live, candidates);
    inputs.indexed = graph == nullptr || !graph->options().linked ? 0 : indexed;
    plan_ = choose_plan(inputs);
}

void DenseSearch::make_disk_plan(std::uint64_t live) {
    ef_ = settings_.params.hnsw_ef.value_or(index::IvfReader::kDefaultEf);
    const double probes = static_cast<double>(column_.disk_index().stats().probes) *
                          static_cast<double>(ef_) / index::IvfReader::kDefaultEf;
    plan_ = choose_disk_plan(plan_inputs(live, filter_.candidate_count(live)), probes);
}

PlanInputs DenseSearch::plan_inputs(std::uint64_t live, std::uint64_t candidates) const {
    PlanInputs inputs;
    inputs.exact = settings_.params.exact;
    inputs.live = live;
    inputs.candidates = candidates;
    inputs.dimension = column_.dimension();
    inputs.limit = settings_.limit;
    inputs.ef = ef_;
    inputs.full_scan_kib = settings_.tuning.full_scan_kib;
    if (filter_.is_set())
        inputs.filter = filter_.is_exact() ? FilterKind::kExactCandidates : FilterKind::kMayMatch;
    return inputs;
}

void DenseSearch::drop_below_threshold(std::vector<Hit>& hits) const {
    if (settings_.threshold)
        std::erase_if(hits,
                      [this](const Hit& hit) { return !settings_.passes_threshold(hit.raw); });
}

Result<std::vector<Hit>> DenseSearch::run() {
    QD_TRY(read_.check_now());
    if (settings_.limit == 0) return std::vector<Hit>();
    auto found = [&] {
        if (plan_ == SearchPlan::kGraph || plan_ == SearchPlan::kGraphCandidates)
            return run_graph();
        if (plan_ == SearchPlan::kGraphThenCheck) return run_graph_then_check();
        return plan_ == SearchPlan::kScanThenCheck ? run_scan_then_check() : run_scan();
    }();
    report_cost();
    if (found.ok()) drop_below_threshold(*found);
    return found;
}

void DenseSearch::report_cost() {
    auto& report = read_.report();
    report.strategy = filter_.strategy(scanned_);
    if (!scanned_ && (tenant_ || disk_))
        report.strategy =
            tenant_ ? model::ReadStrategy::kTenantGraph : model::ReadStrategy::kDiskIndex;
    report.points_scored += cost_.scored;
    report.vectors_read += cost_.rows;
    const auto encoded_bytes = column_.vectors().codec().encoded_bytes();
    report.vector_bytes += cost_.rows * encoded_bytes + cost_.list_bytes;
    // A quantized vector has about one byte per dimension.
    const auto quantized_count = cost_.scored - std::min(cost_.rows, cost_.scored);
    report.compared_bytes += cost_.rows * encoded_bytes + quantized_count * column_.dimension();
}

Status DenseSearch::scan_all(Slot from, TopK& best) {
    while (from < end_) {
        const Slot begin = from;
        for (const Slot end = std::min(end_, begin + kScanBatchSlots); from < end; ++from) {
            if (usable(from)) consider(from, best);
        }
        QD_TRY(read_.step(from - begin));
    }
    return {};
}

Status DenseSearch::scan_slots(const Roaring& slots, Slot from, TopK& best) {
    auto at = slots.begin();
    at.equalorlarger(from);
    // Iterating over the bitmap slot by slot would cost as much as scoring quantized vectors.
    std::array<Slot, kScanBatchSlots> batch;
    while (const auto count = roaring_read_uint32_iterator(&at.i, batch.data(), kScanBatchSlots)) {
        if (batch[0] >= end_) break;
        std::optional<vec::DiskPrefetcher> prefetcher;
        if (disk_) prefetch(prefetcher.emplace(), std::span(batch).first(count));
        for (std::uint32_t i = 0; i < count; ++i) {
            if (usable(batch[i])) consider(batch[i], best);
        }
        QD_TRY(read_.step(count));
    }
    return {};
}

void DenseSearch::prefetch(const vec::DiskPrefetcher& prefetcher,
                           std::span<const Slot> slots) const {
    const auto& vectors = column_.vectors();
    for (const Slot slot : slots) {
        if (usable(slot))
            prefetcher.read_ahead({vectors.encoded(slot), vectors.codec().encoded_bytes()});
    }
}

std::vector<Hit> DenseSearch::disk_search(std::size_t k, const FilterCandidates* among) {
    if (indexed_end_ == 0) return {};
    const GraphFilter accepted(read_, indexed_end_, among);
    auto hits = disk_->search(query_.data(), k, std::max<std::size_t>(ef_, 1),
                              accepted.for_graph(indexed_end_), scoring_, &cost_);
    if (hits.ok()) return std::move(hits).value();
    column_.disk_index().report_read_error(hits.error());
    indexed_end_ = 0;
    scanned_ = true;
    return {};
}

Result<std::vector<Hit>> DenseSearch::graph_search(std::size_t k, const FilterCandidates* among,
                                                   const index::CustomScorer* guide) {
    read_.report().hnsw_ef = std::max(ef_, k);
    const auto ef = std::max<std::size_t>(ef_, 1);
    std::vector<Hit> hits;
    if (tenant_) {
        hits = tenant_->search(query_.data(), k, ef, scoring_, cost_);
    } else if (disk_) {
        hits = disk_search(k, among);
    } else {
        const GraphFilter accepted(read_, indexed_end_, among);
        const auto filter = accepted.for_graph(indexed_end_);
        hits = guide != nullptr
                   ? graph_->index().search_by(*guide, k, ef, filter, cost_)
                   : graph_->index().search(query_.data(), k, ef, filter, scoring_, &cost_);
    }
    QD_TRY(read_.check_now());
    return hits;
}

Result<std::vector<Hit>> DenseSearch::run_guided(const index::CustomScorer& guide) {
    // Ignore the plan: its scan costs assume quantized vectors, which a guide cannot use.
    if (indexed_end_ == 0 || disk_ || !filter_.is_exact()) return std::vector<Hit>();
    // The guide starts from slots, which a tenant's graph cannot map to its nodes.
    tenant_.reset();
    QD_ASSIGN(const auto graph_hits, graph_search(settings_.limit, filter_.candidates(), &guide));
    report_cost();
    if (graph_hits.size() < settings_.limit) return std::vector<Hit>();
    auto best = top(settings_.limit);
    for (const auto& hit : graph_hits)
        best.insert(hit);
    for (Slot slot = indexed_end_; slot < end_; ++slot) {
        if (!usable(slot) || !filter_.may_match(slot)) continue;
        best.insert({slot, guide.score(slot)});
        ++read_.report().points_scored;
        QD_TRY(read_.step(guide.cost));
    }
    return best.release();
}

Result<std::vector<Hit>> DenseSearch::run_exact_scan() {
    auto best = top(settings_.limit);
    const bool is_small = column_.is_resident() && filter_.candidate_count() <= kUnprunedScanMax;
    const auto quantized =
        graph_ == nullptr || is_small ? std::nullopt : graph_->index().scorer(query_.data());
    const bool prunes = quantized && quantized->has_error_bounds();
    if (prunes) pruned_scan_.emplace(*quantized, settings_.limit);
    const auto scored = scan(0, best);
    const auto survivors =
        prunes && scored.ok() ? pruned_scan_->finish() : std::vector<PrunedScan::Candidate>();
    pruned_scan_.reset();
    QD_TRY(scored);
    for (const auto& candidate : survivors) {
        if (best.full() && candidate.upper_bound < best.worst().raw) break;
        best.insert({candidate.slot, similarity_.of(candidate.slot)});
        ++cost_.rows;
        QD_TRY(read_.step());
    }
    return best.release();
}

Result<std::vector<Hit>> DenseSearch::run_scan() {
    scanned_ = true;
    if (!scorer_) return run_exact_scan();
    auto best = top(settings_.limit);
    if (!settings_.rescores) {
        QD_TRY(scan(0, best));
        return best.release();
    }
    auto quantized_best = top(settings_.rescored_count());
    is_quantized_pass_ = true;
    const auto scored = scan(0, quantized_best);
    is_quantized_pass_ = false;
    QD_TRY(scored);
    const auto rescored = quantized_best.release();
    const vec::DiskPrefetcher prefetcher;
    for (const auto& hit : rescored)
        prefetcher.read_ahead(
            {column_.vectors().encoded(hit.slot), column_.vectors().codec().encoded_bytes()});
    for (const auto& hit : rescored) {
        best.insert({hit.slot, raw(hit.slot)});
        QD_TRY(read_.step());
    }
    return best.release();
}

Result<std::vector<Hit>> DenseSearch::run_graph() {
    const auto* among = filter_.candidates();
    QD_ASSIGN(const auto graph_hits, graph_search(settings_.limit, among));
    // Check before scanning the unindexed slots, whose hits could mask missing indexed ones.
    if (among != nullptr && graph_hits.size() < settings_.limit &&
        (tenant_ || graph_hits.size() < among->slots.rank(indexed_end_ - 1)))
        return run_scan();
    auto best = top(settings_.limit);
    for (const auto& hit : graph_hits)
        best.insert(hit);
    QD_TRY(scan_unindexed(best));
    if (among == nullptr && !best.full() && best.size() < column_.live()) return run_scan();
    return best.release();
}

Result<std::vector<Hit>> DenseSearch::run_scan_then_check() {
    scanned_ = true;
    auto best = top(settings_.limit);
    if (filter_.needs_payload()) {
        // Scoring is cheaper than reading payloads, so score all candidates and check payloads best
        // first. If matches turn out to be rare, reading all payloads in slot order is cheaper.
        std::vector<Hit> hits;
        const auto score = [&](Slot slot) -> Status {
            if (usable(slot)) hits.push_back({slot, raw(slot)});
            return read_.step();
        };
        if (filter_.candidates()) {
            for (const auto slot : filter_.candidates()->slots)
                QD_TRY(score(slot));
        } else {
            for (Slot slot = 0; slot < end_; ++slot)
                QD_TRY(score(slot));
        }
        const auto budget = best_first_budget(hits.size());
        drop_below_threshold(hits);
        QD_ASSIGN(const bool is_done, check_best_first(read_, filter_, hits, budget, best));
        if (is_done) return best.release();
        best.reset(settings_.limit);
    }
    const auto add_match = [&](Slot slot) {
        if (usable(slot)) best.insert({slot, raw(slot)});
    };
    QD_TRY(filter_.each_match(add_match, end_));
    return best.release();
}

Result<std::vector<Hit>> DenseSearch::run_graph_then_check() {
    const auto k_max =
        std::min<std::size_t>(kGraphCandidatesMax, tenant_ ? tenant_->nodes() : indexed_end_);
    for (auto k = settings_.limit * kInitialOversampling; k <= k_max; k *= kOversamplingGrowth) {
        auto best = top(k);
        QD_ASSIGN(const auto graph_hits, graph_search(k, nullptr));
        if (tenant_ && graph_hits.size() < k) break;
        // Points that the graph did not return rank below those that it did, so the search is
        // complete once the last hit fails the threshold.
        const bool reached_threshold =
            !graph_hits.empty() && !settings_.passes_threshold(graph_hits.back().raw);
        for (const auto& hit : graph_hits) {
            if (filter_.may_match(hit.slot)) best.insert(hit);
        }
        QD_TRY(scan_unindexed(best));
        auto hits = best.release();
        // That does not hold if unindexed points displaced graph hits from the top k.
        const bool truncated = hits.size() == k && settings_.passes_threshold(hits.back().raw);
        // Drop hits that rank below the last graph hit, because the graph may have closer points.
        if (graph_hits.size() == k) {
            const auto last = graph_hits.back().raw;
            std::erase_if(hits, [last](const Hit& hit) { return hit.raw < last; });
        }
        drop_below_threshold(hits);
        auto matching = top(settings_.limit);
        QD_TRY(check_best_first(read_, filter_, hits, SIZE_MAX, matching));
        if (matching.full() || (reached_threshold && !truncated)) return matching.release();
    }
    return run_scan_then_check();
}

}  // namespace qdrantd::segment
