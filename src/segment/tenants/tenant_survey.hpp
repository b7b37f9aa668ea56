// SPDX-License-Identifier: Apache-2.0
// Reads the large tenants from the payload indexes and passes them to the tenant graphs of each
// dense column. A survey is due after about a thousand changed points, and after a change of the
// configuration or of the indexes. Searches scan the points that no survey has seen yet.
//
// Thread safety: all methods are thread-safe. Concurrent calls of run() take turns.
// Ownership: borrows the constructor arguments.
#pragma once

#include <set>

#include "segment/points/indexed_payloads.hpp"
#include "segment/tenants/tenant_graphs.hpp"

namespace qdrantd::segment {

class TenantSurvey {
  public:
    TenantSurvey(const SegmentOptions& options, const PointTable& points,
                 const VectorColumns& vectors, IndexedPayloads& payloads);

    /// Reports that the index on `path` is ready or, if `schema` is null, that it no longer exists.
    void set_index(const model::JsonPath& path, const model::FieldSchema* schema);
    /// Reports that the configuration has changed.
    void expire() { ++state_.lock()->version; }
    [[nodiscard]] bool is_due() const;
    /// Does nothing unless is_due().
    void run();

  private:
    struct State {
        std::set<model::JsonPath> fields;  // the tenant fields that allow graphs
        std::uint64_t version = 1;         // of the fields and the configuration
        std::uint64_t surveyed_version = 0;
        std::uint64_t due_at_changes = 0;
    };

    /// Grows by at least one for each point that is added, changed or deleted.
    [[nodiscard]] std::uint64_t changes() const;
    /// Adds the tenants of `field` that have at least `points_min` slots below `end`. Returns the
    /// number of all its tenants.
    std::uint64_t add_large_tenants(const model::JsonPath& field, std::uint64_t points_min,
                                    Slot end, std::map<Tenant, TenantSlots>& tenants) const;

    const PointTable& points_;
    const VectorColumns& vectors_;
    IndexedPayloads& payloads_;
    std::mutex running_mutex_;  // locked before state_
    Guarded<State> state_;
};

}  // namespace qdrantd::segment
