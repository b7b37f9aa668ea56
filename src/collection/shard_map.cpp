// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/shard_map.hpp>

#include <algorithm>

#include <fmt/core.h>

namespace qdrantd::collection {

ShardMap::ShardMap(std::vector<ShardId> shards, std::map<ShardId, model::ShardKey> keys,
                   bool custom, const ShardAvailabilityMap& shard_availability,
                   const std::optional<RingChange>& change)
    : custom_(custom), moving_(change.has_value()), keys_(std::move(keys)), change_(change) {
    std::sort(shards.begin(), shards.end());
    for (const auto shard : shards) {
        if (change && change->excluded_shard == shard) continue;
        const auto* key = key_of(shard);
        auto& group = groups_[key != nullptr ? std::optional(*key) : std::nullopt];
        group.shards.push_back(shard);
        const auto entry = shard_availability.find(shard);
        if (entry == shard_availability.end()) continue;
        group.availability = std::max(group.availability, entry->second);
        if (key != nullptr && entry->second == ShardAvailability::kLost) lost_.insert(shard);
    }
    for (auto& [key, group] : groups_) {
        group.ring.emplace(group.shards);
        moving_ = moving_ || group.unready() ||
                  group.availability == ShardAvailability::kMirroredToFallback;
        if (!change || !change->mixed || change->key != key) continue;
        for (const auto shard : group.shards) {
            auto filter = std::make_shared<model::Filter>();
            filter->must.emplace_back(group.ring->hash_ranges_of(shard));
            ownership_filters_.emplace(shard, std::move(filter));
        }
    }
}

const model::ShardKey* ShardMap::key_of(ShardId shard) const {
    const auto found = keys_.find(shard);
    return found == keys_.end() ? nullptr : &found->second;
}

bool ShardMap::owns(ShardId shard, const model::PointId& id) const {
    const auto* key = key_of(shard);
    const auto found = groups_.find(key != nullptr ? std::optional(*key) : std::nullopt);
    return found != groups_.end() && found->second.ring->owner(id) == shard;
}

std::shared_ptr<const model::Filter> ShardMap::ownership_filter(ShardId shard) const {
    const auto found = ownership_filters_.find(shard);
    return found == ownership_filters_.end() ? nullptr : found->second;
}

bool ShardMap::may_clean_up(ShardId shard) const {
    if (!change_ || !change_->migrating) return true;
    const auto* key = key_of(shard);
    return change_->key != (key != nullptr ? std::optional(*key) : std::nullopt);
}

/// As in Qdrant, a lost shard key does not fail requests that do not name it.
bool ShardMap::excludes(const model::ShardKeySelector& selector, ShardId shard) const {
    return selector.empty() && lost_.size() < keys_.size() && lost_.contains(shard);
}

const ShardMap::Group* ShardMap::find(const model::ShardKey& key) const {
    const auto found = groups_.find(key);
    return found == groups_.end() ? nullptr : &found->second;
}

/// Selects the target if it is usable, and otherwise the fallback. A write goes to both while the
/// target mirrors its writes.
Result<ShardMap::Groups> ShardMap::target_or_fallback(const model::ShardKey& target,
                                                      const model::ShardKey& fallback,
                                                      Purpose purpose) const {
    const auto* first = find(target);
    const auto* second = find(fallback);
    if (first == nullptr && second == nullptr) {
        return Error{ErrorCode::kNotFound,
                     fmt::format("Neither shard key {} nor its fallback {} exists",
                                 model::to_string(target), model::to_string(fallback))};
    }
    Groups groups;
    if (first != nullptr && first->usable()) groups.push_back(first);
    const bool both = purpose == Purpose::kWrite && first != nullptr &&
                      first->availability == ShardAvailability::kMirroredToFallback;
    if ((groups.empty() || both) && second != nullptr && second != first && second->usable())
        groups.push_back(second);
    if (!groups.empty()) return groups;
    return Error{ErrorCode::kUnavailable,
                 fmt::format("Neither shard key {} nor its fallback {} has active replicas",
                             model::to_string(target), model::to_string(fallback))};
}

Result<ShardMap::Groups> ShardMap::groups_of(const model::ShardKeySelector& selector,
                                             Purpose purpose) const {
    Groups groups;
    if (selector.empty()) {
        for (const auto& [key, group] : groups_) {
            if (!group.unready()) groups.push_back(&group);
        }
        return groups;
    }
    if (selector.fallback)
        return target_or_fallback(selector.keys.front(), *selector.fallback, purpose);
    for (const auto& key : selector.keys) {
        const auto* group = find(key);
        if (group == nullptr) {
            return Error{purpose == Purpose::kRead ? ErrorCode::kBadRequest : ErrorCode::kBadInput,
                         fmt::format("Shard key {} not found", model::to_string(key))};
        }
        if (group->unready()) {
            const auto* const rejection =
                purpose == Purpose::kRead
                    ? "it does not have enough active replicas"
                    : "Failed to apply operation to at least one `Active` replica. "
                      "Nothing was written";
            return Error{ErrorCode::kInternal,
                         fmt::format("Points are still to be copied to shard key {}: {}",
                                     model::to_string(key), rejection)};
        }
        if (std::find(groups.begin(), groups.end(), group) == groups.end()) groups.push_back(group);
    }
    return groups;
}

bool ShardMap::is_held_by_resharding(const model::ShardKeySelector& selector) const {
    if (!change_ || !change_->held) return false;
    const auto& keys = selector.keys;
    return selector.empty() || change_->key == selector.fallback ||
           std::any_of(keys.begin(), keys.end(),
                       [this](const model::ShardKey& key) { return change_->key == key; });
}

bool ShardMap::is_held(const model::ShardKeySelector& selector) const {
    const auto closing = [](const Group* group) {
        return group != nullptr && group->availability == ShardAvailability::kClosing;
    };
    if (!moving_) return false;
    if (is_held_by_resharding(selector)) return true;
    if (selector.fallback) return closing(find(selector.keys.front()));
    return selector.empty() && std::any_of(groups_.begin(), groups_.end(), [&](const auto& entry) {
               return closing(&entry.second);
           });
}

Result<std::vector<ShardId>> ShardMap::for_read(const model::ShardKeySelector& selector) const {
    QD_ASSIGN(const auto groups, groups_of(selector, Purpose::kRead));
    std::vector<ShardId> shards;
    for (const auto* group : groups) {
        std::copy_if(group->shards.begin(), group->shards.end(), std::back_inserter(shards),
                     [&](ShardId shard) { return !excludes(selector, shard); });
    }
    std::sort(shards.begin(), shards.end());
    return shards;
}

Result<std::map<ShardId, std::vector<model::PointId>>> ShardMap::owners(
    const model::ShardKeySelector& selector, const std::vector<model::PointId>& ids) const {
    QD_ASSIGN(const auto groups, groups_of(selector, Purpose::kRead));
    std::map<ShardId, std::vector<model::PointId>> owned;
    for (const auto* group : groups) {
        for (const auto& id : ids) {
            const auto owner = group->ring->owner(id);
            if (!excludes(selector, owner)) owned[owner].push_back(id);
        }
    }
    return owned;
}

Result<ShardMap::Groups> ShardMap::groups_to_write(const model::ShardKeySelector& selector,
                                                   const model::UpdateOperation& operation) const {
    if (custom_ && selector.empty() && names_points(operation))
        return Error{ErrorCode::kBadInput, "Shard key not specified"};
    return groups_of(selector, Purpose::kWrite);
}

Result<RoutedUpdate> ShardMap::route(const model::ShardKeySelector& selector,
                                     model::UpdateOperation operation) const {
    QD_ASSIGN(const auto groups, groups_to_write(selector, operation));
    if (groups.size() != 1) return route_shared(selector, std::move(operation));
    return route_update(*groups.front()->ring, groups.front()->shards, std::move(operation));
}

Result<RoutedUpdate> ShardMap::route_shared(const model::ShardKeySelector& selector,
                                            const model::WriteBatch& batch) const {
    QD_ASSIGN(const auto groups, groups_to_write(selector, batch.operation()));
    RoutedUpdate parts;
    for (const auto* group : groups) {
        const auto routed = route_batch(*group->ring, group->shards, batch);
        parts.insert(parts.end(), routed.begin(), routed.end());
    }
    std::sort(parts.begin(), parts.end(),
              [](const auto& a, const auto& b) { return a.first < b.first; });
    return parts;
}

}  // namespace qdrantd::collection
