// SPDX-License-Identifier: Apache-2.0
// Test double of the facade: keeps what it was asked and answers with what a test put in. Thread
// safety: answers on the calling thread; read the fields only while no request runs.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>

namespace qdrantd::rest {

class FakePoints final : public cluster::PointService {
  public:
    std::string collection;
    std::vector<model::UpdateOperation> operations;
    cluster::WriteContext write_context;
    cluster::ReadContext read_context;  // of the last count
    model::RetrieveRequest retrieved;
    model::ScrollRequest scrolled;
    model::CountRequest counted;
    ShardId cleaned;

    std::optional<Error> failure;
    std::vector<model::Record> records;
    model::ScrollPage page;
    std::uint64_t points = 0;
    /// Keeps count replies for the test to give.
    bool hold = false;
    std::vector<Reply<std::uint64_t>> held;
    /// The same of updates.
    std::vector<Reply<std::vector<model::UpdateResult>>> held_updates;
    /// Called first by each update, on its thread.
    std::function<void()> on_update;
    /// True once so many replies are held; false after five seconds without.
    bool wait_held(std::size_t count = 1) {
        std::unique_lock lock(held_mutex);
        return held_changed.wait_for(lock, std::chrono::seconds(5),
                                     [&] { return held.size() + held_updates.size() >= count; });
    }
    std::mutex held_mutex;
    std::condition_variable held_changed;

    void update(const std::string& name, std::vector<model::UpdateOperation> asked,
                cluster::WriteContext context,
                Reply<std::vector<model::UpdateResult>> reply) override {
        if (on_update) on_update();
        collection = name;
        operations = std::move(asked);
        write_context = context;
        if (hold) {
            const std::lock_guard lock(held_mutex);
            held_updates.push_back(std::move(reply));
            held_changed.notify_all();
            return;
        }
        if (failure) return reply(*failure);
        std::vector<model::UpdateResult> results(operations.size());
        for (std::size_t i = 0; i < results.size(); ++i) {
            results[i].operation_id = i + 1;
            results[i].status =
                context.wait ? model::UpdateStatus::kCompleted : model::UpdateStatus::kAcknowledged;
        }
        reply(std::move(results));
    }
    void retrieve(const std::string& name, model::RetrieveRequest asked, cluster::ReadContext,
                  Reply<std::vector<model::Record>> reply) override {
        collection = name;
        retrieved = std::move(asked);
        if (failure) return reply(*failure);
        reply(records);
    }
    void scroll(const std::string& name, model::ScrollRequest asked, cluster::ReadContext context,
                Reply<model::ScrollPage> reply) override {
        collection = name;
        scrolled = std::move(asked);
        if (failure) return reply(*failure);
        for (const auto& point : page.points) {
            auto taken = context.room->take(point.payload_json.value_or("").size());
            if (!taken.ok()) return reply(std::move(taken).error());
        }
        reply(page);
    }
    void count(const std::string& name, model::CountRequest asked, cluster::ReadContext context,
               Reply<std::uint64_t> reply) override {
        collection = name;
        read_context = context;
        counted = std::move(asked);
        if (hold) {
            const std::lock_guard lock(held_mutex);
            held.push_back(std::move(reply));
            held_changed.notify_all();
            return;
        }
        if (failure) return reply(*failure);
        reply(points);
    }
    void clean_up(const std::string& name, ShardId shard, cluster::WriteContext context,
                  Reply<model::UpdateResult> reply) override {
        collection = name;
        cleaned = shard;
        write_context = context;
        if (failure) return reply(*failure);
        reply(model::UpdateResult{});
    }
};

class FakeQueries final : public cluster::QueryService {
  public:
    std::string collection;
    cluster::ReadContext context;
    std::vector<model::Query> queries;
    model::GroupsQuery grouped;
    model::MatrixRequest measured;
    model::FacetRequest counted;

    std::optional<Error> failure;
    std::vector<model::ScoredPoint> hits;
    std::vector<model::PointGroup> point_groups;
    model::DistanceMatrix distances;
    std::vector<model::FacetHit> values;
    std::map<std::string, std::uint64_t> tokens;  // that models used

