// SPDX-License-Identifier: Apache-2.0
#include "segment/query/payload_ranking.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "segment/query/point_filter.hpp"
#include "segment/query/slot_selection.hpp"

namespace qdrantd::segment {
namespace {

using OrderValue = std::variant<std::int64_t, double>;

struct AsOrderValue {
    OrderValue operator()(std::int64_t value) const { return value; }
    OrderValue operator()(double value) const { return value; }
    OrderValue operator()(bool value) const { return std::int64_t{value}; }
    OrderValue operator()(std::string_view /*text*/) const { return std::int64_t{0}; }
};

/// The order that starts at `value`.
index::ValueOrder begin_at(const OrderValue& value, bool inclusive, bool descending) {
    const auto bound = std::visit([](auto number) { return model::Number(number); }, value);
    index::ValueOrder order{descending, {}};
    auto& from = order.from;
    if (descending) {
        (inclusive ? from.lte : from.lt) = bound;
    } else {
        (inclusive ? from.gte : from.gt) = bound;
    }
    return order;
}

/// Ranks points by the values of a field, in batches so that payloads can be checked in between.
class ValueRanking {
  public:
    ValueRanking(const Segment::Impl& segment, const ReadView& view, const model::OrderBy& order,
                 PointFilter* filter, std::size_t limit, DeadlineCheck& deadline)
        : segment_(segment),
          view_(view),
          key_(order.key),
          filter_(filter),
          limit_(limit),
          deadline_(deadline),
          order_{order.descending, {}} {
        if (order.start_from) order_ = begin_at(*order.start_from, true, order.descending);
    }

    Result<std::vector<RankedSlot>> run() {
        std::vector<RankedSlot> found;
        bool more = true;
        while (more && found.size() < limit_) {
            std::vector<RankedSlot> batch;
            QD_ASSIGN(more, next_batch(limit_ - found.size(), batch));
            QD_TRY(keep_matching(batch));
            found.insert(found.end(), batch.begin(), batch.end());
        }
        if (found.size() > limit_) found.resize(limit_);
        return found;
    }

  private:
    [[nodiscard]] bool is_exact() const { return filter_ == nullptr || filter_->is_exact(); }

    /// Collects all points of the next values until there are `wanted`. Returns false at the end.
    Result<bool> next_batch(std::size_t wanted, std::vector<RankedSlot>& batch) {
        constexpr std::size_t kCheckedBatchMin = 256;
        if (!is_exact()) wanted = std::max(wanted, kCheckedBatchMin);
        bool more = false;
        Status deadline_status;
        const auto add_value = [&](const index::FieldValue& indexed, std::span<const Slot> slots) {
            const auto value = std::visit(AsOrderValue(), indexed);
            const auto before = batch.size();
            for (const auto slot : slots) {
                const bool is_candidate = filter_ == nullptr || filter_->may_match(slot);
                if (is_candidate && view_.is_visible(segment_.columns, slot))
                    batch.push_back({slot, 1.0F, value});
            }
            sort_by_id(batch, before, wanted);
            more = batch.size() >= wanted;
            if (more) order_ = begin_at(value, false, order_.descending);
            deadline_status = deadline_.step(1 + slots.size());
            return !more && deadline_status.ok();
        };
        if (!segment_.payload_index.values_in_order(key_, order_, add_value)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("No range index for `order_by` key: `{}`. Please create one "
                                     "to use `order_by`. It may be of type integer with range, "
                                     "float or datetime",
                                     key_.to_string())};
        }
        QD_TRY(deadline_status);
        return more;
    }

    /// Sorts the points of one value, which start at `begin`. With an exact filter, only the points
    /// that will be returned are sorted and kept.
    void sort_by_id(std::vector<RankedSlot>& batch, std::size_t begin, std::size_t wanted) const {
        const auto& ids = segment_.columns.id;
        const auto comes_first = [&](const RankedSlot& a, const RankedSlot& b) {
            return order_.descending ? ids[b.slot] < ids[a.slot] : ids[a.slot] < ids[b.slot];
        };
        const auto first = batch.begin() + static_cast<std::ptrdiff_t>(begin);
        if (!is_exact() || batch.size() <= wanted)
            return std::sort(first, batch.end(), comes_first);
        const auto last = batch.begin() + static_cast<std::ptrdiff_t>(wanted);
        std::partial_sort(first, last, batch.end(), comes_first);
        batch.resize(wanted);
    }

    Status keep_matching(std::vector<RankedSlot>& batch) {
        if (is_exact()) return {};
        std::vector<Slot> slots;
        slots.reserve(batch.size());
        for (const auto& entry : batch)
            slots.push_back(entry.slot);
        QD_TRY(filter_->keep_matching(slots));
        auto kept = slots.begin();
        std::erase_if(batch, [&](const RankedSlot& entry) {
            if (kept == slots.end() || *kept != entry.slot) return true;
            ++kept;
            return false;
        });
        return {};
    }

