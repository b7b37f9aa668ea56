// SPDX-License-Identifier: Apache-2.0
// The graphs of the large tenants in one dense column. It decides which tenants have a graph, and
// finds the graph for a filter. The graphs are not saved, and are built again after a restart.
//
// Thread safety: all methods are thread-safe, but calls of update() must not overlap.
// Ownership: shares the graphs with running searches, and borrows the vectors.
#pragma once

#include <map>
#include <string>
#include <utility>

#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/model/filter/filter.hpp>

#include "segment/columns/graph_manager.hpp"
#include "segment/tenants/tenant_graph.hpp"

namespace qdrantd::segment {

/// A tenant field, and one of its values as the payload index spells it.
using Tenant = std::pair<model::JsonPath, std::string>;

class TenantGraphs {
  public:
    using Graphs = std::map<Tenant, std::shared_ptr<TenantGraph>>;
    struct Settings {
        index::HnswOptions options;    // `linked` is false if tenant graphs are disabled
        std::uint64_t points_min = 0;  // a tenant gets a graph at this size, and loses it at half
        bool grows = false;            // whether indexing is enabled
        std::uint64_t (*free_memory)() = memory_headroom;  // replaced by tests

        /// `indexes` is whether the column has reached its indexing threshold.
        static Settings of(const GraphManager& graphs, std::uint32_t dimension, bool indexes);
    };

    /// `directory` appears in log events.
    TenantGraphs(const vec::VectorStorage& vectors, std::string directory)
        : vectors_(vectors), directory_(std::move(directory)) {}

    [[nodiscard]] std::shared_ptr<const Graphs> all() const { return *graphs_.read(); }
    /// The graph of the smallest tenant that `filter` requires, or null.
    [[nodiscard]] std::shared_ptr<const TenantGraph> find(const model::Filter& filter) const;
    /// Creates, extends and drops graphs. Tenants that are missing from `tenants` lose theirs.
    void update(const std::map<Tenant, TenantSlots>& tenants, const Settings& settings,
                const std::function<bool(Slot)>& needs_node);

    /// The number of nodes that are indexed.
    [[nodiscard]] std::uint64_t indexed_count() const;
    [[nodiscard]] std::size_t bytes() const;
    void add_memory(model::VectorMemory& usage) const;

  private:
    /// Returns null if the tenant is too small or memory is low. `queued_bytes` is the memory that
    /// the graphs of this update are going to allocate.
    std::shared_ptr<TenantGraph> create(const TenantSlots& tenant, const Settings& settings,
                                        const std::function<bool(Slot)>& needs_node,
                                        std::uint64_t& queued_bytes);

    const vec::VectorStorage& vectors_;
    const std::string directory_;
    Guarded<std::shared_ptr<const Graphs>> graphs_{std::make_shared<const Graphs>()};
    bool has_warned_ = false;  // owned by update()
};

}  // namespace qdrantd::segment
