// SPDX-License-Identifier: Apache-2.0
// Reads that do not score vectors: retrieve, scroll, count and facets.
#include <algorithm>
#include <unordered_set>
#include <utility>

#include <qdrantd/index/bounded_heap.hpp>

#include "segment/query/payload_ranking.hpp"
#include "segment/query/reads.hpp"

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
Status append_matching(ReadContext& read, PointFilter& filter, std::span<const Slot> slots,
                       std::size_t limit, std::vector<Slot>& out) {
    while (!slots.empty() && out.size() < limit) {
        const auto batch = slots.first(std::min(kSlotsPerBatch, slots.size()));
        slots = slots.subspan(batch.size());
        std::vector<Slot> matching(batch.begin(), batch.end());
        QD_TRY(filter.keep_matching(matching));
        out.insert(out.end(), matching.begin(), matching.end());
        QD_TRY(read.step(batch.size() * 4));
    }
    if (out.size() > limit) out.resize(limit);
    return {};
}

/// REQUIRES: `tombstoned` has every slot of `slots` that was tombstoned before the read's view.
Result<std::uint64_t> count_visible(ReadContext& read, const Roaring& slots,
                                    const Roaring& tombstoned) {
    QD_TRY(read.check_now());
    const auto end = read.view().slots();
    std::uint64_t count = end == 0 ? 0 : slots.rank(end - 1);
    for (const auto suspects = slots & tombstoned; const auto slot : suspects) {
        if (slot < end && !read.is_visible(slot)) --count;
    }
    read.report().matched_all = true;
    return count;
}

struct FacetOrder {
    bool operator()(const model::FacetHit& a, const model::FacetHit& b) const {
        return a.count != b.count ? a.count > b.count : a.value < b.value;
    }
};

struct ToFacetValue {
    model::FacetValue operator()(std::string_view text) const { return std::string(text); }
    model::FacetValue operator()(std::int64_t value) const { return value; }
    model::FacetValue operator()(bool value) const { return value; }
    /// Unreachable, because float fields have no facets.
    model::FacetValue operator()(double value) const { return std::int64_t(value); }
};

}  // namespace

Result<std::vector<Slot>> slots_in_id_order(ReadContext& read, PointFilter& filter,
                                            std::optional<model::PointId> from, std::size_t limit) {
    std::vector<Slot> out;
    std::vector<Slot> batch;
    if (filter.candidates() &&
        sorts_candidates(filter.candidate_count(), read.view().live(), limit)) {
        read.report().strategy = model::ReadStrategy::kPayloadIndex;
        const auto& ids = read.columns().id;
        for (const auto slot : filter.candidates()->slots) {
            QD_TRY(read.step());
            if (read.is_visible(slot) && (!from || ids[slot] >= *from)) batch.push_back(slot);
        }
        std::sort(batch.begin(), batch.end(), [&](Slot a, Slot b) { return ids[a] < ids[b]; });
        QD_TRY(append_matching(read, filter, batch, limit, out));
        return out;
    }
    read.report().strategy = model::ReadStrategy::kIdOrder;
    for (bool exclusive = false; out.size() < limit; exclusive = true) {
        batch.clear();
        const auto n =
            filter.is_set() ? kSlotsPerBatch : std::min(kSlotsPerBatch, limit - out.size());
        if (!read.points().ids().next_slots(read.view(), from, exclusive, n, batch)) break;
        QD_TRY(read.step(kSlotsPerBatch));
        std::erase_if(batch, [&](Slot slot) { return !filter.may_match(slot); });
        QD_TRY(append_matching(read, filter, batch, limit, out));
    }
    return out;
}

Result<std::vector<model::Record>> fetch_records(ReadContext& read, const std::vector<Slot>& slots,
                                                 const model::PayloadSelector& payload,
                                                 const model::VectorSelector& vectors) {
    constexpr std::size_t kBytesPerStep = 256;
    // Response memory is reserved in steps, because the budget is shared between threads.
    constexpr std::size_t kReservedBytesMin = std::size_t{64} << 10;
    std::size_t unreserved = 0;
    const auto reserve = [&](std::size_t bytes) {
        unreserved += bytes;
        return unreserved < kReservedBytesMin ? Status()
                                              : read.reserve_response(std::exchange(unreserved, 0));
    };
    auto& report = read.report();
    QD_TRY(reserve(slots.size() * sizeof(model::Record)));
    std::vector<model::Record> out(slots.size());
    for (std::size_t i = 0; i < slots.size(); ++i)
        out[i].id = read.columns().id[slots[i]];
    if (payload.kind != model::PayloadSelector::Kind::kNone) {
        const bool selects_all = payload.kind == model::PayloadSelector::Kind::kAll;
        const auto add_payload = [&](std::size_t i, std::string json) -> Status {
            ++report.payloads_read;
            report.payload_bytes += json.size();
            QD_TRY(read.step(1 + json.size() / kBytesPerStep));
            if (!selects_all) json = model::select_payload(json, payload);
            QD_TRY(reserve(json.size()));
            out[i].payload_json = std::move(json);
            return {};
        };
        QD_TRY(read.payloads().storage().each(slots, add_payload));
    }
    if (vectors.kind != model::VectorSelector::Kind::kNone) {
        for (std::size_t i = 0; i < slots.size(); ++i) {
            out[i].vectors = read.vectors().vectors_at(slots[i], vectors);
            const auto text = text_bytes(*out[i].vectors);
            report.vectors_read += out[i].vectors->size();
            report.vector_bytes += text / kJsonBytesPerComponent * sizeof(float);
            QD_TRY(reserve(text));
            QD_TRY(read.step(1 + text / kBytesPerStep));
        }
    }
    QD_TRY(read.reserve_response(unreserved));
    return out;
}

