// SPDX-License-Identifier: Apache-2.0
// Rankings that payload indexes provide: by the values of a field (`order_by`) or by BM25.
// Errors: kBadInput if the field has no suitable index.
#pragma once

#include "segment/query/read_context.hpp"

namespace qdrantd::segment {

/// Returns the first `limit` points by `order`. A point appears once for each of its values.
Result<std::vector<RankedSlot>> rank_by_value(ReadContext& read, const model::OrderBy& order,
                                              const std::optional<model::Filter>& filter,
                                              std::uint64_t limit);

/// Returns the best points by BM25 on the field `request.using_vector`. The request also
/// supplies the limit, the filter, the threshold and the IDF corpus.
Result<std::vector<RankedSlot>> rank_by_text(ReadContext& read, const model::QueryRequest& request,
                                             const model::TextScore& text);

/// The statistics of this segment that rank_by_text() needs for the request.
Result<model::TermStatistics> text_statistics(ReadContext& read, const model::QueryRequest& request,
                                              const model::TextScore& text);

}  // namespace qdrantd::segment
