// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/partitioner.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include <qdrantd/base/random.hpp>

#include "index/hnsw/bulk/select_nearest.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kLeastRows = 64;
constexpr std::size_t kRowsPerLeader = 120;
constexpr std::size_t kMostLeaders = 1000;
static_assert(kMostLeaders <= kSelectInputMax && Partitioner::kBlockVectorsMax <= kSelectInputMax);
constexpr std::size_t kSecondHomes = 2;
constexpr std::size_t kMostCuts = 16;
constexpr std::size_t kBlockRows = 512;
constexpr std::uint16_t kNowhere = UINT16_MAX;

/// Puts groups together until each has kLeastRows, and their rows in order, each once.
void tidy(std::vector<std::vector<std::uint32_t>>& groups) {
    std::sort(groups.begin(), groups.end(),
              [](const auto& a, const auto& b) { return a.size() < b.size(); });
    std::vector<std::vector<std::uint32_t>> kept;
    for (auto& group : groups) {
        if (group.empty()) continue;
        if (!kept.empty() && kept.back().size() < kLeastRows) {
            kept.back().insert(kept.back().end(), group.begin(), group.end());
        } else {
            kept.push_back(std::move(group));
        }
    }
    for (auto& group : kept) {
        if (!std::is_sorted(group.begin(), group.end())) std::sort(group.begin(), group.end());
        group.erase(std::unique(group.begin(), group.end()), group.end());
    }
    groups = std::move(kept);
}

/// The nearest `few` of the leaders for each row of `codes`, or kNowhere.
void find_homes(const BlockCodes& codes, const BlockCodes& leaders, std::size_t few,
                std::uint16_t* fanout) {
    const std::size_t stride = leaders.padded_size();
    std::vector<float> similarities(BlockCodes::kStripVectors * stride);
    std::vector<Neighbour> near(few);
    for (std::size_t row = 0; row < codes.size(); ++row, fanout += few) {
        const std::size_t at = row % BlockCodes::kStripVectors;
        if (at == 0) codes.compare(row, leaders, similarities.data());
        const std::size_t found =
            find_nearest(similarities.data() + at * stride, leaders.size(), few, near.data());
        std::fill_n(fanout, few, kNowhere);
        for (std::size_t i = 0; i < found; ++i)
            fanout[i] = static_cast<std::uint16_t>(near[i].other);
        // Numbers beyond all bounds are near to nothing.
        if (found == 0) fanout[0] = 0;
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
        std::clamp<std::size_t>(members.size() / kRowsPerLeader, 2, kMostLeaders);
    Random random(seed);
    // One of each stretch, so that none is drawn twice.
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
    find_homes(codes, leaders_, top_fanout_, assignments_.data() + first * top_fanout_);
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
        if (assignments_[i] != kNowhere)
            groups_[assignments_[i]].push_back(static_cast<std::uint32_t>(i / top_fanout_));
    }
    assignments_ = std::vector<std::uint16_t>();
    tidy(groups_);
    // The largest first, so that no thread is left with one at the end.
    std::reverse(groups_.begin(), groups_.end());
    return groups_.size();
}

void Partitioner::group(std::size_t number, const GroupSink& take) const {
    cut(groups_[number], {1, 0, Random(seed_ + number).next()}, take);
}

void Partitioner::cut(Members members, SplitState cut, const GroupSink& take) const {
    if (members.size() <= kBlockVectorsMax) return take(members);
    if (cut.depth >= kMostCuts || cut.failed_splits >= 2) return split_at_random(std::move(members), take);
    BlockCodes leaders(rows_.bytes());
    rows_.gather(draw_leaders(members, cut.seed + members.front() + cut.depth), leaders);
    leaders.build_tiles();
    std::vector<Members> parts(leaders.size());
    const std::size_t few = cut.depth == 1 ? kSecondHomes : 1;
    std::vector<std::uint16_t> fanout(kBlockRows * few);
    BlockCodes codes(rows_.bytes());
    for (std::size_t begin = 0; begin < members.size(); begin += kBlockRows) {
        const std::size_t count = std::min(kBlockRows, members.size() - begin);
        rows_.gather(std::span(members).subspan(begin, count), codes);
        find_homes(codes, leaders, few, fanout.data());
        for (std::size_t i = 0; i < count * few; ++i) {
            if (fanout[i] != kNowhere) parts[fanout[i]].push_back(members[begin + i / few]);
        }
    }
    const std::size_t most = members.size() - members.size() / 10;
    members = Members();
    tidy(parts);
    for (auto& part : parts) {
        const std::size_t failed_splits = part.size() > most ? cut.failed_splits + 1 : 0;
        this->cut(std::move(part), {cut.depth + 1, failed_splits, cut.seed}, take);
    }
}

void Partitioner::split_at_random(Members members, const GroupSink& take) const {
    Random random(seed_ + members.size());
    std::shuffle(members.begin(), members.end(), random);
    for (std::size_t begin = 0; begin < members.size(); begin += kBlockVectorsMax) {
        const std::size_t end = std::min(members.size(), begin + kBlockVectorsMax);
        Members part(members.begin() + static_cast<std::ptrdiff_t>(begin),
                     members.begin() + static_cast<std::ptrdiff_t>(end));
        std::sort(part.begin(), part.end());
        take(part);
    }
}

}  // namespace qdrantd::index::hnsw
