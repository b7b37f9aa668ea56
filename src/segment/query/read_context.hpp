// SPDX-License-Identifier: Apache-2.0
// Everything that one read may use: a snapshot of the points and vector columns, read-only access
// to the payloads, and the read's deadline, report and response budget.
//
// A context belongs to one thread, and so do all filters and searches that borrow it. They return
// kTimeout once its deadline has passed, and otherwise only the errors of the store.
#pragma once

#include <optional>
#include <variant>

#include "segment/points/indexed_payloads.hpp"
#include "segment/query/deadline_check.hpp"

namespace qdrantd::segment {

/// A query result, identified by its slot.
struct RankedSlot {
    Slot slot = kNoSlot;
    float score = 1.0F;  // the score that the client sees
    std::optional<std::variant<std::int64_t, double>> order_value = {};
};

class ReadContext : public DeadlineCheck {
  public:
    struct Options {
        const char* operation = "";  // appears in timeout errors
        Deadline deadline = Deadline::never();
        model::ReadReport* report = nullptr;
        ResponseReservation* reservation = nullptr;
        bool include_deferred = false;
    };

    ReadContext(const PointTable& points, const VectorColumns& vectors,
                const IndexedPayloads& payloads, Options options)
        : DeadlineCheck(std::move(options.deadline), options.operation, options.report),
          view_(options.include_deferred ? points.views().take_latest() : points.views().take()),
          points_(points),
          vectors_(vectors.snapshot()),
          payloads_(payloads),
          reservation_(options.reservation) {
        report().points = view_.live();
    }

    [[nodiscard]] const ReadView& view() const { return view_; }
    [[nodiscard]] bool is_visible(Slot slot) const noexcept {
        return view_.is_visible(columns(), slot);
    }
    [[nodiscard]] const PointTable& points() const { return points_; }
    [[nodiscard]] const SlotColumns& columns() const noexcept { return points_.columns(); }
    [[nodiscard]] const VectorColumnSet& vectors() const { return *vectors_; }
    [[nodiscard]] const IndexedPayloads& payloads() const { return payloads_; }
    [[nodiscard]] const index::PayloadIndex& payload_index() const { return payloads_.index(); }
    /// Limits a requested number of results to the number of points.
    [[nodiscard]] std::size_t clamp_limit(std::uint64_t limit) const {
        return std::min(limit, view_.live());
    }
    /// Charges `bytes` to the response budget, if there is one.
    Status reserve_response(std::size_t bytes) const {
        return reservation_ == nullptr ? Status() : reservation_->take(bytes);
    }

  private:
    const ReadView view_;
    const PointTable& points_;
    const std::shared_ptr<const VectorColumnSet> vectors_;  // taken after the view, so it covers it
    const IndexedPayloads& payloads_;
    ResponseReservation* const reservation_;
};

}  // namespace qdrantd::segment
