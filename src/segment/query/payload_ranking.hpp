// SPDX-License-Identifier: Apache-2.0
// Rankings that payload indexes provide: by the values of a field (`order_by`) or by BM25.
// Thread safety: free functions.
// Errors: kBadInput if the field has no suitable index; kTimeout; those of the store.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/query/query.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/query/ranked_slot.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {

/// Returns the first `limit` points by `order`. A point appears once for each of its values.
Result<std::vector<RankedSlot>> rank_by_value(const Segment::Impl& segment, const ReadView& view,
                                              const model::OrderBy& order,
                                              const std::optional<model::Filter>& filter,
                                              std::size_t limit, DeadlineCheck& deadline);

/// Returns the best `limit` points by BM25 on the field `request.using_vector`. The request also
/// supplies the filter, the threshold and the IDF corpus.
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