Result<std::vector<model::Record>> run_retrieve(ReadContext& read,
                                                const model::RetrieveRequest& request) {
    read.report().strategy = model::ReadStrategy::kById;
    std::vector<Slot> slots;
    std::unordered_set<Slot> seen;
    for (const auto& id : request.ids) {
        QD_TRY(read.step());
        const auto slot = read.points().ids().slot_at(id, read.view());
        if (slot != kNoSlot && seen.insert(slot).second) slots.push_back(slot);
    }
    return fetch_records(read, slots, request.with_payload, request.with_vector);
}

Result<model::ScrollPage> run_scroll(ReadContext& read, const model::ScrollRequest& request) {
    model::ScrollPage page;
    if (request.order_by) {
        // There is no next offset: the client continues from the last value instead.
        QD_ASSIGN(const auto ranked,
                  rank_by_value(read, *request.order_by, request.filter, request.limit));
        QD_ASSIGN(page.points,
                  fetch_records(read, slots_of(ranked), request.with_payload, request.with_vector));
        for (std::size_t i = 0; i < ranked.size(); ++i)
            page.points[i].order_value = ranked[i].order_value;
        return page;
    }
    PointFilter filter(read, request.filter);
    const auto limit = read.clamp_limit(request.limit);
    // The extra point is the start of the next page.
    QD_ASSIGN(auto slots, slots_in_id_order(read, filter, request.offset, limit + 1));
    if (slots.size() > limit) {
        page.next_offset = read.columns().id[slots.back()];
        slots.pop_back();
    }
    QD_ASSIGN(page.points, fetch_records(read, slots, request.with_payload, request.with_vector));
    return page;
}

Result<std::uint64_t> run_count(ReadContext& read, const model::CountRequest& request) {
    auto& report = read.report();
    if (!request.filter || request.filter->empty()) return read.view().live();
    if (!request.exact) {
        report.strategy = model::ReadStrategy::kEstimate;
        report.estimated = read.payload_index()
                               .estimate(*request.filter, read.view().live(), read.deadline())
                               .expected;
        QD_TRY(read.check_now());
        return *report.estimated;
    }
    // A slot that is purged after this call is still in the set, and one that was purged before it
    // is not among the candidates.
    const auto tombstoned = read.points().tombstoned();
    PointFilter filter(read, request.filter);
    report.strategy = filter.needs_payload() ? model::ReadStrategy::kPayloadScan
                                             : model::ReadStrategy::kPayloadIndex;
    if (filter.is_exact()) return count_visible(read, filter.candidates()->slots, tombstoned);
    std::uint64_t count = 0;
    QD_TRY(filter.each_match([&](Slot) { ++count; }));
    return count;
}

Result<std::vector<model::FacetHit>> run_facet(ReadContext& read,
                                               const model::FacetRequest& request) {
    read.report().strategy = model::ReadStrategy::kPayloadIndex;
    QD_ASSIGN(const auto selection, PointFilter(read, request.filter).select_matches());
    index::BoundedHeap<model::FacetHit, FacetOrder> best(request.limit);
    Status deadline_status;
    const auto add_value = [&](const index::FieldValue& value, std::uint64_t count) {
        // Compare the count first, to avoid allocating a string for each value.
        const auto count_min = best.full() && best.size() > 0 ? best.worst().count : 1;
        if (count >= count_min) best.insert({std::visit(ToFacetValue(), value), count});
        deadline_status = read.step();
        return deadline_status.ok();
    };
    if (!read.payload_index().count_values(request.key, selection, add_value)) {
        return Error{ErrorCode::kBadInput,
                     "No appropriate index for faceting: `" + request.key.to_string() +
                         "`. Please create one to facet on this field. It may be of type "
                         "keyword, integer with lookup, uuid or bool"};
    }
    QD_TRY(deadline_status);
    auto hits = best.release();
    std::size_t bytes = hits.size() * sizeof(model::FacetHit);
    for (const auto& hit : hits) {
        if (const auto* text = std::get_if<std::string>(&hit.value)) bytes += text->size();
    }
    QD_TRY(read.reserve_response(bytes));
    return hits;
}

}  // namespace qdrantd::segment
