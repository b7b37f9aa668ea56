// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/hash_ring.hpp>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::collection {

namespace {

constexpr std::uint32_t kTokensPerShard = 256;

std::uint64_t token_of(ShardId shard, std::uint32_t index) {
    // Tokens reuse the hash of point ids, which is well distributed and never changes.
    return model::PointId((static_cast<std::uint64_t>(shard.value) << 32) | index).stable_hash();
}

}  // namespace

HashRing::HashRing(const std::vector<ShardId>& shards) {
    QD_ASSERT(!shards.empty());
    only_ = shards.front();
    if (shards.size() == 1) return;
    tokens_.reserve(shards.size() * kTokensPerShard);
    for (const auto shard : shards) {
        for (std::uint32_t i = 0; i < kTokensPerShard; ++i)
            tokens_.emplace_back(token_of(shard, i), shard);
    }
    std::sort(tokens_.begin(), tokens_.end());
}

ShardId HashRing::owner(const model::PointId& id) const {
    if (tokens_.empty()) return only_;
    const auto found =
        std::upper_bound(tokens_.begin(), tokens_.end(), id.stable_hash(),
                         [](std::uint64_t hash, const auto& token) { return hash < token.first; });
    return found == tokens_.end() ? tokens_.front().second : found->second;
}

model::HashRangesCondition HashRing::hash_ranges_of(ShardId shard) const {
    model::HashRangesCondition ranges;
    bool inside = false;
    const auto begin_range = [&](std::uint64_t at, ShardId owner) {
        if ((owner == shard) == inside) return;
        inside = !inside;
        ranges.bounds.push_back(at);
    };
    if (tokens_.empty()) {
        begin_range(0, only_);
        return ranges;
    }
    std::uint64_t from = 0;
    for (const auto& [token, owner] : tokens_) {
        if (token > from) begin_range(from, owner);  // otherwise the range is empty
        from = token;
    }
    begin_range(from, tokens_.front().second);
    return ranges;
}

}  // namespace qdrantd::collection
