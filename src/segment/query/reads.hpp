// SPDX-License-Identifier: Apache-2.0
// The reads of a segment. segment.hpp documents the requests.
#pragma once

#include "segment/query/point_filter.hpp"

namespace qdrantd::segment {

Result<std::vector<model::ScoredPoint>> run_query(ReadContext& read,
                                                  const model::QueryRequest& request);
Result<model::TermStatistics> run_term_statistics(ReadContext& read,
                                                  const model::QueryRequest& request);
Result<std::vector<model::Record>> run_retrieve(ReadContext& read,
                                                const model::RetrieveRequest& request);
Result<model::ScrollPage> run_scroll(ReadContext& read, const model::ScrollRequest& request);
Result<std::uint64_t> run_count(ReadContext& read, const model::CountRequest& request);
Result<std::vector<model::FacetHit>> run_facet(ReadContext& read,
                                               const model::FacetRequest& request);
/// See Segment::is_cheap(). REQUIRES: request.nearest is set.
bool is_cheap_search(const model::QueryRequest& request, const VectorColumnSet& vectors,
                     PublishedState visible, const index::PayloadIndex& payload_index);

/// Returns the first `limit` visible slots that match `filter`, starting at the id `from`.
Result<std::vector<Slot>> slots_in_id_order(ReadContext& read, PointFilter& filter,
                                            std::optional<model::PointId> from, std::size_t limit);
/// Fetches the ids, payloads and vectors of the slots, and charges them to the response budget.
Result<std::vector<model::Record>> fetch_records(ReadContext& read, const std::vector<Slot>& slots,
                                                 const model::PayloadSelector& payload,
                                                 const model::VectorSelector& vectors);

}  // namespace qdrantd::segment
