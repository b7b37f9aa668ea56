// SPDX-License-Identifier: Apache-2.0
// Metadata that constrains replica placement: the zones of peers, draining peers, witnesses, and
// whether the autopilot is paused. Labels are stored as cluster keys with kReservedKeyPrefix, which
// users can neither see nor set.
// How to use: read the labels with PlacementLabels::of(). Propose the changes that set_zone() and
// the other setters return only at kPlacementLabelsFeatureVersion or above.
// Errors: a malformed value is treated as absent.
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
[[nodiscard]] inline bool is_reserved_key(std::string_view key) {
    return key.starts_with(kReservedKeyPrefix);
}

/// Older peers would show the labels to users and ignore them when placing replicas.
inline constexpr std::uint32_t kPlacementLabelsFeatureVersion = meta::kFeatureVersionDegradedWrites;

/// A zone name consists of letters, digits and `-_.`, so that it needs no escaping in JSON.
inline constexpr std::size_t kZoneLengthMax = 64;
[[nodiscard]] bool is_valid_zone(std::string_view text);

struct DrainLabel {
    std::int64_t since_unix_ms = 0;
    std::uint64_t replicas = 0;  // on the peer when the drain started
    bool operator==(const DrainLabel&) const = default;
};

struct PlacementLabels {
    std::map<PeerId, std::string> zones;
    std::map<PeerId, DrainLabel> drains;
    std::set<PeerId> witnesses;  // they vote but hold no replicas
    /// The shards, by collection uid, to which the autopilot has added a replica. Only these are
    /// trimmed, because other surplus replicas were requested by an operator.
    std::set<std::pair<std::uint64_t, ShardId>> repaired;
    bool paused = false;

    static PlacementLabels of(const meta::State& state);
    /// A peer without a zone shares a zone with no other peer.
    [[nodiscard]] bool share_zone(PeerId one, PeerId other) const;
    [[nodiscard]] bool is_draining(PeerId peer) const { return drains.contains(peer); }
    [[nodiscard]] bool may_host_replicas(PeerId peer) const {
        return !drains.contains(peer) && !witnesses.contains(peer);
    }
};

/// Fails with kBadRequest and the reason if an operator may not put replicas on `peer`.
Status check_may_host_replicas(const meta::State& state, PeerId peer);

/// In these setters, an empty zone, nullopt or false removes the label.
meta::SetClusterKey set_zone(PeerId peer, const std::string& zone);
meta::SetClusterKey set_drain(PeerId peer, const std::optional<DrainLabel>& label);
meta::SetClusterKey set_witness(PeerId peer, bool witness);
meta::SetClusterKey set_repaired(std::uint64_t uid, ShardId shard, bool repaired);
meta::SetClusterKey set_paused(bool paused);
/// Returns a change that removes a label of a former member, if there is such a label.
std::optional<meta::SetClusterKey> next_stale_label(const meta::State& state);
/// Returns a change that removes the `repaired` label of a shard without a surplus replica, if
/// there is such a label.
std::optional<meta::SetClusterKey> next_finished_repair(const meta::State& state);

}  // namespace qdrantd::cluster
