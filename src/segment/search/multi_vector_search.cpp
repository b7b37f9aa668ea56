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

/// After a search by codes so many times the limit, and some more, are compared by their rows. A
/// filter that payloads decide about leaves perhaps one in as many.
constexpr std::size_t kCandidateTimes = 4;
constexpr std::size_t kCandidatesLeast = 100;
/// Walks are repeated so much wider while they may have missed a point, up to a share of all rows.
constexpr std::size_t kWiderTimes = 4;
constexpr std::size_t kInnerWalkedShare = 32;
constexpr std::size_t kInnerWalkedMax = 16384;
/// So many rows are compared, at least, in the time that a walk takes for one that it keeps.
constexpr std::size_t kRowsPerKept = 16;

struct InnerWalk {
    const DeadlineCheck* deadline;
    const SlotColumns* columns;
    const ReadView* view;
    const InnerVectors* inner;
    const std::uint64_t* bits;  // of slots; nullptr: all
    Slot indexed_end;
};

bool accepts_inner_row(const void* context, Slot row) noexcept {
    const auto& graph_search = *static_cast<const InnerWalk*>(context);
    const auto slot = graph_search.inner->slot_of(row);
    if (slot >= graph_search.indexed_end) return false;
    if (graph_search.bits != nullptr && ((graph_search.bits[slot / 64] >> (slot % 64)) & 1) == 0) return false;
    return graph_search.view->is_visible(*graph_search.columns, slot);
}

bool inner_walk_is_late(const void* context) noexcept {
    return static_cast<const InnerWalk*>(context)->deadline->passed();
}

/// What a point has gained by its rows among the nearest ones.
struct Gain {
    float sum = 0;
    std::size_t given_row = 0;  // the last that counted, from 1 on
};

/// Points compared so far, and which of them are the best.
class Compared {
  public:
    using Entry = MultiVectorSearch::Best::Entry;

    explicit Compared(std::size_t wanted) : wanted_(wanted) {}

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
    /// The least that still counts.
    [[nodiscard]] float border() const {
        return best_.size() < wanted_ ? -std::numeric_limits<float>::infinity() : best_.front().key;
    }
    /// Whether the best are others than when it was asked last.
    bool has_changed() { return std::exchange(changed_, false); }
    std::vector<Entry> take() { return std::move(all_); }

  private:
    static bool larger_key(const Entry& a, const Entry& b) { return a.key > b.key; }

    const std::size_t wanted_;
    std::unordered_set<Slot> slots_;
    std::vector<Entry> all_;
    std::vector<Entry> best_;  // a heap, the worst in front
    bool changed_ = false;
};

}  // namespace

std::optional<QuantizedMaxSim> QuantizedMaxSim::make(const model::MultiVector& given,
                                             const index::HnswIndex& index,
                                             const InnerVectors& inner) {
    QuantizedMaxSim made(inner);
    for (std::size_t at = 0; at < given.values.size(); at += given.dimension) {
        auto scorer = index.scorer(given.values.data() + at);
        if (!scorer) return std::nullopt;
        made.given_.push_back(std::move(*scorer));
    }
    return made;
}

float QuantizedMaxSim::of(Slot slot) const noexcept {
    const auto rows = inner_->of(slot);
    if (rows.count == 0) return -std::numeric_limits<float>::max();
    float sum = 0;
    for (const auto& one : given_)
        sum += one.closest(rows.first, rows.count);
    return vec::clamp_similarity(sum);
}

MultiVectorSearch::MultiVectorSearch(const Segment::Impl& segment, const ReadView& view,
                         const model::QueryRequest& request, const MultiVectorColumn& field,
                         const model::MultiVector& given, PointFilter* filter, std::size_t limit,
                         DeadlineCheck& deadline)
    : segment_(segment),
      view_(view),
      field_(field),
      given_(given),
      filter_(filter),
      limit_(limit),
      deadline_(deadline),
      tuning_(field.tuning()),
      graph_(field.graph()),
      threshold_(request.score_threshold),
      exact_(request.params.exact),
      ignore_quantization_(request.params.ignore_quantization),
      oversampling_(request.params.oversampling),
      similarity_(given, field),
      point_bytes_(field.float_bytes() / std::max<std::uint64_t>(field.live(), 1)),
      end_(view.slots()) {
    const auto& params = request.params;
    if (tuning_.quantization)
        rescores_ = params.rescore.value_or(index::QuantizationOptions::of(*tuning_.quantization).rescored);
    if (graph_ == nullptr) return;
    indexed_end_ = std::min(field.indexed_end_of(*graph_), view.slots());
    const auto asked = params.hnsw_ef.value_or(tuning_.ef_construct);
    ef_ = effective_ef(std::max<std::uint64_t>(asked, limit_), indexed_end_);
    if (params.indexed_only) {
        // As for single vectors (spec search.md §7.3).
        const auto live = std::max<std::uint64_t>(field.live(), 1);
        const auto bytes = field.float_bytes() / live * (view.slots() - indexed_end_);
        if (bytes > std::max(tuning_.indexing_kib, tuning_.full_scan_kib) * 1024) end_ = indexed_end_;
    }
    uses_graph_ = prefers_graph();
    const bool reads_codes = !exact_ && !ignore_quantization_;
    if (reads_codes && (uses_graph_ || tuning_.quantization))
        codes_ = QuantizedMaxSim::make(given, graph_->index(), field.inner());
}

