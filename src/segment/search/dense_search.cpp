// SPDX-License-Identifier: Apache-2.0
#include "segment/search/dense_search.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <qdrantd/vector/disk_prefetcher.hpp>

namespace qdrantd::segment {
namespace {

/// Payloads read at once while checking hits, growing from the first to the last.
constexpr std::size_t kPayloadBatchMin = 32;
constexpr std::size_t kPayloadBatchMax = 512;
/// A walk for candidates to check asks for so many times the limit first, and more each time.
constexpr std::size_t kWiderFirst = 4;
constexpr std::size_t kWiderStep = 4;
constexpr std::size_t kWalkedMax = 4096;
/// Slots between looks at the clock, of a loop that takes some nanoseconds for each.
constexpr Slot kScannedAtOnce = 512;
/// After a scan by codes so many times the limit, and some more, are scored by their rows.
constexpr std::size_t kRescoredTimes = 4;
constexpr std::size_t kRescoredLeast = 100;
/// So few rows in memory are scored before the codes of a query are made.
constexpr std::uint64_t kFewRows = 100;

struct WalkContext {
    const DeadlineCheck* deadline;
    const SlotColumns* columns;
    const ReadView* view;
    const std::uint64_t* bits;
    const index::Candidates* candidates;
    Slot indexed_end;
};

bool accepts_view(const void* context, Slot slot) noexcept {
    const auto& graph_search = *static_cast<const WalkContext*>(context);
    return slot < graph_search.indexed_end && graph_search.view->is_visible(*graph_search.columns, slot);
}

bool accepts_bits(const void* context, Slot slot) noexcept {
    const auto& graph_search = *static_cast<const WalkContext*>(context);
    return slot < graph_search.indexed_end && ((graph_search.bits[slot / 64] >> (slot % 64)) & 1) != 0 &&
           graph_search.view->is_visible(*graph_search.columns, slot);
}

bool accepts_candidates(const void* context, Slot slot) noexcept {
    const auto& graph_search = *static_cast<const WalkContext*>(context);
    return accepts_view(context, slot) && graph_search.candidates->slots.contains(slot);
}

bool past_deadline(const void* context) noexcept {
    return static_cast<const WalkContext*>(context)->deadline->passed();
}

}  // namespace

DenseSearch::DenseSearch(const Segment::Impl& segment, const ReadView& view,
                             const model::QueryRequest& request, const DenseColumn& field,
                             const model::DenseVector& query, Deadline deadline,
                             model::ReadReport* report)
    : segment_(segment),
      view_(view),
      field_(field),
      tuning_(field.tuning()),
      graph_(field.graph()),
      query_(query, field.rows()),
      better_(segment.columns, field.distance()),
      exact_(request.params.exact),
      threshold_(request.score_threshold),
      deadline_(deadline, "Search", report),
      end_(view.slots()) {
    if (graph_ != nullptr) indexed_end_ = std::min(graph_->indexed_end(), view.slots());
    if (tuning_.quantization) {
        scoring_ = {request.params.ignore_quantization, request.params.rescore,
                    request.params.oversampling};
        rescores_ =
            request.params.rescore.value_or(index::QuantizationOptions::of(*tuning_.quantization).rescored);
        const bool reads_codes = !exact_ && !scoring_.ignore_quantization && graph_ != nullptr;
        auto scorer = reads_codes ? graph_->index().scorer(query_.data()) : std::nullopt;
        if (scorer) scorer_.emplace(std::move(*scorer));
    }
    limit_ = static_cast<std::size_t>(std::min<std::uint64_t>(request.limit, view.live()));
    const auto asked = request.params.hnsw_ef.value_or(tuning_.ef_construct);
    ef_ = std::min<std::size_t>(effective_ef(std::max<std::uint64_t>(asked, limit_), indexed_end_),
                                std::max<Slot>(indexed_end_, 1));
    if (request.filter && !request.filter->empty()) {
        filter_.emplace(segment, view, *request.filter, deadline_);
    }
    if (request.params.indexed_only) {
        // The tail is what elsewhere is a segment without a graph (spec search.md §7.3).
        std::uint64_t tail = view.slots() - indexed_end_;
        if (filter_ && filter_->candidates()) {
            tail = std::min<std::uint64_t>(tail, filter_->candidates()->slots.cardinality());
        }
        const auto most = std::max(tuning_.indexing_kib, tuning_.full_scan_kib) * 1024;
        if (tail * field.dimension() * sizeof(float) > most) end_ = indexed_end_;
    }
    plan_ = make_plan();
}

SearchPlan DenseSearch::make_plan() const {
    PlanInputs inputs;
    inputs.exact = exact_;
    inputs.live = std::min<std::uint64_t>(field_.live(), view_.live());
    inputs.candidates = inputs.live;
    inputs.linked = graph_ == nullptr || !graph_->options().linked ? 0 : indexed_end_;
    inputs.dimension = field_.dimension();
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
    const auto score = vec::score_from_raw(field_.distance(), raw);
    return vec::larger_is_better(field_.distance()) ? score > *threshold_ : score < *threshold_;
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
    const auto bad = std::find_if(hits.begin(), hits.end(),
                                  [&](const Hit& hit) { return !passes_threshold(hit.raw); });
    hits.erase(bad, hits.end());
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
    const auto encoded_bytes = field_.rows().codec().encoded_bytes();
    report.vector_bytes += cost_.rows * encoded_bytes;
    // A code has about a byte for each dimension.
    const auto coded = cost_.scored - std::min(cost_.rows, cost_.scored);
    report.compared_bytes += cost_.rows * encoded_bytes + coded * field_.dimension();
}

Status DenseSearch::scan(Slot from, TopK& best) {
    while (from < end_) {
        const Slot begin = from;
        for (const Slot end = std::min(end_, begin + kScannedAtOnce); from < end; ++from) {
            if (usable(from)) consider(from, best);
        }
        QD_TRY(deadline_.step(from - begin));
    }
    return {};
}

Status DenseSearch::scan_candidates(Slot from, TopK& best) {
    auto at = filter_->candidates()->slots.begin();
    at.equalorlarger(from);
    // One by one they would take as long as their codes.
    std::array<Slot, kScannedAtOnce> some;
    while (const auto count = roaring_read_uint32_iterator(&at.i, some.data(), kScannedAtOnce)) {
        if (some[0] >= end_) break;
        for (std::uint32_t i = 0; i < count; ++i) {
            if (usable(some[i])) consider(some[i], best);
        }
        QD_TRY(deadline_.step(count));
    }
    return {};
}

Result<std::vector<Hit>> DenseSearch::graph_search(std::size_t k, const FilterCandidates* among,
                                             const index::CustomScorer* guide) {
    WalkContext context{&deadline_, &segment_.columns, &view_, nullptr, nullptr, indexed_end_};
    const auto alive =
        static_cast<double>(view_.live()) / static_cast<double>(std::max<Slot>(view_.slots(), 1));
    index::SlotFilter filter{accepts_view, &context, std::min(1.0, alive), past_deadline};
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
    // The plan does not count: its scans read codes, which a guide cannot use.
    if (indexed_end_ == 0 || (filter_ && !filter_->is_exact())) return std::vector<Hit>();
    QD_ASSIGN(const auto walked,
              graph_search(limit_, filter_ ? filter_->candidates().get() : nullptr, &guide));
    report_cost();
    if (walked.size() < limit_) return std::vector<Hit>();
    TopK best(limit_, better_);
    for (const auto& hit : walked)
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
    const bool few = field_.is_resident() && filter_ && filter_->candidates() &&
                     filter_->candidates()->slots.cardinality() <= kFewRows;
    const auto codes =
        graph_ == nullptr || few ? std::nullopt : graph_->index().scorer(query_.data());
    const bool narrows = codes && codes->has_error_bounds();
    if (narrows) pruned_scan_.emplace(*codes, limit_);
    const auto scored = score(best);
    const auto left =
        narrows && scored.ok() ? pruned_scan_->take() : std::vector<PrunedScan::Candidate>();
    pruned_scan_.reset();
    QD_TRY(scored);
    for (const auto& candidate : left) {
        if (!best.would_accept(candidate.most)) break;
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
    // Who asks for more gets no less than who does not ask.
    const auto asked = static_cast<double>(limit_) * scoring_.oversampling.value_or(0);
    TopK rough(std::max(static_cast<std::size_t>(std::min(asked, 1e9)),
                        limit_ * kRescoredTimes + kRescoredLeast),
               better_);
    is_quantized_pass_ = true;
    const auto scored = score(rough);
    is_quantized_pass_ = false;
    QD_TRY(scored);
    const auto rescored = rough.take();
    const vec::DiskPrefetcher reads;
    for (const auto& hit : rescored)
        reads.read_ahead({field_.rows().encoded(hit.slot), field_.rows().codec().encoded_bytes()});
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
    QD_ASSIGN(const auto walked, graph_search(limit_, nullptr));
    for (const auto& hit : walked)
        best.push(hit);
    QD_TRY(scan(indexed_end_, best));
    if (best.size() < limit_ && best.size() < field_.live()) return run_scan();
    return best.take();
}

Result<std::vector<Hit>> DenseSearch::run_scan_candidates() {
    scanned_ = true;
    return best_of([this](TopK& best) { return scan_candidates(0, best); });
}

Result<std::vector<Hit>> DenseSearch::run_graph_candidates() {
    const auto& slots = filter_->candidates()->slots;
    TopK best(limit_, better_);
    QD_ASSIGN(const auto walked, graph_search(limit_, filter_->candidates().get()));
    // Before the others are scanned, which could hide that linked ones are missing.
    const auto linked = indexed_end_ == 0 ? 0 : slots.rank(indexed_end_ - 1);
    if (walked.size() < std::min<std::uint64_t>(limit_, linked)) return run_scan_candidates();
    for (const auto& hit : walked)
        best.push(hit);
    QD_TRY(scan_candidates(indexed_end_, best));
    return best.take();
}

Status DenseSearch::check_best_first(std::vector<Hit>& hits, std::size_t budget,
                                       std::vector<Hit>& matching, bool& unfinished) {
    unfinished = false;
    const auto worse = [&](const Hit& a, const Hit& b) { return better_(b, a); };
    std::size_t spent = 0;
    for (auto turn = kPayloadBatchMin; !hits.empty() && matching.size() < limit_;
         turn = std::min(turn * 2, kPayloadBatchMax)) {
        if (spent >= budget) {
            unfinished = true;
            return {};
        }
        std::vector<Hit> part;
        while (part.size() < turn && !hits.empty()) {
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
        // Scores cost less than payloads: score all that may match, then read payloads from the
        // best on. Unless matches are rare; then reading all payloads in their order is cheaper.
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
    const auto most = std::min<std::size_t>(kWalkedMax, indexed_end_);
    for (auto k = limit_ * kWiderFirst; k <= most; k *= kWiderStep) {
        TopK best(k, better_);
        QD_ASSIGN(const auto walked, graph_search(k, nullptr));
        // What was not walked is worse than what was, so a threshold may settle it.
        const bool all_seen = !walked.empty() && !passes_threshold(walked.back().raw);
        for (const auto& hit : walked) {
            if (filter_->may_match(hit.slot)) best.push(hit);
        }
        if (filter_->candidates()) {
            QD_TRY(scan_candidates(indexed_end_, best));
        } else {
            QD_TRY(scan(indexed_end_, best));
        }
        auto hits = best.take();
        // Unless the unlinked tail pushed out what was walked.
        const bool cut = hits.size() == k && passes_threshold(hits.back().raw);
        // The graph may hold closer ones than what lies behind the last that was walked.
        if (walked.size() == k) {
            const auto last = walked.back().raw;
            std::erase_if(hits, [last](const Hit& hit) { return hit.raw < last; });
        }
        std::make_heap(hits.begin(), hits.end(), worse);
        std::vector<Hit> matching;
        bool unfinished = false;
        QD_TRY(check_best_first(hits, hits.size() + 1, matching, unfinished));
        if (matching.size() == limit_ || (all_seen && !cut)) return matching;
    }
    return run_scan_then_check();
}

}  // namespace qdrantd::segment
