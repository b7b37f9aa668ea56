// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/carver.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include <qdrantd/common/random.hpp>

#include "index/hnsw/nearest.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kLeastRows = 64;
constexpr std::size_t kRowsPerLeader = 120;
constexpr std::size_t kMostLeaders = 1000;
static_assert(kMostLeaders <= kMostValues && Carver::kMostRows <= kMostValues);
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
                std::uint16_t* homes) {
    const std::size_t stride = leaders.padded_size();
    std::vector<float> similarities(BlockCodes::kFour * stride);
    std::vector<Near> near(few);
    for (std::size_t row = 0; row < codes.size(); ++row, homes += few) {
        const std::size_t at = row % BlockCodes::kFour;
        if (at == 0) codes.compare(row, leaders, similarities.data());
        const std::size_t found =
            find_nearest(similarities.data() + at * stride, leaders.size(), few, near.data());
        std::fill_n(homes, few, kNowhere);
        for (std::size_t i = 0; i < found; ++i)
            homes[i] = static_cast<std::uint16_t>(near[i].other);
        // Numbers beyond all bounds are near to nothing.
        if (found == 0) homes[0] = 0;
    }
}

}  // namespace

Carver::Carver(const BlockRows& rows, std::size_t homes, std::uint64_t seed)
    : rows_(rows), first_homes_(homes), seed_(seed), leaders_(rows.bytes()) {
    if (rows.size() <= kMostRows) return;
    Members all(rows.size());
    std::iota(all.begin(), all.end(), 0U);
    rows.gather(draw_leaders(all, seed), leaders_);
    leaders_.lay();
    homes_.resize(rows.size() * first_homes_);
}

Carver::Members Carver::draw_leaders(std::span<const std::uint32_t> members,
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

void Carver::assign(std::size_t first, const BlockCodes& codes) {
    if (homes_.empty()) return;
    find_homes(codes, leaders_, first_homes_, homes_.data() + first * first_homes_);
}

std::vector<std::uint32_t> Carver::near_together() const {
    std::vector<std::uint32_t> order(rows_.size());
    if (homes_.empty()) {
        std::iota(order.begin(), order.end(), 0U);
        return order;
    }
    std::vector<std::uint32_t> next(leaders_.size() + 1);
    for (std::size_t row = 0; row < order.size(); ++row)
        ++next[homes_[row * first_homes_] + std::size_t{1}];
    std::partial_sum(next.begin(), next.end(), next.begin());
    for (std::uint32_t row = 0; row < order.size(); ++row)
        order[next[homes_[row * first_homes_]]++] = row;
    return order;
}

std::size_t Carver::groups() {
    groups_.assign(std::max<std::size_t>(leaders_.size(), 1), {});
    if (homes_.empty()) {
        groups_[0].resize(rows_.size());
        std::iota(groups_[0].begin(), groups_[0].end(), 0U);
    }
    for (std::size_t i = 0; i < homes_.size(); ++i) {
        if (homes_[i] != kNowhere)
            groups_[homes_[i]].push_back(static_cast<std::uint32_t>(i / first_homes_));
    }
    homes_ = std::vector<std::uint16_t>();
    tidy(groups_);
    // The largest first, so that no thread is left with one at the end.
    std::reverse(groups_.begin(), groups_.end());
    return groups_.size();
}

void Carver::group(std::size_t number, const Take& take) const {
    cut(groups_[number], {1, 0, Random(seed_ + number).next()}, take);
}

void Carver::cut(Members members, Cut cut, const Take& take) const {
    if (members.size() <= kMostRows) return take(members);
    if (cut.depth >= kMostCuts || cut.in_vain >= 2) return cut_at_random(std::move(members), take);
    BlockCodes leaders(rows_.bytes());
    rows_.gather(draw_leaders(members, cut.seed + members.front() + cut.depth), leaders);
    leaders.lay();
    std::vector<Members> parts(leaders.size());
    const std::size_t few = cut.depth == 1 ? kSecondHomes : 1;
    std::vector<std::uint16_t> homes(kBlockRows * few);
    BlockCodes codes(rows_.bytes());
    for (std::size_t begin = 0; begin < members.size(); begin += kBlockRows) {
        const std::size_t count = std::min(kBlockRows, members.size() - begin);
        rows_.gather(std::span(members).subspan(begin, count), codes);
        find_homes(codes, leaders, few, homes.data());
        for (std::size_t i = 0; i < count * few; ++i) {
            if (homes[i] != kNowhere) parts[homes[i]].push_back(members[begin + i / few]);
        }
    }
    const std::size_t most = members.size() - members.size() / 10;
    members = Members();
    tidy(parts);
    for (auto& part : parts) {
        const std::size_t in_vain = part.size() > most ? cut.in_vain + 1 : 0;
        this->cut(std::move(part), {cut.depth + 1, in_vain, cut.seed}, take);
    }
}

void Carver::cut_at_random(Members members, const Take& take) const {
    Random random(seed_ + members.size());
    std::shuffle(members.begin(), members.end(), random);
    for (std::size_t begin = 0; begin < members.size(); begin += kMostRows) {
        const std::size_t end = std::min(members.size(), begin + kMostRows);
        Members part(members.begin() + static_cast<std::ptrdiff_t>(begin),
                     members.begin() + static_cast<std::ptrdiff_t>(end));
        std::sort(part.begin(), part.end());
        take(part);
    }
}

}  // namespace qdrantd::index::hnsw
