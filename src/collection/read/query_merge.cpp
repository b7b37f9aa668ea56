// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/query_merge.hpp>

#include <algorithm>
#include <map>
#include <tuple>
#include <unordered_map>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/model/point/point_key.hpp>

namespace qdrantd::collection {

namespace {

/// A long double holds integers and floats exactly, so that mixed values can be compared.
long double order_value(const auto& point) {
    if (!point.order_value) return 0;
    return std::visit([](auto value) { return static_cast<long double>(value); },
                      *point.order_value);
}

/// Orders like model::PointKey without copying the shard key.
template <typename Point>
auto identity_of(const Point& point) {
    return std::tie(point.id, point.shard_key);
}

class ComesBefore {
  public:
    explicit ComesBefore(HitOrder order) : order_(order) {}
    bool operator()(const model::ScoredPoint& a, const model::ScoredPoint& b) const {
        using By = HitOrder::By;
        switch (order_.by) {
            case By::kScoreDescending:
                return before(b.score, a.score, b, a);
            case By::kScoreAscending:
                return before(a.score, b.score, a, b);
            case By::kValueAscending:
                return before(order_value(a), order_value(b), a, b);
            case By::kValueDescending:
                return before(order_value(b), order_value(a), b, a);
            case By::kSample:
                return before(sample_hash(a), sample_hash(b), a, b);
            case By::kId:
                break;
        }
        return identity_of(a) < identity_of(b);
    }

  private:
    template <typename Value>
    static bool before(Value value_a, Value value_b, const model::ScoredPoint& a,
                       const model::ScoredPoint& b) {
        return value_a != value_b ? value_a < value_b : identity_of(a) < identity_of(b);
    }
    [[nodiscard]] std::uint64_t sample_hash(const model::ScoredPoint& hit) const {
        return model::sample_hash(model::sample_seed(order_.seed, hit.shard_key), hit.id);
    }

