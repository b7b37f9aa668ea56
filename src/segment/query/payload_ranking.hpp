// SPDX-License-Identifier: Apache-2.0
// Points in an order that payload indexes know: by the values of a field, or by the words of a text
// (spec search.md §2.4, new-in-1.20.md §3). Thread safety: free functions. Errors: kBadInput where
// the field has no index that can tell, kTimeout, those of the store.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/query/query.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/query/ranked_slot.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {

/// The first `limit` by `order`, each with its order_value; a point once for each of its values.
Result<std::vector<RankedSlot>> rank_by_value(const Segment::Impl& segment, const ReadView& view,
                                              const model::OrderBy& order,
                                              const std::optional<model::Filter>& filter,
                                              std::size_t limit, DeadlineCheck& deadline);

/// The best `limit` by BM25 on the field that `request.using_vector` names. Filter, threshold and
/// statistics (`params.idf_corpus`) are those of the request.
Result<std::vector<RankedSlot>> rank_by_text(const Segment::Impl& segment, const ReadView& view,
                                             const model::QueryRequest& request,
                                             const model::TextScore& text, std::size_t limit,
                                             DeadlineCheck& deadline);

/// The statistics of this segment that rank_by_text() needs for the request.
Result<model::TermStatistics> text_statistics(const Segment::Impl& segment, const ReadView& view,
                                              const model::QueryRequest& request,
                                              const model::TextScore& text,
                                              DeadlineCheck& deadline);

}  // namespace qdrantd::segment