    const Segment::Impl& segment_;
    const ReadView& view_;
    const model::JsonPath& key_;
    PointFilter* const filter_;
    const std::size_t limit_;
    DeadlineCheck& deadline_;
    index::ValueOrder order_;  // starts at the first value that has not been read
};

Status check_parameters(const model::TextScore& text) {
    if (!(std::isfinite(text.k) && text.k >= 0)) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Validation failed: BM25 k1 must be finite and non-negative, "
                                 "got {}",
                                 text.k)};
    }
    if (!(text.b >= 0 && text.b <= 1)) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Validation failed: BM25 b must be finite and within [0, 1], "
                                 "got {}",
                                 text.b)};
    }
    return {};
}

std::optional<PointFilter>& make_filter(std::optional<PointFilter>& storage,
                                        const Segment::Impl& segment, const ReadView& view,
                                        const std::optional<model::Filter>& filter,
                                        DeadlineCheck& deadline) {
    if (filter && !filter->empty()) storage.emplace(segment, view, *filter, deadline);
    return storage;
}

}  // namespace

Result<std::vector<RankedSlot>> rank_by_value(const Segment::Impl& segment, const ReadView& view,
                                              const model::OrderBy& order,
                                              const std::optional<model::Filter>& filter,
                                              std::size_t limit, DeadlineCheck& deadline) {
    std::optional<PointFilter> points;
    make_filter(points, segment, view, filter, deadline);
    deadline.report().strategy = model::ReadStrategy::kValueOrder;
    return ValueRanking(segment, view, order, points ? &*points : nullptr, limit, deadline).run();
}

Result<std::vector<RankedSlot>> rank_by_text(const Segment::Impl& segment, const ReadView& view,
                                             const model::QueryRequest& request,
                                             const model::TextScore& text, std::size_t limit,
                                             DeadlineCheck& deadline) {
    if (request.using_vector.empty()) {
        return Error{ErrorCode::kBadInput,
                     "Validation failed: a text query needs `using`, the payload field to search"};
    }
    QD_ASSIGN(const auto path, model::JsonPath::parse(request.using_vector));
    QD_TRY(check_parameters(text));
    index::TextSearchRequest text_request;
    text_request.text = text.text;
    text_request.k = text.k;
    text_request.b = text.b;
    text_request.above = request.score_threshold;
    text_request.wanted = slots_in_view(segment, view);
    if (request.statistics) {
        text_request.statistics = &*request.statistics;
        text_request.corpus = text_request.wanted;
    } else {
        QD_ASSIGN(text_request.corpus,
                  slots_in_view(segment, view, request.params.idf_corpus, deadline));
    }
    std::optional<PointFilter> points;
    make_filter(points, segment, view, request.filter, deadline);
    if (points && points->candidates()) {
        text_request.wanted.among = in_view(points->candidates()->slots, text_request.wanted);
    }
    Status deadline_status;
    text_request.should_continue = [&] {
        deadline_status = deadline.check_now();
        return deadline_status.ok();
    };
    // The payload check may reject some of the best points, in which case the limit is raised.
    constexpr std::size_t kLimitGrowth = 4;
    deadline.report().strategy = model::ReadStrategy::kInvertedIndex;
    std::vector<RankedSlot> best;
    for (text_request.limit = limit;; text_request.limit *= kLimitGrowth) {
        QD_ASSIGN(const auto found, segment.payload_index.rank_texts(path, text_request));
        QD_TRY(deadline_status);
        deadline.report().points_scored += found.size();
        std::vector<Slot> slots;
        slots.reserve(found.size());
        for (const auto& entry : found)
            slots.push_back(entry.slot);
        if (points) QD_TRY(points->keep_matching(slots));
        const bool exhausted = found.size() < text_request.limit;
        if (slots.size() < limit && !exhausted) continue;
        auto kept = slots.begin();
        for (const auto& [slot, score] : found) {
            if (best.size() == limit || kept == slots.end()) break;
            if (*kept != slot) continue;
            best.push_back({slot, score});
            ++kept;
        }
        break;
    }
    const auto& ids = segment.columns.id;
    std::sort(best.begin(), best.end(), [&](const RankedSlot& a, const RankedSlot& b) {
        return a.score != b.score ? a.score > b.score : ids[b.slot] < ids[a.slot];
    });
    return best;
}

Result<model::TermStatistics> text_statistics(const Segment::Impl& segment, const ReadView& view,
                                              const model::QueryRequest& request,
                                              const model::TextScore& text,
                                              DeadlineCheck& deadline) {
    QD_ASSIGN(const auto path, model::JsonPath::parse(request.using_vector));
    QD_TRY(check_parameters(text));
    index::TextSearchRequest text_request;
    text_request.text = text.text;
    QD_ASSIGN(text_request.corpus,
              slots_in_view(segment, view, request.params.idf_corpus, deadline));
    text_request.wanted.among.emplace();  // nothing is ranked
    return segment.payload_index.text_statistics(path, text_request);
}

}  // namespace qdrantd::segment
