// SPDX-License-Identifier: Apache-2.0
// Keys and values: docs/formats/meta-store.md.
#include <qdrantd/cluster/snapshots/partial_restore.hpp>

#include <algorithm>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <qdrantd/cluster/snapshots/metadata_steps.hpp>
#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::string_view kUnrestoredKeys = "qdrantd:unrestored/";

std::string unrestored_prefix(const meta::CollectionRecord& collection) {
    return fmt::format("{}{}/", kUnrestoredKeys, collection.incarnation);
}

std::set<ShardId> shard_ids(const meta::CollectionRecord& collection) {
    std::set<ShardId> ids;
    for (const auto& placement : collection.shards)
        ids.insert(placement.shard);
    return ids;
}

std::vector<std::string> keys_with_prefix(const meta::State& state, const std::string& prefix) {
    std::vector<std::string> found;
    const auto& keys = state.cluster_keys();
    for (auto at = keys.lower_bound(prefix); at != keys.end() && at->first.starts_with(prefix);
         ++at)
        found.push_back(at->first);
    return found;
}

std::set<ShardId> unrestored_shards(const meta::State& state,
                                    const meta::CollectionRecord& collection) {
    const auto keys = keys_with_prefix(state, unrestored_prefix(collection));
    if (keys.empty()) return {};
    auto missing = shard_ids(collection);
    for (const auto& key : keys) {
        const auto listed = nlohmann::json::parse(state.cluster_keys().at(key), nullptr, false);
        std::erase_if(missing, [&listed](ShardId shard) {
            return std::find(listed.begin(), listed.end(), nlohmann::json(shard.value)) ==
                   listed.end();
        });
    }
    return missing;
}

Status store_unrestored(consensus::MetaLog& log, PeerId self,
                        const meta::CollectionRecord& collection, const std::set<ShardId>& shards) {
    auto list = nlohmann::json::array();
    for (const auto shard : shards)
        list.push_back(shard.value);
    const auto key = unrestored_prefix(collection) + std::to_string(self.value);
    QD_TRY(propose_and_wait(log, meta::SetClusterKey{key, list.dump()}));
    return {};
}

Status remove_finished_records(consensus::MetaLog& log) {
    const auto now = log.published();
    const auto keys = keys_with_prefix(now->state, std::string(kUnrestoredKeys));
    if (keys.empty()) return {};
    std::set<std::string> unfinished;
    for (const auto& [name, collection] : now->state.collections()) {
        if (!unrestored_shards(now->state, *collection).empty())
            unfinished.insert(unrestored_prefix(*collection));
    }
    for (const auto& key : keys) {
        if (!unfinished.contains(key.substr(0, key.rfind('/') + 1)))
            QD_TRY(propose_and_wait(log, meta::SetClusterKey{key, std::nullopt}));
    }
    return {};
}

}  // namespace

Status begin_partial_restore(consensus::MetaLog& log, PeerId self,
                             const meta::CollectionRecord& collection) {
    // Peers below this feature version would list the key among the users' keys.
    const auto now = log.published();
    if (now->state.peers().size() > 1 &&
        now->state.feature_version() < meta::kFeatureVersionDegradedWrites)
        return {};
    return store_unrestored(log, self, collection, shard_ids(collection));
}

Status record_restored_shards(consensus::MetaLog& log, PeerId self, const std::string& collection,
                              const std::set<ShardId>& restored) {
    const auto now = log.published();
    if (const auto record = now->state.collection(collection)) {
        auto missing = unrestored_shards(now->state, *record);
        if (std::erase_if(missing, [&](ShardId shard) { return restored.contains(shard); }) > 0)
            QD_TRY(store_unrestored(log, self, *record, missing));
    }
    return remove_finished_records(log);
}

std::vector<std::string> partial_restore_warnings(const meta::State& state,
                                                  const meta::CollectionRecord& collection) {
    const auto missing = unrestored_shards(state, collection);
    if (missing.empty()) return {};
    return {
        fmt::format("the collection is incomplete: it was created from a snapshot without {}. "
                    "Restore the snapshots of the other peers into it",
                    describe_shards(missing))};
}

std::string describe_shards(const std::set<ShardId>& shards) {
    constexpr std::size_t kListedMax = 16;
    std::string text = shards.size() == 1 ? "shard" : "shards";
    for (std::size_t listed = 0; const auto shard : shards) {
        if (listed == kListedMax)
            return fmt::format("{} and {} more", text, shards.size() - listed);
        text += fmt::format("{} {}", listed++ > 0 ? "," : "", shard.value);
    }
    return text;
}

}  // namespace qdrantd::cluster
