// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/fusion.hpp>

#include <algorithm>
#include <cmath>
#include <unordered_map>

#include <qdrantd/model/point_key.hpp>

namespace qdrantd::query {

namespace {

using Points = std::vector<model::ScoredPoint>;

float rank_score(std::size_t place, std::uint64_t k, float weight) {
    if (!(weight > 0)) return 0;
    return 1.0F / ((static_cast<float>(place) + 1.0F) / weight + static_cast<float>(k) - 1.0F);
}

void score_by_rank(Points& list, std::uint64_t k, float weight) {
    for (std::size_t place = 0; place < list.size(); ++place)
        list[place].score = rank_score(place, k, weight);
}

/// Three standard deviations around the mean become 0 to 1; what lies beyond is not cut.
void score_by_distribution(Points& list) {
    float mean = 0;
    float squares = 0;  // of the differences from the mean (Welford, 1962)
    float count = 0;
    for (const auto& point : list) {
        count += 1;
        const float before = point.score - mean;
        mean += before / count;
        squares += before * (point.score - mean);
    }
    const float deviation = count > 1 ? std::sqrt(squares / (count - 1)) : 0;
    const float low = mean - 3 * deviation;
    const float width = mean + 3 * deviation - low;
    for (auto& point : list) {
        const float place = (point.score - low) / width;
        // Equal scores have no width; that of the largest has no float.
        point.score = width > 0 && std::isfinite(width) && std::isfinite(place) ? place : 0.5F;
    }
}

using OrderValue = std::optional<std::variant<std::int64_t, double>>;

/// Those without a value come behind.
bool is_larger(const OrderValue& a, const OrderValue& b) {
    if (!a || !b) return a.has_value() && !b.has_value();
    // Holds both types exactly: an order that is none would mislead the sorting.
    const auto exact = [](const auto& value) { return static_cast<long double>(value); };
    return std::visit(exact, *a) > std::visit(exact, *b);
}

}  // namespace

Points fuse(std::vector<Points> lists, const model::FusionInput& fusion) {
    const bool by_rank = fusion.kind == model::FusionInput::Kind::kRrf;
    Points fused;
    std::unordered_map<model::PointKey, std::size_t> places;
    for (std::size_t i = 0; i < lists.size(); ++i) {
        if (by_rank) {
            score_by_rank(lists[i], fusion.k, fusion.weights ? (*fusion.weights)[i] : 1.0F);
        } else {
            score_by_distribution(lists[i]);
        }
        for (auto& point : lists[i]) {
            const auto [found, fresh] = places.try_emplace(model::point_key(point), fused.size());
            if (fresh) {
                fused.push_back(std::move(point));
            } else {
                fused[found->second].score += point.score;
            }
        }
    }
    std::sort(fused.begin(), fused.end(), [by_rank](const auto& a, const auto& b) {
        // Values of an order stand above scores of a distribution (search.md §2.6).
        if (!by_rank && is_larger(a.order_value, b.order_value)) return true;
        if (!by_rank && is_larger(b.order_value, a.order_value)) return false;
        return a.score != b.score ? a.score > b.score : model::point_key(a) > model::point_key(b);
    });
    return fused;
}

}  // namespace qdrantd::query
