// SPDX-License-Identifier: Apache-2.0
#include "segment/query/payload_ranking.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "segment/query/slot_selection.hpp"
#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {
namespace {

using OrderValue = std::variant<std::int64_t, double>;

struct AsOrderValue {
    OrderValue operator()(std::int64_t value) const { return value; }
    OrderValue operator()(double value) const { return value; }
    OrderValue operator()(bool value) const { return std::int64_t{value}; }
    OrderValue operator()(std::string_view /*text*/) const { return std::int64_t{0}; }
};

/// The order from a value on, with it or without.
index::ValueOrder begin_at(const OrderValue& value, bool with_it, bool descending) {
    const auto bound = std::visit([](auto number) { return model::Number(number); }, value);
    index::ValueOrder order{descending, {}};
    auto& from = order.from;
    if (descending) {
        (with_it ? from.lte : from.lt) = bound;
    } else {
        (with_it ? from.gte : from.gt) = bound;
    }
    return order;
}

/// Points by the values of a field, some of them at a time: payloads are read between.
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
            std::vector<RankedSlot> turn;
            QD_ASSIGN(more, take_turn(limit_ - found.size(), turn));
            QD_TRY(keep_matching(turn));
            found.insert(found.end(), turn.begin(), turn.end());
        }
        if (found.size() > limit_) found.resize(limit_);
        return found;
    }

  private:
    [[nodiscard]] bool is_exact() const { return filter_ == nullptr || filter_->is_exact(); }

    /// All points of the next values, until there are `wanted`. False at the end of the values.
    Result<bool> take_turn(std::size_t wanted, std::vector<RankedSlot>& turn) {
        constexpr std::size_t kReadAtOnce = 256;
        if (!is_exact()) wanted = std::max(wanted, kReadAtOnce);
        bool more = false;
        Status in_time;
        const auto take = [&](const index::FieldValue& indexed, std::span<const Slot> slots) {
            const auto value = std::visit(AsOrderValue(), indexed);
            const auto before = turn.size();
            for (const auto slot : slots) {
                const bool may = filter_ == nullptr || filter_->may_match(slot);
                if (may && view_.is_visible(segment_.columns, slot)) turn.push_back({slot, 1.0F, value});
            }
            sort_by_id(turn, before, wanted);
            more = turn.size() >= wanted;
            if (more) order_ = begin_at(value, false, order_.descending);
            in_time = deadline_.step(1 + slots.size());
            return !more && in_time.ok();
        };
        if (!segment_.payload_index.values_in_order(key_, order_, take)) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("No range index for `order_by` key: `{}`. Please create one "
                                     "to use `order_by`. It may be of type integer with range, "
                                     "float or datetime",
                                     key_.to_string())};
        }
        QD_TRY(in_time);
        return more;
    }

    /// Those of one value, from `begin` on. Only as many as count are put in order where that is
    /// known.
    void sort_by_id(std::vector<RankedSlot>& turn, std::size_t begin, std::size_t wanted) const {
        const auto& ids = segment_.columns.id;
        const auto comes_first = [&](const RankedSlot& a, const RankedSlot& b) {
            return order_.descending ? ids[b.slot] < ids[a.slot] : ids[a.slot] < ids[b.slot];
        };
        const auto first = turn.begin() + static_cast<std::ptrdiff_t>(begin);
        if (!is_exact() || turn.size() <= wanted) return std::sort(first, turn.end(), comes_first);
        const auto last = turn.begin() + static_cast<std::ptrdiff_t>(wanted);
        std::partial_sort(first, last, turn.end(), comes_first);
        turn.resize(wanted);
    }

    Status keep_matching(std::vector<RankedSlot>& turn) {
        if (is_exact()) return {};
        std::vector<Slot> slots;
        slots.reserve(turn.size());
        for (const auto& one : turn)
            slots.push_back(one.slot);
        QD_TRY(filter_->keep_matching(slots));
        auto kept = slots.begin();
        std::erase_if(turn, [&](const RankedSlot& one) {
            if (kept == slots.end() || *kept != one.slot) return true;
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
    index::ValueOrder order_;  // of the values that were not taken yet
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

std::optional<PointFilter>& make_filter(std::optional<PointFilter>& made,
                                        const Segment::Impl& segment, const ReadView& view,
                                        const std::optional<model::Filter>& filter,
                                        DeadlineCheck& deadline) {
    if (filter && !filter->empty()) made.emplace(segment, view, *filter, deadline);
    return made;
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
    index::TextSearchRequest question;
    question.text = text.text;
    question.k = text.k;
    question.b = text.b;
    question.above = request.score_threshold;
    question.wanted = slots_in_view(segment, view);
    if (request.statistics) {
        question.statistics = &*request.statistics;
        question.corpus = question.wanted;
    } else {
        QD_ASSIGN(question.corpus,
                  slots_in_view(segment, view, request.params.idf_corpus, deadline));
    }
    std::optional<PointFilter> points;
    make_filter(points, segment, view, request.filter, deadline);
    if (points && points->candidates()) {
        question.wanted.among = in_view(points->candidates()->slots, question.wanted);
    }
    Status in_time;
    question.should_continue = [&] {
        in_time = deadline.check_now();
        return in_time.ok();
    };
    // Points whose payload does not match fall out of the best ones; then more are asked for.
    constexpr std::size_t kMore = 4;
    deadline.report().strategy = model::ReadStrategy::kInvertedIndex;
    std::vector<RankedSlot> best;
    for (question.limit = limit;; question.limit *= kMore) {
        QD_ASSIGN(const auto found, segment.payload_index.rank_texts(path, question));
        QD_TRY(in_time);
        deadline.report().points_scored += found.size();
        std::vector<Slot> slots;
        slots.reserve(found.size());
        for (const auto& one : found)
            slots.push_back(one.slot);
        if (points) QD_TRY(points->keep_matching(slots));
        const bool all = found.size() < question.limit;
        if (slots.size() < limit && !all) continue;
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
    index::TextSearchRequest question;
    question.text = text.text;
    QD_ASSIGN(question.corpus, slots_in_view(segment, view, request.params.idf_corpus, deadline));
    question.wanted.among.emplace();  // nothing is ranked
    return segment.payload_index.text_statistics(path, question);
}

}  // namespace qdrantd::segment
