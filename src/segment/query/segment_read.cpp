// SPDX-License-Identifier: Apache-2.0
// Reads that do not score vectors: retrieve, scroll, count, and the writer's lookups.
#include <algorithm>
#include <unordered_set>
#include <utility>

#include "segment/query/deadline_check.hpp"
#include "segment/query/payload_ranking.hpp"
#include "segment/query/point_filter.hpp"
#include "segment/query/segment_read.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::size_t kSlotsPerBatch = 256;

/// Whether sorting the candidates is cheaper than iterating over all points in id order until
/// `limit` match. Iteration finds one match per live/candidates points. Sorting touches every
/// candidate, at a few times the cost per point.
bool sorts_candidates(std::uint64_t candidates, std::uint64_t live, std::uint64_t limit) {
    constexpr double kSortCost = 6;
    const auto c = static_cast<double>(candidates);
    return static_cast<double>(limit) * static_cast<double>(live) >= kSortCost * c * c;
}

/// Reserves response memory in steps, because the budget is shared between threads.
class BatchedReservation {
  public:
    explicit BatchedReservation(ResponseReservation* reservation) : reservation_(reservation) {}
    Status take(std::size_t bytes) {
        pending_bytes_ += bytes;
        return pending_bytes_ < kStepBytes ? Status() : finish();
    }
    Status finish() {
        const auto bytes = std::exchange(pending_bytes_, 0);
        return reservation_ == nullptr ? Status() : reservation_->take(bytes);
    }

  private:
    static constexpr std::size_t kStepBytes = std::size_t{64} << 10;
    ResponseReservation* const reservation_;
    std::size_t pending_bytes_ = 0;
};

constexpr std::size_t kJsonBytesPerComponent = 12;

/// Estimates the size of the vectors in a JSON response.
std::size_t text_bytes(const model::NamedVectors& vectors) {
    struct ComponentCount {
        std::size_t operator()(const model::DenseVector& dense) const { return dense.size(); }
        std::size_t operator()(const model::SparseVector& sparse) const {
            return 2 * sparse.values.size();
        }
        std::size_t operator()(const model::MultiVector& multi) const {
            return multi.values.size();
        }
        std::size_t operator()(const model::PendingVector& /*pending*/) const { return 0; }
    };
    std::size_t components = 0;
    for (const auto& vector : vectors)
        components += std::visit(ComponentCount(), vector.value);
    return kJsonBytesPerComponent * components;
}

/// Appends the matching slots to `out`, in order, until it has `limit` entries.
Status take_matching(PointFilter& filter, std::span<const Slot> slots, std::size_t limit,
                     DeadlineCheck& deadline, std::vector<Slot>& out) {
    for (std::size_t at = 0; at < slots.size() && out.size() < limit;) {
        const auto n = std::min(kSlotsPerBatch, slots.size() - at);
        std::vector<Slot> part(slots.begin() + static_cast<std::ptrdiff_t>(at),
                               slots.begin() + static_cast<std::ptrdiff_t>(at + n));
        QD_TRY(filter.keep_matching(part));
        out.insert(out.end(), part.begin(), part.end());
        at += n;
        QD_TRY(deadline.step(n * 4));
    }
    if (out.size() > limit) out.resize(limit);
    return {};
}

}  // namespace

Result<std::vector<Slot>> slots_in_id_order(const Segment::Impl& segment, const ReadView& view,
                                            PointFilter* filter, std::optional<model::PointId> from,
                                            std::size_t limit, DeadlineCheck& deadline) {
    std::vector<Slot> out;
    const auto& columns = segment.columns;
    deadline.report().strategy = model::ReadStrategy::kIdOrder;
    if (filter != nullptr && filter->candidates() &&
        sorts_candidates(filter->candidates()->slots.cardinality(), view.live(), limit)) {
        deadline.report().strategy = model::ReadStrategy::kPayloadIndex;
        std::vector<Slot> found;
        for (const auto slot : filter->candidates()->slots) {
            QD_TRY(deadline.step());
            if (view.is_visible(columns, slot) && (!from || columns.id[slot] >= *from)) {
                found.push_back(slot);
            }
        }
        std::sort(found.begin(), found.end(),
                  [&](Slot a, Slot b) { return columns.id[a] < columns.id[b]; });
        QD_TRY(take_matching(*filter, found, limit, deadline, out));
        return out;
    }
    std::vector<Slot> batch;
    auto at = from;
    bool exclusive = false;
    while (out.size() < limit) {
        batch.clear();
        const auto n =
            filter == nullptr ? std::min(kSlotsPerBatch, limit - out.size()) : kSlotsPerBatch;
        if (!segment.id_tracker.next_slots(view, at, exclusive, n, batch)) break;
        exclusive = true;
        QD_TRY(deadline.step(kSlotsPerBatch));
        if (filter == nullptr) {
            out.insert(out.end(), batch.begin(), batch.end());
            continue;
        }
        std::erase_if(batch, [&](Slot slot) { return !filter->may_match(slot); });
        QD_TRY(take_matching(*filter, batch, limit, deadline, out));
    }
    return out;
}