bool MultiVectorSearch::prefers_graph() const {
    const auto live = std::min<std::uint64_t>(field_.live(), view_.live());
    if (exact_ || indexed_end_ == 0 || limit_ == 0 || live == 0 || !graph_->options().linked)
        return false;
    auto points = live;
    if (filter_ != nullptr && filter_->candidates())
        points = std::min<std::uint64_t>(points, filter_->candidates()->slots.cardinality());
    const auto each = field_.float_bytes() / live;
    if (points * each / 1024 < tuning_.full_scan_kib || limit_ * kCandidateTimes > points)
        return false;
    // For one given row; the others cost the same. Most searches take two walks.
    const auto dimension = field_.codec().dimension();
    const auto rows = std::max<std::uint64_t>(each / (dimension * sizeof(float)), 1);
    const double share = static_cast<double>(points) / static_cast<double>(live);
    return graph_cost(ef_ * (1 + kWiderTimes), dimension, share) +
               scan_cost(ef_ * rows, dimension, true) <
           scan_cost(points * rows, dimension, false);
}

bool MultiVectorSearch::passes_threshold(float raw) const noexcept {
    if (!threshold_) return true;
    const auto distance = field_.codec().distance();
    const float score = vec::score_from_raw(distance, raw);
    return vec::larger_is_better(distance) ? score > *threshold_ : score < *threshold_;
}

MultiVectorSearch::Best MultiVectorSearch::best(PointFilter* filter, std::size_t limit) const {
    const bool upwards = vec::larger_is_better(field_.codec().distance());
    return {segment_, view_,     filter,
            limit,    deadline_, upwards ? TieBreak::kLargerId : TieBreak::kSmallerId};
}

float MultiVectorSearch::raw(Slot slot) const noexcept {
    auto& report = deadline_.report();
    ++report.points_scored;
    report.compared_bytes += point_bytes_;
    if (codes_ && (is_quantized_pass_ || !rescores_) && slot < indexed_end_) return codes_->of(slot);
    ++report.vectors_read;
    report.vector_bytes += point_bytes_;
    return similarity_.of(slot);
}

template <typename Offer>
MultiVectorSearch::Found MultiVectorSearch::best_of(const Offer& offer) {
    if (!codes_ || !rescores_) {
        auto found = best(filter_, limit_);
        QD_TRY(offer(found));
        return found.take();
    }
    // Who asks for more gets no less than who does not ask.
    const auto asked = static_cast<double>(limit_) * oversampling_.value_or(0);
    auto rough = best(filter_, std::max(static_cast<std::size_t>(std::min(asked, 1e9)),
                                        limit_ * kCandidateTimes + kCandidatesLeast));
    is_quantized_pass_ = true;
    const Status offered = offer(rough);
    is_quantized_pass_ = false;
    QD_TRY(offered);
    QD_ASSIGN(const auto entries, rough.take());
    auto found = best(nullptr, limit_);
    for (const auto& entry : entries) {
        found.offer(entry.slot, raw(entry.slot));
        QD_TRY(deadline_.step(similarity_.cost()));
    }
    return found.take();
}

MultiVectorSearch::Found MultiVectorSearch::scan() {
    // Codes that the settings do not ask for only help to choose among what a walk found.
    if (!tuning_.quantization) codes_.reset();
    const auto key_of = [this](Slot slot) -> std::optional<float> {
        if (!field_.has(slot)) return std::nullopt;
        const float key = raw(slot);
        return is_quantized_pass_ || passes_threshold(key) ? std::optional(key) : std::nullopt;
    };
    return best_of([&](Best& found) { return found.scan(key_of, similarity_.cost(), 0, end_); });
}

