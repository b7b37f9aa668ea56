// SPDX-License-Identifier: Apache-2.0
// The keys and values are specified in docs/formats/meta-store.md.
#include <qdrantd/cluster/placement/placement_labels.hpp>

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

constexpr std::string_view kZones = "qdrantd:zone/";
constexpr std::string_view kDrains = "qdrantd:drain/";
constexpr std::string_view kWitnesses = "qdrantd:witness/";
constexpr std::string_view kPaused = "qdrantd:autopilot/paused";
constexpr std::string_view kRepaired = "qdrantd:autopilot/repaired/";

/// Parses a number at the start of `text` and removes it.
template <typename T>
std::optional<T> consume_number(std::string_view& text) {
    T number{};
    const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (failed != std::errc()) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return number;
}

/// Returns the peer that a label belongs to, or nullopt for a key of another kind.
std::optional<PeerId> peer_of(std::string_view key, std::string_view kind) {
    if (!key.starts_with(kind)) return std::nullopt;
    key.remove_prefix(kind.size());
    const auto number = consume_number<std::uint64_t>(key);
    if (!number || !key.empty()) return std::nullopt;
    return PeerId(*number);
}

/// Parses the `UID/SHARD` of a `repaired` label. Returns nullopt for a key of another kind.
std::optional<std::pair<std::uint64_t, ShardId>> repaired_shard_of(std::string_view key) {
    if (!key.starts_with(kRepaired)) return std::nullopt;
    key.remove_prefix(kRepaired.size());
    const auto uid = consume_number<std::uint64_t>(key);
    if (!uid || !key.starts_with('/')) return std::nullopt;
    key.remove_prefix(1);
    const auto shard = consume_number<std::uint32_t>(key);
    if (!shard || !key.empty()) return std::nullopt;
    return std::pair(*uid, ShardId(*shard));
}

/// Parses `[since_unix_ms,replicas]`.
std::optional<DrainLabel> parse_drain_label(std::string_view json) {
    if (!json.starts_with('[')) return std::nullopt;
    json.remove_prefix(1);
    const auto since = consume_number<std::int64_t>(json);
    if (!since || !json.starts_with(',')) return std::nullopt;
    json.remove_prefix(1);
    const auto replicas = consume_number<std::uint64_t>(json);
    if (!replicas || json != "]") return std::nullopt;
    return DrainLabel{*since, *replicas};
}

}  // namespace

bool is_valid_zone(std::string_view text) {
    return !text.empty() && text.size() <= kZoneLengthMax &&
           std::all_of(text.begin(), text.end(), [](char letter) {
               return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                      (letter >= '0' && letter <= '9') || letter == '-' || letter == '_' ||
                      letter == '.';
           });
}

PlacementLabels PlacementLabels::of(const meta::State& state) {
    PlacementLabels labels;
    const auto& keys = state.cluster_keys();
    for (auto entry = keys.lower_bound(std::string(kReservedKeyPrefix)); entry != keys.end();
         ++entry) {
        const auto& [key, value] = *entry;
        if (!is_reserved_key(key)) break;
        if (key == kPaused) labels.paused = value == "true";
        if (const auto shard = repaired_shard_of(key)) labels.repaired.insert(*shard);
        if (const auto peer = peer_of(key, kZones); peer && value.size() > 2)
            labels.zones[*peer] = value.substr(1, value.size() - 2);
        const auto peer = peer_of(key, kDrains);
        if (const auto drain = peer ? parse_drain_label(value) : std::nullopt)
            labels.drains[*peer] = *drain;
        if (const auto witness = peer_of(key, kWitnesses); witness && value == "true")
            labels.witnesses.insert(*witness);
    }
    return labels;
}

bool PlacementLabels::share_zone(PeerId one, PeerId other) const {
    const auto first = zones.find(one);
    const auto second = zones.find(other);
    return first != zones.end() && second != zones.end() && first->second == second->second;
}

Status check_may_host_replicas(const meta::State& state, PeerId peer) {
    const auto labels = PlacementLabels::of(state);
    if (labels.may_host_replicas(peer)) return {};
    return Error{ErrorCode::kBadRequest,
                 labels.is_draining(peer)
                     ? fmt::format("Peer {} is being drained and gets no new replicas", peer.value)
                     : fmt::format("Peer {} is a witness, which has no replicas", peer.value)};
}

meta::SetClusterKey set_zone(PeerId peer, const std::string& zone) {
    meta::SetClusterKey change{fmt::format("{}{}", kZones, peer.value), std::nullopt};
    if (!zone.empty()) change.value_json = fmt::format("\"{}\"", zone);
    return change;
}

meta::SetClusterKey set_drain(PeerId peer, const std::optional<DrainLabel>& label) {
    meta::SetClusterKey change{fmt::format("{}{}", kDrains, peer.value), std::nullopt};
    if (label) change.value_json = fmt::format("[{},{}]", label->since_unix_ms, label->replicas);
    return change;
}

meta::SetClusterKey set_witness(PeerId peer, bool witness) {
    meta::SetClusterKey change{fmt::format("{}{}", kWitnesses, peer.value), std::nullopt};
    if (witness) change.value_json = "true";
    return change;
}

meta::SetClusterKey set_repaired(std::uint64_t uid, ShardId shard, bool repaired) {
    meta::SetClusterKey change{fmt::format("{}{}/{}", kRepaired, uid, shard.value), std::nullopt};
    if (repaired) change.value_json = "true";
    return change;
}

meta::SetClusterKey set_paused(bool paused) {
    meta::SetClusterKey change{std::string(kPaused), std::nullopt};
    if (paused) change.value_json = "true";
    return change;
}

std::optional<meta::SetClusterKey> next_stale_label(const meta::State& state) {
    const auto labels = PlacementLabels::of(state);
    for (const auto& [peer, zone] : labels.zones) {
        if (!state.peers().contains(peer)) return set_zone(peer, "");
    }
    for (const auto& [peer, drain] : labels.drains) {
        if (!state.peers().contains(peer)) return set_drain(peer, std::nullopt);
    }
    for (const auto peer : labels.witnesses) {
        if (!state.peers().contains(peer)) return set_witness(peer, false);
    }
    return std::nullopt;
}

std::optional<meta::SetClusterKey> next_finished_repair(const meta::State& state) {
    auto finished = PlacementLabels::of(state).repaired;
    if (finished.empty()) return std::nullopt;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards) {
            const auto& replicas = placement.set.replicas;
            const auto replica_count =
                std::count_if(replicas.begin(), replicas.end(), [](const auto& replica) {
                    return replica.state != replication::ReplicaState::kDropped &&
                           replica.state != replication::ReplicaState::kListener;
                });
            if (static_cast<std::size_t>(replica_count) > record->config.params.replication_factor)
                finished.erase({record->uid, placement.shard});
        }
    }
    if (finished.empty()) return std::nullopt;
    return set_repaired(finished.begin()->first, finished.begin()->second, false);
}

}  // namespace qdrantd::cluster