    void query(const std::string& name, std::vector<model::Query> asked, cluster::ReadContext how,
               Reply<std::vector<std::vector<model::ScoredPoint>>> reply) override {
        queries = std::move(asked);
        answer(name, how, std::vector<std::vector<model::ScoredPoint>>(queries.size(), hits),
               reply);
    }
    void groups(const std::string& name, model::GroupsQuery asked, cluster::ReadContext how,
                Reply<std::vector<model::PointGroup>> reply) override {
        grouped = std::move(asked);
        answer(name, how, point_groups, reply);
    }
    void matrix(const std::string& name, model::MatrixRequest asked, cluster::ReadContext how,
                Reply<model::DistanceMatrix> reply) override {
        measured = std::move(asked);
        answer(name, how, distances, reply);
    }
    void facet(const std::string& name, model::FacetRequest asked, cluster::ReadContext how,
               Reply<std::vector<model::FacetHit>> reply) override {
        counted = std::move(asked);
        answer(name, how, values, reply);
    }

  private:
    template <typename T>
    void answer(const std::string& name, const cluster::ReadContext& how, T given,
                Reply<T>& reply) {
        collection = name;
        context = how;
        if (failure) return reply(*failure);
        context.models->tokens = tokens;
        reply(std::move(given));
    }
};

class FakeCollections final : public cluster::CollectionService {
  public:
    std::string name;
    model::CreateCollection created;
    model::CollectionPatch patched;
    std::vector<cluster::AliasAction> actions;
    std::optional<model::JsonPath> path;
    model::FieldSchema schema;
    std::string vector_name;
    std::optional<model::NewVector> vector;

    std::optional<Error> failure;
    std::vector<std::string> names;
    std::vector<cluster::AliasInfo> aliases;
    cluster::CollectionInfo info;
    cluster::CollectionClusterInfo shards;
    bool asked_digests = false;
    std::optional<cluster::CollectionClusterOperation> operation;
    std::optional<std::vector<model::ShardKey>> keys;
    bool flag = true;
    bool is_ready = true;

    void create(std::string n, model::CreateCollection request, Deadline,
                Reply<bool> reply) override {
        name = std::move(n);
        created = std::move(request);
        answer(std::move(reply));
    }
    void patch(std::string n, model::CollectionPatch request, Deadline,
               Reply<bool> reply) override {
        name = std::move(n);
        patched = std::move(request);
        answer(std::move(reply));
    }
    void remove(std::string n, Deadline, Reply<bool> reply) override {
        name = std::move(n);
        answer(std::move(reply));
    }
    void get(std::string n, Reply<cluster::CollectionInfo> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(info);
    }
    void list(Reply<std::vector<std::string>> reply) override { reply(names); }
    void exists(std::string n, Reply<bool> reply) override {
        name = std::move(n);
        answer(std::move(reply));
    }
    void update_aliases(std::vector<cluster::AliasAction> asked, Deadline,
                        Reply<bool> reply) override {
        actions = std::move(asked);
        answer(std::move(reply));
    }
    void list_aliases(Reply<std::vector<cluster::AliasInfo>> reply) override { reply(aliases); }
    void list_collection_aliases(std::string n,
                                 Reply<std::vector<cluster::AliasInfo>> reply) override {
        name = std::move(n);
        reply(aliases);
    }
    void create_field_index(std::string n, model::JsonPath p, model::FieldSchema s, bool, Deadline,
                            Reply<model::UpdateResult> reply) override {
        name = std::move(n);
        path = std::move(p);
        schema = s;
        reply(model::UpdateResult{1, model::UpdateStatus::kCompleted});
    }
    void delete_field_index(std::string n, model::JsonPath p, bool, Deadline,
                            Reply<model::UpdateResult> reply) override {
        name = std::move(n);
        path = std::move(p);
        reply(model::UpdateResult{1, model::UpdateStatus::kCompleted});
    }
    void create_vector(std::string n, std::string v, model::NewVector params, bool, Deadline,
                       Reply<model::UpdateResult> reply) override {
        name = std::move(n);
        vector_name = std::move(v);
        vector = std::move(params);
        reply(model::UpdateResult{1, model::UpdateStatus::kCompleted});
    }
    void delete_vector(std::string n, std::string v, bool, Deadline,
                       Reply<model::UpdateResult> reply) override {
        name = std::move(n);
        vector_name = std::move(v);
        vector.reset();
        reply(model::UpdateResult{1, model::UpdateStatus::kCompleted});
    }
    void cluster_info(std::string n, bool digests, Deadline,
                      Reply<cluster::CollectionClusterInfo> reply) override {
        name = std::move(n);
        asked_digests = digests;
        if (failure) return reply(*failure);
        reply(shards);
    }
    void cluster_info_from_all_peers(std::string n, Deadline,
                           Reply<cluster::CollectionClusterInfo> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(shards);
    }
    void change_cluster(std::string n, cluster::CollectionClusterOperation asked, Deadline,
                        Reply<bool> reply) override {
        name = std::move(n);
        operation = std::move(asked);
        answer(std::move(reply));
    }
    void shard_keys(std::string n,
                    Reply<std::optional<std::vector<model::ShardKey>>> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(keys);
    }
    void shard_optimizations(std::string n, Deadline,
                    Reply<std::vector<cluster::ShardOptimizationInfo>> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(work);
    }
    void memory(std::string n, Deadline, Reply<model::MemoryReport> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(memory_report);
    }
    std::vector<cluster::ShardOptimizationInfo> work;
    model::MemoryReport memory_report;
    [[nodiscard]] bool ready() const override { return is_ready; }

