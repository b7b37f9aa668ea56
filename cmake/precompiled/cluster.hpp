// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the modules that work on cluster metadata and on whole collections.
#pragma once

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/collection/collection.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/state.hpp>

#include "model.hpp"

namespace qdrantd::precompiled {

inline void use_cluster_types() {
    use_value<meta::Command>();
    use_value<meta::State>();
    use_value<shard::ShardInfo>();
}

}  // namespace qdrantd::precompiled
