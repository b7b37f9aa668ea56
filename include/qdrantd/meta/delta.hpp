// SPDX-License-Identifier: Apache-2.0
// Describes what an applied command changed, for reconcilers, waiters and caches. They read the new
// values from the State.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::meta {

struct PeersChanged {
    bool operator==(const PeersChanged&) const = default;
};
struct CollectionCreated {
    std::string name;
    bool operator==(const CollectionCreated&) const = default;
};
struct CollectionConfigChanged {
    std::string name;
    bool operator==(const CollectionConfigChanged&) const = default;
};
/// The collection's replica sets, shards or transfers changed.
struct PlacementChanged {
    std::string name;
    bool operator==(const PlacementChanged&) const = default;
};
struct CollectionRemoved {
    std::string name;
    std::uint64_t uid = 0;
    bool operator==(const CollectionRemoved&) const = default;
};
struct FieldIndexChanged {
    std::string collection;
    model::JsonPath path;
    bool operator==(const FieldIndexChanged&) const = default;
};
struct AliasesChanged {
    bool operator==(const AliasesChanged&) const = default;
};
/// A peer's process has started.
struct PeerStartsChanged {
    bool operator==(const PeerStartsChanged&) const = default;
};
struct ClusterKeysChanged {
    bool operator==(const ClusterKeysChanged&) const = default;
};

using Delta = std::variant<PeersChanged, CollectionCreated, CollectionConfigChanged,
                           CollectionRemoved, FieldIndexChanged, AliasesChanged, ClusterKeysChanged,
                           PlacementChanged, PeerStartsChanged>;

/// The result for the proposer, which is the same on every peer, and the list of changes.
struct Outcome {
    /// False if there was nothing to do (for example, the collection did not exist), or an error if
    /// the command was rejected.
    Result<bool> result = true;
    std::vector<Delta> deltas;
};

}  // namespace qdrantd::meta