    const HitOrder order_;
};

/// Keeps each point only in the part that has its newest version.
void drop_older_versions(std::vector<std::vector<model::ScoredPoint>>& parts) {
    struct Newest {
        std::uint64_t version = 0;
        std::size_t part = 0;
    };
    std::unordered_map<model::PointKey, Newest> newest;
    bool has_duplicates = false;
    for (std::size_t part = 0; part < parts.size(); ++part) {
        for (const auto& hit : parts[part]) {
            const auto [found, inserted] =
                newest.try_emplace(model::point_key(hit), Newest{hit.version, part});
            if (inserted || found->second.part == part) continue;
            has_duplicates = true;
            if (hit.version > found->second.version) found->second = {hit.version, part};
        }
    }
    if (!has_duplicates) return;
    for (std::size_t part = 0; part < parts.size(); ++part) {
        std::erase_if(parts[part], [&](const model::ScoredPoint& hit) {
            return newest.at(model::point_key(hit)).part != part;
        });
    }
}

}  // namespace

HitOrder hit_order(const model::CollectionParams& params, const model::QueryRequest& request) {
    using By = HitOrder::By;
    if (const auto* order = std::get_if<model::OrderBy>(&request.ranking))
        return {order->descending ? By::kValueDescending : By::kValueAscending};
    if (const auto* sample = std::get_if<model::SampleOrder>(&request.ranking))
        return {By::kSample, sample->seed};
    if (request.ranking.index() != 0) return {By::kScoreDescending};
    if (!request.nearest) return {By::kId};
    const auto found = params.vectors.by_name.find(request.using_vector);
    if (found == params.vectors.by_name.end()) return {By::kScoreDescending};  // sparse
    const auto distance = found->second.distance;
    const bool ascending =
        distance == model::Distance::kEuclid || distance == model::Distance::kManhattan;
    return {ascending ? By::kScoreAscending : By::kScoreDescending};
}

std::vector<model::ScoredPoint> merge_hits(std::vector<std::vector<model::ScoredPoint>> parts,
                                           HitOrder order, std::uint64_t offset,
                                           std::uint64_t limit) {
    std::vector<model::ScoredPoint> hits;
    if (parts.size() == 1) {
        hits = std::move(parts.front());
    } else {
        drop_older_versions(parts);
        std::size_t total = 0;
        for (const auto& part : parts)
            total += part.size();
        hits.reserve(total);
        for (auto& part : parts)
            std::move(part.begin(), part.end(), std::back_inserter(hits));
        std::sort(hits.begin(), hits.end(), ComesBefore(order));
    }
    if (offset >= hits.size()) return {};
    hits.erase(hits.begin(), hits.begin() + static_cast<std::ptrdiff_t>(offset));
    if (hits.size() > limit) hits.resize(limit);
    return hits;
}

model::ScrollPage merge_pages(std::vector<model::ScrollPage> pages, std::uint64_t limit) {
    model::ScrollPage merged;
    const auto lower_next_offset = [&merged](const model::PointId& id) {
        if (!merged.next_offset || id < *merged.next_offset) merged.next_offset = id;
    };
    for (auto& page : pages) {
        std::move(page.points.begin(), page.points.end(), std::back_inserter(merged.points));
        if (page.next_offset) lower_next_offset(*page.next_offset);
    }
    std::sort(merged.points.begin(), merged.points.end(),
              [](const auto& a, const auto& b) { return identity_of(a) < identity_of(b); });
    // The next offset is an id, so points with the same id under several keys must stay on one
    // page.
    auto end = std::min<std::size_t>(merged.points.size(), limit);
    while (end > 0 && end < merged.points.size() &&
           merged.points[end].id == merged.points[end - 1].id)
        ++end;
    if (end < merged.points.size()) {
        lower_next_offset(merged.points[end].id);
        merged.points.resize(end);
    }
    return merged;
}

model::ScrollPage merge_ordered_pages(std::vector<model::ScrollPage> pages, bool descending,
                                      std::uint64_t limit) {
    model::ScrollPage merged;
    for (auto& page : pages)
        std::move(page.points.begin(), page.points.end(), std::back_inserter(merged.points));
    const auto before = [](const model::Record& a, const model::Record& b) {
        const auto left = order_value(a);
        const auto right = order_value(b);
        return left != right ? left < right : a.id < b.id;
    };
    std::stable_sort(merged.points.begin(), merged.points.end(), [&](const auto& a, const auto& b) {
        return descending ? before(b, a) : before(a, b);
    });
    if (merged.points.size() > limit) merged.points.resize(static_cast<std::size_t>(limit));
    return merged;
}

model::FacetRequest shard_facet_request(model::FacetRequest request, std::size_t shards) {
    constexpr std::uint64_t kShardLimitMin = 128;
    constexpr std::uint64_t kOversampling = 4;
    if (shards < 2) return request;
    const bool all = request.exact || request.limit > UINT64_MAX / kOversampling;
    request.limit = all ? UINT64_MAX : std::max(kOversampling * request.limit, kShardLimitMin);
    return request;
}

std::vector<model::FacetHit> merge_facets(std::vector<std::vector<model::FacetHit>> parts,
                                          std::uint64_t limit) {
    std::vector<model::FacetHit> hits;
    if (parts.size() == 1) {
        hits = std::move(parts.front());
    } else {
        std::map<model::FacetValue, std::uint64_t> sums;
        for (auto& part : parts) {
            for (auto& hit : part)
                sums[std::move(hit.value)] += hit.count;
        }
        hits.reserve(sums.size());
        while (!sums.empty()) {
            auto sum = sums.extract(sums.begin());
            hits.push_back({std::move(sum.key()), sum.mapped()});
        }
        // The hits are sorted by value, which the stable sort keeps as the tie-breaker.
        std::stable_sort(hits.begin(), hits.end(),
                         [](const auto& a, const auto& b) { return a.count > b.count; });
    }
    if (hits.size() > limit) hits.resize(static_cast<std::size_t>(limit));
    return hits;
}

void add_shard_info(shard::ShardInfo& sum, ShardId id, const shard::ShardInfo& part) {
    sum.points += part.points;
    sum.deferred_points += part.deferred_points;
    sum.slots += part.slots;
    sum.indexed_vectors += part.indexed_vectors;
    sum.pending_vectors += part.pending_vectors;
    sum.segments += part.segments;
    sum.queue_length += part.queue_length;
    sum.applied = std::max(sum.applied, part.applied);
    sum.optimizing = sum.optimizing || part.optimizing;
    if (sum.failure.empty() && !part.failure.empty())
        sum.failure = fmt::format("shard {}: {}", id.value, part.failure);
    for (const auto& [path, points] : part.indexed_payloads)
        sum.indexed_payloads[path] += points;
    for (const auto& [path, reason] : part.failed_indexes)
        sum.failed_indexes.emplace(path, fmt::format("shard {}: {}", id.value, reason));
    sum.disk_bytes += part.disk_bytes;
    sum.memory_bytes += part.memory_bytes;
}

std::vector<model::Record> order_records(std::vector<model::Record> records,
                                         const std::vector<model::PointId>& ids) {
    std::unordered_map<model::PointId, std::size_t> positions;
    positions.reserve(ids.size());
    for (std::size_t i = 0; i < ids.size(); ++i)
        positions.emplace(ids[i], i);
    // Pairs of the position of the id in the request and of the record in `records`.
    std::vector<std::pair<std::size_t, std::size_t>> order;
    order.reserve(records.size());
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (const auto found = positions.find(records[i].id); found != positions.end())
            order.emplace_back(found->second, i);
    }
    std::sort(order.begin(), order.end());
    std::vector<model::Record> ordered;
    ordered.reserve(order.size());
    for (const auto& [position, index] : order) {
        if (ordered.empty() || identity_of(ordered.back()) != identity_of(records[index]))
            ordered.push_back(std::move(records[index]));
    }
    return ordered;
}

model::UpdateResult merge_results(const std::vector<model::UpdateResult>& parts) {
    model::UpdateResult merged;
    if (parts.empty()) return merged;
    merged.status = model::UpdateStatus::kAcknowledged;
    for (const auto& part : parts) {
        if (part.operation_id)
            merged.operation_id = std::max(merged.operation_id.value_or(0), *part.operation_id);
        merged.status = std::max(merged.status, part.status);
    }
    return merged;
}

}  // namespace qdrantd::collection
