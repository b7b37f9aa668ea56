// SPDX-License-Identifier: Apache-2.0
// Fakes of the cluster services. Each records its requests and returns what the test has
// configured.
// Thread safety: the fakes respond on the calling thread. Read their fields only while no request
// is running.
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
    cluster::ReadContext read_context;  // from the last count()
    model::RetrieveRequest retrieved;
    model::ScrollRequest scrolled;
    model::CountRequest counted;
    ShardId cleaned;

    std::optional<Error> failure;
    std::vector<model::Record> records;
    model::ScrollPage page;
    std::uint64_t points = 0;
    /// If set, count() stores its callback in `held` for the test to invoke.
    bool hold = false;
    std::vector<Reply<std::uint64_t>> held;
    /// The callbacks of update() that `hold` has stored.
    std::vector<Reply<std::vector<model::UpdateResult>>> held_updates;
    /// Runs at the start of each update, on the update's thread.
    std::function<void()> on_update;
    /// Waits until `count` callbacks are held. Returns false after five seconds.
    bool wait_held(std::size_t count = 1) {
        std::unique_lock lock(held_mutex);
        return held_changed.wait_for(lock, std::chrono::seconds(5),
                                     [&] { return held.size() + held_updates.size() >= count; });
    }
    std::mutex held_mutex;
    std::condition_variable held_changed;

    void update(const std::string& name, std::vector<model::UpdateOperation> request,
                cluster::WriteContext context,
                Reply<std::vector<model::UpdateResult>> reply) override {
        if (on_update) on_update();
        collection = name;
        operations = std::move(request);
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
    void retrieve(const std::string& name, model::RetrieveRequest request, cluster::ReadContext,
                  Reply<std::vector<model::Record>> reply) override {
        collection = name;
        retrieved = std::move(request);
        if (failure) return reply(*failure);
        reply(records);
    }
    void scroll(const std::string& name, model::ScrollRequest request, cluster::ReadContext context,
                Reply<model::ScrollPage> reply) override {
        collection = name;
        scrolled = std::move(request);
        if (failure) return reply(*failure);
        for (const auto& point : page.points) {
            auto taken = context.reservation->take(point.payload_json.value_or("").size());
            if (!taken.ok()) return reply(std::move(taken).error());
        }
        reply(page);
    }
    void count(const std::string& name, model::CountRequest request, cluster::ReadContext context,
               Reply<std::uint64_t> reply) override {
        collection = name;
        read_context = context;
        counted = std::move(request);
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
    std::map<std::string, std::uint64_t> tokens;  // inference usage per model

    void query(const std::string& name, std::vector<model::Query> request,
               cluster::ReadContext passed_context,
               Reply<std::vector<std::vector<model::ScoredPoint>>> reply) override {
        queries = std::move(request);
        respond(name, passed_context,
                std::vector<std::vector<model::ScoredPoint>>(queries.size(), hits), reply);
    }
    void groups(const std::string& name, model::GroupsQuery request,
                cluster::ReadContext passed_context,
                Reply<std::vector<model::PointGroup>> reply) override {
        grouped = std::move(request);
        respond(name, passed_context, point_groups, reply);
    }
    void matrix(const std::string& name, model::MatrixRequest request,
                cluster::ReadContext passed_context, Reply<model::DistanceMatrix> reply) override {
        measured = std::move(request);
        respond(name, passed_context, distances, reply);
    }
    void facet(const std::string& name, model::FacetRequest request,
               cluster::ReadContext passed_context,
               Reply<std::vector<model::FacetHit>> reply) override {
        counted = std::move(request);
        respond(name, passed_context, values, reply);
    }

  private:
    template <typename T>
    void respond(const std::string& name, const cluster::ReadContext& passed_context, T result,
                 Reply<T>& reply) {
        collection = name;
        context = passed_context;
        if (failure) return reply(*failure);
        context.models->tokens = tokens;
        reply(std::move(result));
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
    bool digests_requested = false;
    std::optional<cluster::CollectionClusterOperation> operation;
    std::optional<std::vector<model::ShardKey>> keys;
    bool flag = true;
    bool is_ready = true;

    void create(std::string n, model::CreateCollection request, Deadline,
                Reply<bool> reply) override {
        name = std::move(n);
        created = std::move(request);
        respond(std::move(reply));
    }
    void patch(std::string n, model::CollectionPatch request, Deadline,
               Reply<bool> reply) override {
        name = std::move(n);
        patched = std::move(request);
        respond(std::move(reply));
    }
    void remove(std::string n, Deadline, Reply<bool> reply) override {
        name = std::move(n);
        respond(std::move(reply));
    }
    void get(std::string n, Reply<cluster::CollectionInfo> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(info);
    }
    void list(Reply<std::vector<std::string>> reply) override { reply(names); }
    void exists(std::string n, Reply<bool> reply) override {
        name = std::move(n);
        respond(std::move(reply));
    }
    void update_aliases(std::vector<cluster::AliasAction> request, Deadline,
                        Reply<bool> reply) override {
        actions = std::move(request);
        respond(std::move(reply));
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
        digests_requested = digests;
        if (failure) return reply(*failure);
        reply(shards);
    }
    void cluster_info_from_all_peers(std::string n, Deadline,
                                     Reply<cluster::CollectionClusterInfo> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(shards);
    }
    void change_cluster(std::string n, cluster::CollectionClusterOperation request, Deadline,
                        Reply<bool> reply) override {
        name = std::move(n);
        operation = std::move(request);
        respond(std::move(reply));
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
        reply(optimization_info);
    }
    void memory(std::string n, Deadline, Reply<model::MemoryReport> reply) override {
        name = std::move(n);
        if (failure) return reply(*failure);
        reply(memory_report);
    }
    std::vector<cluster::ShardOptimizationInfo> optimization_info;
    model::MemoryReport memory_report;
    [[nodiscard]] bool ready() const override { return is_ready; }

  private:
    void respond(Reply<bool> reply) {
        if (failure) return reply(*failure);
        reply(flag);
    }
};

class FakeHealth final : public cluster::HealthService {
  public:
    void check_now(Reply<cluster::ClusterHealthPtr> reply) override { reply(last()); }
    [[nodiscard]] cluster::ClusterHealthPtr last() const override {
        return std::make_shared<const cluster::ClusterHealth>(health);
    }
    cluster::ClusterHealth health;
};

class FakeCluster final : public cluster::ClusterService {
  public:
    cluster::ClusterInfo status;
    std::map<PeerId, cluster::PeerHealth> health;
    std::map<std::string, std::string> keys;
    std::optional<Error> failure;
    bool is_ready = true;
    std::size_t barriers = 0;
    std::optional<PeerId> removed;
    bool forced = false;
    bool waited = false;
    Duration time_left{};  // time remaining in the last deadline
    cluster::PlacementService* placement_service = nullptr;

    [[nodiscard]] cluster::ClusterInfo info() const override { return status; }
    [[nodiscard]] cluster::PlacementService* placement() override { return placement_service; }
    void peers_health(Deadline, Reply<std::map<PeerId, cluster::PeerHealth>> reply) override {
        if (failure) return reply(*failure);
        reply(health);
    }
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override {
        removed = peer;
        forced = force;
        respond(deadline, std::move(reply));
    }
    void recover(Reply<bool> reply) override { respond(Deadline::never(), std::move(reply)); }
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
        respond(deadline, std::move(reply));
    }
    void ready(Deadline, Reply<bool> reply) override { reply(is_ready); }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        ++barriers;
        time_left = deadline.left();
        if (failure) return reply(*failure);
        reply(std::uint64_t{7});
    }

  private:
    void respond(Deadline deadline, Reply<bool> reply) {
        time_left = deadline.left();
        if (failure) return reply(*failure);
        reply(true);
    }
};

}  // namespace qdrantd::rest
