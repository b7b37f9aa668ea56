// SPDX-License-Identifier: Apache-2.0
// The parts of a node on which its replication subsystem and its services are built.
#pragma once

#include <qdrantd/cluster/calls/call_table.hpp>

#include "cluster/catalog/reconciler.hpp"
#include "cluster/node/lifecycle.hpp"
#include "cluster/node/node_storage.hpp"

namespace qdrantd::cluster {

struct NodeContext {
    const NodeOptions& options;
    const ClusterContext& cluster;
    Lifecycle& lifecycle;
    NodeExecutors& executors;
    NodeStorage& storage;
    CallTable& call_table;
    CollectionRegistry& registry;
    Reconciler& reconciler;

    /// For the components of lower layers, which cannot refer to the reconciler.
    [[nodiscard]] auto when_reconciled() const {
        return std::bind_front(&Reconciler::when_reconciled, &reconciler);
    }
};

}  // namespace qdrantd::cluster