model::NamedVectors Segment::Impl::vectors_at(const VectorColumnSet& vector_columns, Slot slot,
                                              const model::VectorSelector& selector) {
    model::NamedVectors out;
    for (const auto& [name, column] : vector_columns.visible) {
        if (!column->has(slot)) continue;
        if (selector.kind == model::VectorSelector::Kind::kNames &&
            std::find(selector.names.begin(), selector.names.end(), name) == selector.names.end()) {
            continue;
        }
        out.push_back({name, column->value(slot)});
    }
    return out;
}

model::NamedVectors Segment::Impl::stored_vectors_at(const VectorColumnSet& vector_columns,
                                                     Slot slot) {
    model::NamedVectors out;
    for (const auto& column : vector_columns.all) {
        if (column->has(slot)) out.push_back({column->name(), column->value(slot)});
    }
    return out;
}

Result<std::vector<model::Record>> Segment::Impl::records(std::vector<Slot> slots,
                                                          const model::PayloadSelector& payload,
                                                          const model::VectorSelector& vectors,
                                                          ResponseReservation* reservation,
                                                          DeadlineCheck& deadline) const {
    constexpr std::size_t kBytesPerStep = 256;
    auto& report = deadline.report();
    BatchedReservation reserver(reservation);
    QD_TRY(reserver.take(slots.size() * sizeof(model::Record)));
    std::vector<model::Record> out(slots.size());
    for (std::size_t i = 0; i < slots.size(); ++i)
        out[i].id = columns.id[slots[i]];
    if (payload.kind != model::PayloadSelector::Kind::kNone) {
        const bool selects_all = payload.kind == model::PayloadSelector::Kind::kAll;
        const auto add_payload = [&](std::size_t i, std::string json) -> Status {
            ++report.payloads_read;
            report.payload_bytes += json.size();
            QD_TRY(deadline.step(1 + json.size() / kBytesPerStep));
            if (!selects_all) json = model::select_payload(json, payload);
            QD_TRY(reserver.take(json.size()));
            out[i].payload_json = std::move(json);
            return {};
        };
        QD_TRY(payloads.each(slots, add_payload));
    }
    if (vectors.kind != model::VectorSelector::Kind::kNone) {
        const auto vector_columns = this->vectors();
        for (std::size_t i = 0; i < slots.size(); ++i) {
            out[i].vectors = vectors_at(*vector_columns, slots[i], vectors);
            const auto text = text_bytes(*out[i].vectors);
            report.vectors_read += out[i].vectors->size();
            report.vector_bytes += text / kJsonBytesPerComponent * sizeof(float);
            QD_TRY(reserver.take(text));
            QD_TRY(deadline.step(1 + text / kBytesPerStep));
        }
    }
    QD_TRY(reserver.finish());
    return out;
}

Result<std::vector<model::Record>> Segment::retrieve(const model::RetrieveRequest& request,
                                                     ResponseReservation* reservation,
                                                     bool include_deferred,
                                                     model::ReadReport* report,
                                                     Deadline deadline) const {
    const auto& impl = *impl_;
    const auto view = impl.view(include_deferred);
    DeadlineCheck check(std::move(deadline), "Retrieve", report);
    auto& read_report = check.report();
    read_report.strategy = model::ReadStrategy::kById;
    read_report.points = view.live();
    std::vector<Slot> slots;
    std::unordered_set<Slot> seen;
    for (const auto& id : request.ids) {
        QD_TRY(check.step());
        const auto slot = impl.id_tracker.slot_at(id, view);
        if (slot != kNoSlot && seen.insert(slot).second) slots.push_back(slot);
    }
    return impl.records(std::move(slots), request.with_payload, request.with_vector, reservation,
                        check);
}

/// Returns no next offset: the client continues from the last value instead.
Result<model::ScrollPage> Segment::Impl::scroll_by_value(const model::ScrollRequest& request,
                                                         const ReadView& view, DeadlineCheck& check,
                                                         ResponseReservation* reservation) const {
    const auto limit = std::min<std::uint64_t>(request.limit, UINT32_MAX);
    QD_ASSIGN(const auto ranked, rank_by_value(*this, view, *request.order_by, request.filter,
                                               static_cast<std::size_t>(limit), check));
    std::vector<Slot> slots;
    slots.reserve(ranked.size());
    for (const auto& entry : ranked)
        slots.push_back(entry.slot);
    model::ScrollPage page;
    QD_ASSIGN(page.points, records(std::move(slots), request.with_payload, request.with_vector,
                                   reservation, check));
    for (std::size_t i = 0; i < ranked.size(); ++i)
        page.points[i].order_value = ranked[i].order_value;
    return page;
}

