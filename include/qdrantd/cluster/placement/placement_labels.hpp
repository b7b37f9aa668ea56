// SPDX-License-Identifier: Apache-2.0
// What the metadata say about where copies may be: zones of peers, peers that are being emptied or
// only vote, and whether the autopilot pauses. Kept as cluster keys, whose names begin with
// kReservedKeyPrefix; users neither see nor set those. How to use: read marks with PlacementLabels::of();
// propose the change that set_zone() and the others make, at level kPlacementLabelsFeatureVersion or above. Thread
// safety: values and pure functions. Errors: a value that does not read counts as none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

inline constexpr std::string_view kReservedKeyPrefix = "qdrantd:";
[[nodiscard]] inline bool is_reserved_key(std::string_view key) { return key.starts_with(kReservedKeyPrefix); }

/// Peers of older versions would show the marks to users, and place copies without them.
inline constexpr std::uint32_t kPlacementLabelsFeatureVersion = meta::kFeatureVersionDegradedWrites;

/// Letters, digits and `-_.`, so that it stands in JSON as it is.
inline constexpr std::size_t kZoneLengthMax = 64;
[[nodiscard]] bool is_valid_zone(std::string_view text);

struct DrainLabel {
    std::int64_t since_unix_ms = 0;
    std::uint64_t replicas = 0;  // that the peer had then
    bool operator==(const DrainLabel&) const = default;
};

struct PlacementLabels {
    std::map<PeerId, std::string> zones;
    std::map<PeerId, DrainLabel> drains;
    std::set<PeerId> witnesses;  // they vote, and have no copies
    /// The shards, by collection uid, to which the autopilot has added a replica. Only these are
    /// trimmed, because other surplus replicas were requested by an operator.
    std::set<std::pair<std::uint64_t, ShardId>> repaired;
    bool paused = false;

    static PlacementLabels of(const meta::State& state);
    /// Two peers without a zone are in different ones.
    [[nodiscard]] bool share_zone(PeerId one, PeerId other) const;
    [[nodiscard]] bool is_draining(PeerId peer) const { return drains.contains(peer); }
    [[nodiscard]] bool may_host_replicas(PeerId peer) const {
        return !drains.contains(peer) && !witnesses.contains(peer);
    }
};

/// Whether copies may be put there on request. kBadRequest, with the reason.
Status check_may_host_replicas(const meta::State& state, PeerId peer);

/// An empty zone removes the mark, and so does no value below.
meta::SetClusterKey set_zone(PeerId peer, const std::string& zone);
meta::SetClusterKey set_drain(PeerId peer, const std::optional<DrainLabel>& mark);
meta::SetClusterKey set_witness(PeerId peer, bool witness);
meta::SetClusterKey set_repaired(std::uint64_t uid, ShardId shard, bool repaired);
meta::SetClusterKey set_paused(bool paused);
/// Removes a mark of a peer that is no member any more, if there is one.
std::optional<meta::SetClusterKey> next_stale_label(const meta::State& state);
/// Removes the `repaired` mark of a shard that has no surplus replica, if there is such a mark.
std::optional<meta::SetClusterKey> next_finished_repair(const meta::State& state);

}  // namespace qdrantd::cluster