Status MultiVectorSearch::find_graph_candidates(std::size_t width, const index::SlotFilter& filter, GraphCandidates& near) {
    index::ScoringOptions scoring;
    scoring.ignore_quantization = ignore_quantization_;
    scoring.rescored = false;
    index::SearchCost cost;
    std::unordered_map<Slot, Gain> gains;
    std::size_t given_row = 0;
    near.bound = 0;
    deadline_.report().hnsw_ef = width;
    for (std::size_t at = 0; at < given_.values.size(); at += given_.dimension) {
        const auto hits =
            graph_->index().search(given_.values.data() + at, width, width, filter, scoring, &cost);
        QD_TRY(deadline_.check_now());
        ++given_row;
        if (hits.empty()) {
            near.abandoned_graph |= filter.work_limit != 0;
            continue;
        }
        near.bound += hits.back().raw;
        for (const auto& hit : hits) {
            auto& gain = gains[field_.inner().slot_of(hit.slot)];
            // The closest row of a point came first.
            if (gain.given_row == given_row) continue;
            gain.given_row = given_row;
            gain.sum += hit.raw - hits.back().raw;
        }
    }
    deadline_.report().compared_bytes += cost.scored * given_.dimension * sizeof(float);
    near.points.clear();
    for (const auto& [slot, gain] : gains)
        near.points.push_back({slot, gain.sum});
    std::sort(near.points.begin(), near.points.end(), [](const auto& a, const auto& b) {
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
    const InnerWalk context{&deadline_, &segment_.columns, &view_, &field_.inner(), bits, indexed_end_};
    index::SlotFilter filter{accepts_inner_row, &context, std::min(1.0, share), inner_walk_is_late};
    const auto size = graph_->index().size();
    if (bits != nullptr) {
        filter.work_limit =
            static_cast<std::size_t>(std::ceil(filter.selectivity * static_cast<double>(size)));
    }
    const auto most = std::clamp(size / kInnerWalkedShare, ef_, std::max(ef_, kInnerWalkedMax));
    const auto rows_each = std::max<std::size_t>(size / std::max<Slot>(indexed_end_, 1), 1);
    // Not all of the best count where payloads are to be checked, or coarse codes are to be mended.
    const bool may_fail = (filter_ != nullptr && !filter_->is_exact()) ||
                          (tuning_.quantization.has_value() && is_quantized_pass_);
    Compared compared(may_fail ? limit_ * kCandidateTimes : limit_);
    GraphCandidates near;
    for (auto width = ef_;; width = std::min(width * kWiderTimes, most)) {
        QD_TRY(find_graph_candidates(width, filter, near));
        abandoned_graph_ = near.abandoned_graph;
        if (abandoned_graph_) return compared.take();
        auto left = std::max(ef_, width * kRowsPerKept / rows_each);
        for (const auto& point : near.points) {
            if (left-- == 0 || near.bound + point.key < compared.border()) break;
            if (compared.has(point.slot)) continue;
            compared.add({point.slot, raw(point.slot)});
            QD_TRY(deadline_.step(similarity_.cost()));
        }
        // No point that was not met can be better (Fagin and others, 2001), or no wider walk helps.
        const bool is_proven = compared.border() >= near.bound;
        if (is_proven || !compared.has_changed() || width >= most) return compared.take();
    }
}

MultiVectorSearch::Found MultiVectorSearch::graph_search() {
    return best_of([&](Best& found) -> Status {
        QD_ASSIGN(const auto near, candidates());
        for (const auto& point : near)
            found.offer(point.slot, point.key);
        const auto key_of = [this](Slot slot) {
            return field_.has(slot) ? std::optional(raw(slot)) : std::nullopt;
        };
        return found.scan(key_of, similarity_.cost(), indexed_end_, end_);
    });
}

MultiVectorSearch::Found MultiVectorSearch::run() {
    using Strategy = model::ReadStrategy;
    const bool narrowed = filter_ != nullptr && filter_->candidates();
    const auto scans = narrowed ? Strategy::kFilteredScan : Strategy::kScan;
    const auto walks = narrowed ? Strategy::kFilteredGraph : Strategy::kGraph;
    deadline_.report().strategy = uses_graph_ ? walks : scans;
    auto found = uses_graph_ ? graph_search() : scan();
    if (uses_graph_ && found.ok() && (abandoned_graph_ || found->size() < limit_)) {
        deadline_.report().strategy = scans;
        found = scan();
    }
    if (!found.ok()) return found;
    std::erase_if(*found, [&](const auto& entry) { return !passes_threshold(entry.key); });
    return found;
}

}  // namespace qdrantd::segment