Result<model::ScrollPage> Segment::scroll(const model::ScrollRequest& request, Deadline deadline,
                                          ResponseReservation* reservation, bool include_deferred,
                                          model::ReadReport* report) const {
    const auto& impl = *impl_;
    const auto view = impl.view(include_deferred);
    DeadlineCheck check(deadline, "Scroll", report);
    check.report().points = view.live();
    if (request.order_by) return impl.scroll_by_value(request, view, check, reservation);
    std::optional<PointFilter> filter;
    if (request.filter && !request.filter->empty())
        filter.emplace(impl, view, *request.filter, check);
    const auto limit = std::min<std::uint64_t>(request.limit, view.live());
    // The extra point is the start of the next page.
    QD_ASSIGN(auto slots, slots_in_id_order(impl, view, filter ? &*filter : nullptr, request.offset,
                                            limit + 1, check));
    model::ScrollPage page;
    if (slots.size() > limit) {
        page.next_offset = impl.columns.id[slots.back()];
        slots.pop_back();
    }
    QD_ASSIGN(page.points, impl.records(std::move(slots), request.with_payload, request.with_vector,
                                        reservation, check));
    return page;
}

Result<std::uint64_t> Segment::count(const model::CountRequest& request, Deadline deadline,
                                     bool include_deferred, model::ReadReport* report) const {
    const auto& impl = *impl_;
    const auto view = impl.view(include_deferred);
    DeadlineCheck check(deadline, "Count", report);
    auto& read_report = check.report();
    read_report.points = view.live();
    if (!request.filter || request.filter->empty()) return view.live();
    if (!request.exact) {
        read_report.strategy = model::ReadStrategy::kEstimate;
        read_report.estimated =
            impl.payload_index.estimate(*request.filter, view.live(), deadline).expected;
        QD_TRY(check.check_now());
        return *read_report.estimated;
    }
    PointFilter filter(impl, view, *request.filter, check);
    read_report.strategy = filter.is_exact() || !filter.needs_payload()
                               ? model::ReadStrategy::kPayloadIndex
                               : model::ReadStrategy::kPayloadScan;
    std::uint64_t count = 0;
    QD_TRY(filter.each_match(view.slots(), [&](Slot) { ++count; }));
    return count;
}

struct MatchingPoints::State {
    const Segment::Impl& segment;
    Roaring slots;
    std::optional<Roaring::const_iterator> at;
};

MatchingPoints::MatchingPoints(std::unique_ptr<State> state) : state_(std::move(state)) {
    state_->at.emplace(state_->slots.begin());
}
MatchingPoints::MatchingPoints(MatchingPoints&&) noexcept = default;
MatchingPoints::~MatchingPoints() = default;

std::uint64_t MatchingPoints::count() const { return state_->slots.cardinality(); }

std::optional<model::PointId> MatchingPoints::next() {
    auto& at = *state_->at;
    if (at == state_->slots.end()) return std::nullopt;
    // A slot keeps its id even after it has been tombstoned.
    const auto slot = Slot(*at);
    ++at;
    return state_->segment.columns.id[slot];
}

Result<MatchingPoints> Segment::matching(const model::Filter& filter) const {
    QD_TRY(impl_->payload_index_load.finish_for(filter));
    const auto& impl = *impl_;
    const auto view = impl.views.take_latest();
    DeadlineCheck check(Deadline::never(), "Filter");
    PointFilter points(impl, view, filter, check);
    auto state = std::make_unique<MatchingPoints::State>(MatchingPoints::State{impl, {}, {}});
    QD_TRY(points.each_match(view.slots(), [&](Slot slot) { state->slots.add(slot); }));
    state->slots.runOptimize();
    return MatchingPoints(std::move(state));
}

Result<std::size_t> Segment::payload_bytes(const model::PointId& id) const {
    const auto slot = impl_->current_slot(id);
    if (slot == kNoSlot) {
        return Error{ErrorCode::kNotFound, "No point with id " + id.to_string() + " found"};
    }
    QD_ASSIGN(const auto json, impl_->current_payload(slot));
    return json.size();
}

Result<bool> Segment::matches(const model::PointId& id, const model::Filter& filter) const {
    const auto& impl = *impl_;
    const auto slot = impl.current_slot(id);
    if (slot == kNoSlot) {
        return Error{ErrorCode::kNotFound, "No point with id " + id.to_string() + " found"};
    }
    QD_TRY(impl_->payload_index_load.finish_for(filter));
    const auto view = impl.views.take_latest();
    // Reading one payload is faster than combining the indexes.
    DeadlineCheck check(Deadline::never(), "Filter");
    PointFilter points(impl, view, filter, check, PointFilter::Indexes::kIgnore);
    std::vector<Slot> slots{slot};
    QD_TRY(points.keep_matching(slots));
    return !slots.empty();
}

}  // namespace qdrantd::segment
