// SPDX-License-Identifier: Apache-2.0
// Describes the replica set changes of the failover controller as log events for operators; see
// docs/operations/clusters.md.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/replication/failover.hpp>

namespace qdrantd::cluster {

struct FailoverEvent {
    std::string_view name;
    std::string fields;  // key=value pairs, without the collection and the shard
};

/// `set` and `views` are those for which the controller chose `change`.
FailoverEvent describe_failover_event(const replication::ReplicaSet& set,
                                      const replication::SetChange& change,
                                      const replication::PeerViews& views,
                                      const replication::FailoverLimits& limits);

}  // namespace qdrantd::cluster