  private:
    void answer(Reply<bool> reply) {
        if (failure) return reply(*failure);
        reply(flag);
    }
};

class FakeHealth final : public cluster::HealthService {
  public:
    void ask(Reply<cluster::ClusterHealthPtr> reply) override { reply(last()); }
    [[nodiscard]] cluster::ClusterHealthPtr last() const override {
        return std::make_shared<const cluster::ClusterHealth>(told);
    }
    cluster::ClusterHealth told;
};

class FakeCluster final : public cluster::ClusterService {
  public:
    cluster::ClusterInfo told;
    std::map<PeerId, cluster::PeerHealth> health;
    std::map<std::string, std::string> keys;
    std::optional<Error> failure;
    bool is_ready = true;
    std::size_t barriers = 0;
    std::optional<PeerId> removed;
    bool forced = false;
    bool waited = false;
    Duration time_left{};  // of the last deadline
    cluster::PlacementService* places = nullptr;

    [[nodiscard]] cluster::ClusterInfo info() const override { return told; }
    [[nodiscard]] cluster::PlacementService* placement() override { return places; }
    void peers_health(Deadline, Reply<std::map<PeerId, cluster::PeerHealth>> reply) override {
        if (failure) return reply(*failure);
        reply(health);
    }
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override {
        removed = peer;
        forced = force;
        answer(deadline, std::move(reply));
    }
    void recover(Reply<bool> reply) override { answer(Deadline::never(), std::move(reply)); }
    void list_keys(Reply<std::vector<std::string>> reply) override {
        if (failure) return reply(*failure);
        std::vector<std::string> names;
        for (const auto& [name, value] : keys)
            names.push_back(name);
        reply(names);
    }
    void get_key(std::string key, Reply<std::optional<std::string>> reply) override {
        if (failure) return reply(*failure);
        const auto found = keys.find(key);
        if (found == keys.end()) return reply(std::optional<std::string>());
        reply(std::optional(found->second));
    }
    void set_key(std::string key, std::optional<std::string> value, bool wait, Deadline deadline,
                 Reply<bool> reply) override {
        waited = wait;
        if (value) {
            keys[key] = *value;
        } else {
            keys.erase(key);
        }
        answer(deadline, std::move(reply));
    }
    void ready(Deadline, Reply<bool> reply) override { reply(is_ready); }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        ++barriers;
        time_left = deadline.left();
        if (failure) return reply(*failure);
        reply(std::uint64_t{7});
    }

  private:
    void answer(Deadline deadline, Reply<bool> reply) {
        time_left = deadline.left();
        if (failure) return reply(*failure);
        reply(true);
    }
};

}  // namespace qdrantd::rest
