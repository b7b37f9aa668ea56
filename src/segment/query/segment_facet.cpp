// SPDX-License-Identifier: Apache-2.0
// Facets: counts the visible points for each value of an indexed field.
#include <queue>

#include "segment/query/slot_selection.hpp"

namespace qdrantd::segment {
namespace {

bool comes_first(const model::FacetHit& a, const model::FacetHit& b) {
    return a.count != b.count ? a.count > b.count : a.value < b.value;
}

/// Keeps the top `limit` hits, and avoids allocating strings for values with too low a count.
class TopFacetHits {
  public:
    explicit TopFacetHits(std::uint64_t limit) : limit_(limit) {}

    void add(const index::FieldValue& value, std::uint64_t count) {
        if (limit_ == 0 || (is_full() && count < hits_.top().count)) return;
        model::FacetHit hit{std::visit(ToFacetValue(), value), count};
        if (is_full() && !comes_first(hit, hits_.top())) return;
        if (is_full()) hits_.pop();
        hits_.push(std::move(hit));
    }
    [[nodiscard]] std::vector<model::FacetHit> take() {
        std::vector<model::FacetHit> sorted(hits_.size());
        std::generate(sorted.rbegin(), sorted.rend(), [this] {
            auto last = hits_.top();
            hits_.pop();
            return last;
        });
        return sorted;
    }

  private:
    struct ToFacetValue {
        model::FacetValue operator()(std::string_view text) const { return std::string(text); }
        model::FacetValue operator()(std::int64_t value) const { return value; }
        model::FacetValue operator()(bool value) const { return value; }
        /// Unreachable, because float fields have no facets.
        model::FacetValue operator()(double value) const { return std::int64_t(value); }
    };
    struct ByRank {
        bool operator()(const model::FacetHit& a, const model::FacetHit& b) const {
            return comes_first(a, b);
        }
    };
    [[nodiscard]] bool is_full() const { return hits_.size() >= limit_; }

    const std::uint64_t limit_;
    std::priority_queue<model::FacetHit, std::vector<model::FacetHit>, ByRank>
        hits_;  // the worst hit is on top
};

std::size_t bytes_of(const std::vector<model::FacetHit>& hits) {
    std::size_t bytes = hits.size() * sizeof(model::FacetHit);
    for (const auto& hit : hits) {
        if (const auto* text = std::get_if<std::string>(&hit.value)) bytes += text->size();
    }
    return bytes;
}

}  // namespace

Result<std::vector<model::FacetHit>> Segment::facet(const model::FacetRequest& request,
                                                    Deadline deadline,
                                                    ResponseReservation* reservation,
                                                    model::ReadReport* report) const {
    const auto& impl = *impl_;
    const auto view = impl.views.take();
    DeadlineCheck check(deadline, "Facet", report);
    check.report().strategy = model::ReadStrategy::kPayloadIndex;
    check.report().points = view.live();
    QD_ASSIGN(const auto selection, slots_in_view(impl, view, request.filter, check));
    TopFacetHits hits(request.limit);
    Status deadline_status;
    const bool has_index = impl.payload_index.count_values(
        request.key, selection, [&](const index::FieldValue& value, std::uint64_t count) {
            if (count > 0) hits.add(value, count);
            deadline_status = check.step();
            return deadline_status.ok();
        });
    if (!has_index) {
        return Error{ErrorCode::kBadInput,
                     "No appropriate index for faceting: `" + request.key.to_string() +
                         "`. Please create one to facet on this field. It may be of type "
                         "keyword, integer with lookup, uuid or bool"};
    }
    QD_TRY(deadline_status);
    auto top_hits = hits.take();
    if (reservation != nullptr) QD_TRY(reservation->take(bytes_of(top_hits)));
    return top_hits;
}

}  // namespace qdrantd::segment
