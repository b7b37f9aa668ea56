// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/partitioner.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include <qdrantd/base/random.hpp>

#include "index/hnsw/bulk/select_nearest.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kGroupSizeMin = 64;
constexpr std::size_t kRowsPerLeader = 120;
constexpr std::size_t kLeadersMax = 1000;
static_assert(kLeadersMax <= kSelectInputMax && Partitioner::kBlockVectorsMax <= kSelectInputMax);
constexpr std::size_t kSecondLevelFanout = 2;
constexpr std::size_t kDepthMax = 16;
constexpr std::size_t kBlockRows = 512;
constexpr std::uint16_t kNoLeader = UINT16_MAX;

/// Merges groups until each has kGroupSizeMin members, then sorts and deduplicates the members.
void merge_small_groups(std::vector<std::vector<std::uint32_t>>& groups) {
    std::sort(groups.begin(), groups.end(),
              [](const auto& a, const auto& b) { return a.size() < b.size(); });
    std::vector<std::vector<std::uint32_t>> merged;
    for (auto& group : groups) {
        if (group.empty()) continue;
        if (!merged.empty() && merged.back().size() < kGroupSizeMin) {
            merged.back().insert(merged.back().end(), group.begin(), group.end());
        } else {
            merged.push_back(std::move(group));
        }
    }
    for (auto& group : merged) {
        if (!std::is_sorted(group.begin(), group.end())) std::sort(group.begin(), group.end());
        group.erase(std::unique(group.begin(), group.end()), group.end());
    }
    groups = std::move(merged);
}

/// Writes the `fanout` nearest leaders of each row of `codes` to `out`, padded with kNoLeader.
void find_nearest_leaders(const BlockCodes& codes, const BlockCodes& leaders, std::size_t fanout,
                          std::uint16_t* out) {
    const std::size_t stride = leaders.padded_size();
    std::vector<float> similarities(BlockCodes::kStripVectors * stride);
    std::vector<Neighbour> nearest(fanout);
    for (std::size_t row = 0; row < codes.size(); ++row, out += fanout) {
        const std::size_t at = row % BlockCodes::kStripVectors;
        if (at == 0) codes.compare(row, leaders, similarities.data());
        const std::size_t found =
            find_nearest(similarities.data() + at * stride, leaders.size(), fanout, nearest.data());
        std::fill_n(out, fanout, kNoLeader);
        for (std::size_t i = 0; i < found; ++i)
            out[i] = static_cast<std::uint16_t>(nearest[i].other);
        // A vector whose similarities overflow has no nearest leader.
        if (found == 0) out[0] = 0;
    }
}

}  // namespace

Partitioner::Partitioner(const ProjectedVectors& rows, std::size_t fanout, std::uint64_t seed)
    : rows_(rows), top_fanout_(fanout), seed_(seed), leaders_(rows.bytes()) {
    if (rows.size() <= kBlockVectorsMax) return;
    Members all(rows.size());
    std::iota(all.begin(), all.end(), 0U);
    rows.gather(draw_leaders(all, seed), leaders_);
    leaders_.build_tiles();
    assignments_.resize(rows.size() * top_fanout_);
}

Partitioner::Members Partitioner::draw_leaders(std::span<const std::uint32_t> members,
                                               std::uint64_t seed) const {
    const std::size_t count =
        std::clamp<std::size_t>(members.size() / kRowsPerLeader, 2, kLeadersMax);
    Random random(seed);
    // Draw one leader from each equal range, so that none is drawn twice.
    Members leaders;
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t begin = members.size() * i / count;
        const std::size_t end = members.size() * (i + 1) / count;
        leaders.push_back(members[begin + random.below(end - begin)]);
    }
    return leaders;
}

void Partitioner::assign(std::size_t first, const BlockCodes& codes) {
    if (assignments_.empty()) return;
    find_nearest_leaders(codes, leaders_, top_fanout_, assignments_.data() + first * top_fanout_);
}

std::vector<std::uint32_t> Partitioner::locality_order() const {
    std::vector<std::uint32_t> order(rows_.size());
    if (assignments_.empty()) {
        std::iota(order.begin(), order.end(), 0U);
        return order;
    }
    std::vector<std::uint32_t> next(leaders_.size() + 1);
    for (std::size_t row = 0; row < order.size(); ++row)
        ++next[assignments_[row * top_fanout_] + std::size_t{1}];
    std::partial_sum(next.begin(), next.end(), next.begin());
    for (std::uint32_t row = 0; row < order.size(); ++row)
        order[next[assignments_[row * top_fanout_]]++] = row;
    return order;
}

std::size_t Partitioner::groups() {
    groups_.assign(std::max<std::size_t>(leaders_.size(), 1), {});
    if (assignments_.empty()) {
        groups_[0].resize(rows_.size());
        std::iota(groups_[0].begin(), groups_[0].end(), 0U);
    }
    for (std::size_t i = 0; i < assignments_.size(); ++i) {
        if (assignments_[i] != kNoLeader)
            groups_[assignments_[i]].push_back(static_cast<std::uint32_t>(i / top_fanout_));
    }
    assignments_ = std::vector<std::uint16_t>();
    merge_small_groups(groups_);
    // The largest groups come first, so that no thread is left with a large one at the end.
    std::reverse(groups_.begin(), groups_.end());
    return groups_.size();
}

void Partitioner::group(std::size_t number, const GroupSink& sink) const {
    split_group(groups_[number], {1, 0, Random(seed_ + number).next()}, sink);
}

void Partitioner::split_group(Members members, SplitState state, const GroupSink& sink) const {
    if (members.size() <= kBlockVectorsMax) return sink(members);
    if (state.depth >= kDepthMax || state.failed_splits >= 2)
        return split_at_random(std::move(members), sink);
    BlockCodes leaders(rows_.bytes());
    rows_.gather(draw_leaders(members, state.seed + members.front() + state.depth), leaders);
    leaders.build_tiles();
    std::vector<Members> parts(leaders.size());
    const std::size_t fanout = state.depth == 1 ? kSecondLevelFanout : 1;
    std::vector<std::uint16_t> assigned(kBlockRows * fanout);
    BlockCodes codes(rows_.bytes());
    for (std::size_t begin = 0; begin < members.size(); begin += kBlockRows) {
        const std::size_t count = std::min(kBlockRows, members.size() - begin);
        rows_.gather(std::span(members).subspan(begin, count), codes);
        find_nearest_leaders(codes, leaders, fanout, assigned.data());
        for (std::size_t i = 0; i < count * fanout; ++i) {
            if (assigned[i] != kNoLeader) parts[assigned[i]].push_back(members[begin + i / fanout]);
        }
    }
    const std::size_t failed_above = members.size() - members.size() / 10;
    members = Members();
    merge_small_groups(parts);
    for (auto& part : parts) {
        const std::size_t failed_splits = part.size() > failed_above ? state.failed_splits + 1 : 0;
        split_group(std::move(part), {state.depth + 1, failed_splits, state.seed}, sink);
    }
}

void Partitioner::split_at_random(Members members, const GroupSink& sink) const {
    Random random(seed_ + members.size());
    std::shuffle(members.begin(), members.end(), random);
    for (std::size_t begin = 0; begin < members.size(); begin += kBlockVectorsMax) {
        const std::size_t end = std::min(members.size(), begin + kBlockVectorsMax);
        Members part(members.begin() + static_cast<std::ptrdiff_t>(begin),
                     members.begin() + static_cast<std::ptrdiff_t>(end));
        std::sort(part.begin(), part.end());
        sink(part);
    }
}

}  // namespace qdrantd::index::hnsw
