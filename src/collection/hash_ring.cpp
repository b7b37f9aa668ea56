// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/hash_ring.hpp>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::collection {

namespace {

constexpr std::uint32_t kPlacesPerShard = 256;

std::uint64_t place_of(ShardId shard, std::uint32_t index) {
    // A point id hashes well already, and its hash is fixed for good; places use the same function.
    return model::PointId((static_cast<std::uint64_t>(shard.value) << 32) | index).stable_hash();
}

}  // namespace

HashRing::HashRing(const std::vector<ShardId>& shards) {
    QD_ASSERT(!shards.empty());
    only_ = shards.front();
    if (shards.size() == 1) return;
    tokens_.reserve(shards.size() * kPlacesPerShard);
    for (const auto shard : shards) {
        for (std::uint32_t i = 0; i < kPlacesPerShard; ++i)
            tokens_.emplace_back(place_of(shard, i), shard);
    }
    std::sort(tokens_.begin(), tokens_.end());
}

ShardId HashRing::owner(const model::PointId& id) const {
    if (tokens_.empty()) return only_;
    const auto found =
        std::upper_bound(tokens_.begin(), tokens_.end(), id.stable_hash(),
                         [](std::uint64_t hash, const auto& place) { return hash < place.first; });
    return found == tokens_.end() ? tokens_.front().second : found->second;
}

model::HashRangesCondition HashRing::hash_ranges_of(ShardId shard) const {
    model::HashRangesCondition arcs;
    bool inside = false;
    const auto turn = [&](std::uint64_t at, ShardId owner) {
        if ((owner == shard) == inside) return;
        inside = !inside;
        arcs.bounds.push_back(at);
    };
    if (tokens_.empty()) {
        turn(0, only_);
        return arcs;
    }
    std::uint64_t from = 0;
    for (const auto& [place, owner] : tokens_) {
        if (place > from) turn(from, owner);  // else the arc is empty
        from = place;
    }
    turn(from, tokens_.front().second);
    return arcs;
}

}  // namespace qdrantd::collection
