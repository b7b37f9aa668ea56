// SPDX-License-Identifier: Apache-2.0
// The part of a dense search that reads a tenant's graph. It divides the filter's candidates into
// those that the graph covers and those that the caller must scan, so the result is complete
// however far the graph lags behind the payloads.
// Ownership: shares the graph, and borrows the read and the candidates.
#pragma once

#include "segment/query/read_context.hpp"
#include "segment/tenants/tenant_graph.hpp"

namespace qdrantd::segment {

class TenantSearch {
  public:
    /// Returns nullopt if the graph covers too few of the candidates to be of use. The search
    /// excludes the slots from `end` on.
    static std::optional<TenantSearch> of(std::shared_ptr<const TenantGraph> tenant,
                                          const ReadContext& read, const Roaring& candidates,
                                          Slot end);

    [[nodiscard]] const TenantGraph& tenant() const { return *tenant_; }
    /// The number of nodes that the search may visit.
    [[nodiscard]] Slot nodes() const { return nodes_; }
    /// An estimate of how many of them are candidates.
    [[nodiscard]] std::uint64_t matching_nodes() const { return matching_nodes_; }
    /// The candidates that search() cannot return.
    [[nodiscard]] const Roaring& unindexed() const { return unindexed_; }
    /// Returns the slots of up to `k` visible candidates, closest first. Returns none if a scan
    /// would be cheaper or have better recall.
    [[nodiscard]] std::vector<index::ScoredSlot> search(const float* query, std::size_t k,
                                                        std::size_t ef,
                                                        const index::ScoringOptions& scoring,
                                                        index::SearchCost& cost) const;

  private:
    TenantSearch() = default;

    std::shared_ptr<const TenantGraph> tenant_;
    const ReadContext* read_ = nullptr;
    const Roaring* candidates_ = nullptr;
    Slot end_ = 0;
    Slot nodes_ = 0;
    std::uint64_t matching_nodes_ = 0;
    Roaring unindexed_;
};

}  // namespace qdrantd::segment
