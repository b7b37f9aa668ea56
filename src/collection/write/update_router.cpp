// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/update_router.hpp>

#include <map>

namespace qdrantd::collection {

namespace {

struct NamesPoints {
    bool operator()(const model::UpsertPoints&) const { return true; }
    bool operator()(const model::UpdateVectors&) const { return true; }
    bool operator()(const model::DeleteVectors& change) const { return change.ids.has_value(); }
    bool operator()(const auto& change) const {
        return std::holds_alternative<std::vector<model::PointId>>(change.selector);
    }
};

bool needs_splitting(const std::vector<ShardId>& shards, const model::UpdateOperation& operation) {
    return shards.size() > 1 &&
           (names_points(operation) || std::holds_alternative<model::DeleteVectors>(operation));
}

template <typename T, typename IdOf>
std::map<ShardId, std::vector<T>> split(const HashRing& ring, std::vector<T>& items, IdOf id_of) {
    std::map<ShardId, std::vector<T>> parts;
    for (auto& item : items)
        parts[ring.owner(id_of(item))].push_back(std::move(item));
    return parts;
}

std::map<ShardId, std::vector<model::PointId>> split_ids(const HashRing& ring,
                                                         std::vector<model::PointId>& ids) {
    return split(ring, ids, [](const model::PointId& id) { return id; });
}

struct Router {
    const HashRing& ring;
    const std::vector<ShardId>& shards;

    /// Splits the points of the operation. Every part repeats its other fields.
    template <typename Operation>
    RoutedUpdate by_points(Operation& operation) const {
        auto parts = split(ring, operation.points, [](const auto& point) { return point.id; });
        operation.points.clear();  // so that the parts copy the other fields only
        RoutedUpdate routed;
        for (auto& [shard, points] : parts) {
            auto part = operation;
            part.points = std::move(points);
            routed.emplace_back(shard, std::move(part));
        }
        return routed;
    }

    /// REQUIRES: the selector is a list of ids.
    template <typename Operation>
    RoutedUpdate by_selector(Operation& operation) const {
        auto& ids = std::get<std::vector<model::PointId>>(operation.selector);
        auto parts = split_ids(ring, ids);
        ids.clear();
        RoutedUpdate routed;
        for (auto& [shard, own] : parts) {
            auto part = operation;
            part.selector = std::move(own);
            routed.emplace_back(shard, std::move(part));
        }
        return routed;
    }

    RoutedUpdate operator()(model::UpsertPoints& operation) const { return by_points(operation); }
    RoutedUpdate operator()(model::UpdateVectors& operation) const { return by_points(operation); }
    RoutedUpdate operator()(model::DeleteVectors& operation) const {
        std::map<ShardId, std::vector<model::PointId>> parts;
        if (operation.ids) parts = split_ids(ring, *operation.ids);
        RoutedUpdate routed;
        for (const auto shard : shards) {
            const auto own = parts.find(shard);
            if (own == parts.end() && !operation.filter) continue;
            model::DeleteVectors part{operation.names, std::nullopt, operation.filter};
            if (own != parts.end()) part.ids = std::move(own->second);
            routed.emplace_back(shard, std::move(part));
        }
        return routed;
    }
    RoutedUpdate operator()(auto& operation) const { return by_selector(operation); }
};

}  // namespace

bool names_points(const model::UpdateOperation& operation) {
    return std::visit(NamesPoints{}, operation);
}

RoutedUpdate route_update(const HashRing& ring, const std::vector<ShardId>& shards,
                          model::UpdateOperation operation) {
    if (needs_splitting(shards, operation)) return std::visit(Router{ring, shards}, operation);
    return route_batch(ring, shards, std::move(operation));
}

RoutedUpdate route_batch(const HashRing& ring, const std::vector<ShardId>& shards,
                         const model::WriteBatch& batch) {
    if (needs_splitting(shards, batch.operation()))
        return route_update(ring, shards, batch.operation());
    RoutedUpdate routed;
    for (const auto shard : shards)
        routed.emplace_back(shard, batch);
    return routed;
}

}  // namespace qdrantd::collection
