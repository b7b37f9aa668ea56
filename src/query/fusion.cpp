// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/fusion.hpp>

#include <algorithm>
#include <cmath>
#include <tuple>
#include <unordered_map>
#include <unordered_set>

#include <qdrantd/model/point/point_key.hpp>

namespace qdrantd::query {

namespace {

using Points = std::vector<model::ScoredPoint>;

float rank_score(std::size_t rank, std::uint64_t k, float weight) {
    if (!(weight > 0)) return 0;
    return 1.0F / ((static_cast<float>(rank) + 1.0F) / weight + static_cast<float>(k) - 1.0F);
}

void score_by_rank(Points& list, std::uint64_t k, float weight) {
    for (std::size_t rank = 0; rank < list.size(); ++rank)
        list[rank].score = rank_score(rank, k, weight);
}

/// Maps the range of three standard deviations around the mean to 0..1. Outliers are not clamped.
void score_by_distribution(Points& list) {
    float mean = 0;
    float squares = 0;  // sum of squared deviations (Welford, 1962)
    float count = 0;
    for (const auto& point : list) {
        count += 1;
        const float delta = point.score - mean;
        mean += delta / count;
        squares += delta * (point.score - mean);
    }
    const float deviation = count > 1 ? std::sqrt(squares / (count - 1)) : 0;
    const float low = mean - 3 * deviation;
    const float width = mean + 3 * deviation - low;
    for (auto& point : list) {
        const float normalized = (point.score - low) / width;
        // The width is zero for equal scores, and overflows for huge ones.
        point.score =
            width > 0 && std::isfinite(width) && std::isfinite(normalized) ? normalized : 0.5F;
    }
}

/// An `order_by` list contains a point once for each of its values.
void drop_repeated_points(Points& list) {
    if (list.empty() || !list.front().order_value) return;
    std::unordered_set<model::PointKey> seen;
    Points first;
    for (auto& point : list) {
        if (seen.insert(model::point_key(point)).second) first.push_back(std::move(point));
    }
    list = std::move(first);
}

struct FusedPoint {
    model::ScoredPoint* point = nullptr;
    std::size_t order_rank = SIZE_MAX;  // its best rank in an `order_by` list
};

bool fused_before(const FusedPoint& a, const FusedPoint& b) {
    if (a.point->score != b.point->score) return a.point->score > b.point->score;
    if (a.order_rank != b.order_rank) return a.order_rank < b.order_rank;
    return std::tie(a.point->id, a.point->shard_key) > std::tie(b.point->id, b.point->shard_key);
}

}  // namespace

Points fuse(std::vector<Points> lists, const model::FusionInput& fusion,
            const std::vector<bool>& holds_distances) {
    const bool by_rank = fusion.kind == model::FusionInput::Kind::kRrf;
    std::vector<FusedPoint> fused;
    std::unordered_map<model::PointKey, std::size_t> index_by_key;
    for (std::size_t i = 0; i < lists.size(); ++i) {
        auto& list = lists[i];
        drop_repeated_points(list);
        if (by_rank) {
            score_by_rank(list, fusion.k, fusion.weights ? (*fusion.weights)[i] : 1.0F);
        } else {
            if (i < holds_distances.size() && holds_distances[i]) {
                for (auto& point : list)
                    point.score = -point.score;
            }
            score_by_distribution(list);
        }
        for (std::size_t rank = 0; rank < list.size(); ++rank) {
            auto& point = list[rank];
            const auto [found, inserted] =
                index_by_key.try_emplace(model::point_key(point), fused.size());
            auto& entry = inserted ? fused.emplace_back(FusedPoint{&point}) : fused[found->second];
            if (!inserted) entry.point->score += point.score;
            if (!by_rank && point.order_value) entry.order_rank = std::min(entry.order_rank, rank);
        }
    }
    std::sort(fused.begin(), fused.end(), fused_before);
    Points sorted;
    sorted.reserve(fused.size());
    for (const auto& entry : fused)
        sorted.push_back(std::move(*entry.point));
    return sorted;
}

}  // namespace qdrantd::query
