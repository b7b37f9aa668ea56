// SPDX-License-Identifier: Apache-2.0
// Runs the background work that only makes searches cheaper, and therefore follows the indexing of
// new vectors: it builds the graphs of large tenants and calibrates `ef`.
// Thread safety: all methods are thread-safe.
// Ownership: borrows the constructor arguments.
#pragma once

#include "segment/tenants/tenant_survey.hpp"

namespace qdrantd::segment {

class SearchOptimizer {
  public:
    SearchOptimizer(const PointTable& points, const VectorColumns& vectors, TenantSurvey& survey)
        : points_(points), vectors_(vectors), survey_(survey) {}

    /// Works for about as long as `limit` inserts take.
    void work(std::size_t limit);
    /// The vectors that wait for a tenant's graph, plus one for each survey or calibration due.
    [[nodiscard]] std::size_t pending() const;

  private:
    const PointTable& points_;
    const VectorColumns& vectors_;
    TenantSurvey& survey_;
};

}  // namespace qdrantd::segment
