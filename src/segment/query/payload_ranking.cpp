// SPDX-License-Identifier: Apache-2.0
#include "segment/query/payload_ranking.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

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
    ValueRanking(ReadContext& read, const model::OrderBy& order,
                 const std::optional<model::Filter>& filter, std::size_t limit)
        : read_(read),
          key_(order.key),
          filter_(read, filter),
          limit_(limit),
          order_{order.descending, {}} {
        if (order.start_from) order_ = begin_at(*order.start_from, true, order.descending);
    }

    Result<std::vector<RankedSlot>> run() {
        std::vector<RankedSlot> found;
        bool more = true;
        while (more && found.size() < limit_) {
            std::vector<RankedSlot> batch;
            QD_ASSIGN(more, next_batch(limit_ - found.size(), batch));
            QD_TRY(filter_.keep_matching(batch));
            found.insert(found.end(), batch.begin(), batch.end());
        }
        if (found.size() > limit_) found.resize(limit_);
        return found;
    }

  private:
    /// Collects all points of the next values until there are `count_min`. Returns false at the
    /// end.
    Result<bool> next_batch(std::size_t count_min, std::vector<RankedSlot>& batch) {
        constexpr std::size_t kCheckedBatchMin = 256;
        if (!filter_.is_exact()) count_min = std::max(count_min, kCheckedBatchMin);
        bool more = false;
        Status deadline_status;
        const auto add_value = [&](const index::FieldValue& indexed, std::span<const Slot> slots) {
            const auto value = std::visit(AsOrderValue(), indexed);
            const auto before = batch.size();
            for (const auto slot : slots) {
                if (filter_.may_match(slot) && read_.is_visible(slot))
                    batch.push_back({slot, 1.0F, value});
            }
            sort_by_id(batch, before, count_min);
            more = batch.size() >= count_min;
            if (more) order_ = begin_at(value, false, order_.descending);
            deadline_status = read_.step(1 + slots.size());
            return !more && deadline_status.ok();
        };
        if (!read_.payload_index().values_in_order(key_, order_, add_value)) {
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
    void sort_by_id(std::vector<RankedSlot>& batch, std::size_t begin,
                    std::size_t count_min) const {
        const auto& ids = read_.columns().id;
        const auto comes_first = [&](const RankedSlot& a, const RankedSlot& b) {
            return order_.descending ? ids[b.slot] < ids[a.slot] : ids[a.slot] < ids[b.slot];
        };
        const auto first = batch.begin() + static_cast<std::ptrdiff_t>(begin);
        if (!filter_.is_exact() || batch.size() <= count_min)
            return std::sort(first, batch.end(), comes_first);
        const auto last = batch.begin() + static_cast<std::ptrdiff_t>(count_min);
        std::partial_sort(first, last, batch.end(), comes_first);
        batch.resize(count_min);
    }

    ReadContext& read_;
    const model::JsonPath& key_;
    PointFilter filter_;
    const std::size_t limit_;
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

}  // namespace

Result<std::vector<RankedSlot>> rank_by_value(ReadContext& read, const model::OrderBy& order,
                                              const std::optional<model::Filter>& filter,
                                              std::uint64_t limit) {
    read.report().strategy = model::ReadStrategy::kValueOrder;
    // The number of points is no bound on the number of results.
    return ValueRanking(read, order, filter, std::min<std::uint64_t>(limit, UINT32_MAX)).run();
}

Result<std::vector<RankedSlot>> rank_by_text(ReadContext& read, const model::QueryRequest& request,
                                             const model::TextScore& text) {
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
    if (request.statistics) {
        text_request.statistics = &*request.statistics;
        text_request.corpus = PointFilter(read, nullptr).select_candidates();
    } else {
        QD_ASSIGN(text_request.corpus,
                  PointFilter(read, request.params.idf_corpus).select_matches());
    }
    PointFilter filter(read, request.filter);
    text_request.eligible = filter.select_candidates();
    Status deadline_status;
    text_request.should_continue = [&] {
        deadline_status = read.check_now();
        return deadline_status.ok();
    };
    // The payload check may reject some of the best points, in which case the limit is raised.
    constexpr std::size_t kLimitGrowth = 4;
    read.report().strategy = model::ReadStrategy::kInvertedIndex;
    const auto limit = read.clamp_limit(request.limit);
    std::vector<RankedSlot> best;
    for (text_request.limit = limit;; text_request.limit *= kLimitGrowth) {
        QD_ASSIGN(auto found, read.payload_index().rank_texts(path, text_request));
        QD_TRY(deadline_status);
        read.report().points_scored += found.size();
        const bool exhausted = found.size() < text_request.limit;
        QD_TRY(filter.keep_matching(found));
        if (found.size() < limit && !exhausted) continue;
        for (const auto& [slot, score] : std::span(found).first(std::min(limit, found.size())))
            best.push_back({slot, score});
        break;
    }
    const auto& ids = read.columns().id;
    std::sort(best.begin(), best.end(), [&](const RankedSlot& a, const RankedSlot& b) {
        return a.score != b.score ? a.score > b.score : ids[b.slot] < ids[a.slot];
    });
    return best;
}

Result<model::TermStatistics> text_statistics(ReadContext& read, const model::QueryRequest& request,
                                              const model::TextScore& text) {
    QD_ASSIGN(const auto path, model::JsonPath::parse(request.using_vector));
    QD_TRY(check_parameters(text));
    index::TextSearchRequest text_request;
    text_request.text = text.text;
    QD_ASSIGN(text_request.corpus, PointFilter(read, request.params.idf_corpus).select_matches());
    text_request.eligible.among.emplace();  // nothing is ranked
    return read.payload_index().text_statistics(path, text_request);
}

}  // namespace qdrantd::segment
