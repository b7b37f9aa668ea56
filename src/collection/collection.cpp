// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/collection.hpp>

#include <mutex>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/collection/shard_map.hpp>

#include <qdrantd/base/concurrency/bounded_tasks.hpp>
#include "collection/local/local_shard.hpp"
#include "collection/read/facet_merge.hpp"
#include "collection/read/info_merge.hpp"
#include "collection/read/ordered_pages.hpp"
#include "collection/read/query_fan_out.hpp"
#include "collection/read/shard_key_tagging.hpp"
#include "collection/write/multi_key_write.hpp"
#include "collection/write/multi_shard_write.hpp"
#include "collection/write/rerouted_write.hpp"
#include "collection/write/shard_cleanup.hpp"

namespace qdrantd::collection {

namespace {

std::shared_ptr<const model::StrictMode> strict_mode_of(const model::CollectionConfig& config) {
    const auto limits = model::parse_strict_mode(config.strict_mode_json);
    if (!limits.ok()) {
        log_warn("collection", "strict_mode_invalid", "error={:?}", describe(limits.error()));
        return nullptr;
    }
    if (!limits->enabled) return nullptr;
    return std::make_shared<const model::StrictMode>(*limits);
}

Error no_shards_error() { return {ErrorCode::kBadRequest, "the collection has no shards"}; }

Error not_local_error(ShardId id) {
    return {ErrorCode::kBadInput,
            fmt::format("Shard {} is not a local or queue proxy shard", id.value)};
}

/// Wraps `reply` so that a write routed by an outdated layout fails with a retryable error.
Reply<model::UpdateResult> retryable_if_stale(Reply<model::UpdateResult> reply) {
    return [reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (!result.ok() && is_stale_routing(result.error()))
            result.error().code = ErrorCode::kUnavailable;
        reply(std::move(result));
    };
}

class ShardedCollection final : public Collection,
                                public std::enable_shared_from_this<ShardedCollection> {
  public:
    explicit ShardedCollection(CollectionOptions options)
        : options_(std::move(options)),
          registry_(std::make_shared<shard::ShardRegistry>(options_.directory)),
          config_(std::make_shared<const model::CollectionConfig>(options_.config)),
          strict_mode_(strict_mode_of(options_.config)),
          fields_(options_.schema),
          routes_(make_routes(std::move(options_.layout), {})) {
        // A shard whose local files are missing may still exist on other replicas.
        if (options_.replication) registry_->assume(local_shards());
        // Shards that are added from now on are new.
        options_.shard.predates_process = false;
    }

    void update(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                WriteOptions options, Reply<model::UpdateResult> reply) override {
        auto work = keys.keys.size() > 1 ? split_point_update(operation) : PointUpdateSteps();
        if (work.steps.empty())
            return update_all(std::move(operation), keys, options, std::move(reply));
        const auto self = shared_from_this();
        MultiKeyWrite::start({std::move(work), options.wait,
                              [self, keys, options](auto step, auto on_done) {
                                  self->update_all(std::move(step), keys, options,
                                                   std::move(on_done));
                              },
                              [self, keys, options](auto request, auto on_done) {
                                  ReadOptions read;
                                  read.deadline = options.deadline;
                                  read.shard_key = keys;
                                  read.include_deferred = self->defers_points();
                                  self->retrieve(std::move(request), read, std::move(on_done));
                              },
                              options_.searchers},
                             std::move(reply));
    }

    void update_all(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                    WriteOptions options, Reply<model::UpdateResult> reply) {
        if (!routes()->shard_map.moving())
            return route(std::move(operation), keys, options, retryable_if_stale(std::move(reply)));
        const auto self = shared_from_this();
        ReroutedWrite::start(
            {std::move(operation), keys, options,
             [self](const auto& selector) { return self->routes()->shard_map.is_held(selector); },
             [self](auto part, const auto& selector, auto write_options, auto on_done) {
                 self->route(std::move(part), selector, write_options, std::move(on_done));
             },
             options_.searchers},
            std::move(reply));
    }

    void route(model::UpdateOperation operation, const model::ShardKeySelector& keys,
               WriteOptions options, Reply<model::UpdateResult> reply) {
        const auto routes = this->routes();
        if (routes->ids.empty() && !routes->shard_map.custom()) return reply(no_shards_error());
        // The routes may have changed since the caller checked them.
        if (routes->shard_map.is_held(keys)) return reply(stale_routing_error());
        options.routing_version = routes->version();
        auto routed = routes->shard_map.route(keys, std::move(operation));
        if (!routed.ok()) return reply(std::move(routed).error());
        auto& parts = *routed;
        if (parts.size() == 1 && routes->ids.size() == 1) {
            routes->only().update(std::move(parts.front().second), options, std::move(reply));
            return;
        }
        // A shard that is known to be unreachable fails the whole write. If another peer rejects a
        // part after it was sent, the other parts are not rolled back.
        for (const auto& [id, part] : parts) {
            auto usable = routes->at(id).usable();
            if (!usable.ok()) {
                reply(std::move(usable).error());
                return;
            }
        }
        MultiShardWrite::Options write;
        for (auto& [id, part] : parts)
            write.parts.push_back({&routes->at(id), std::move(part)});
        write.clients = routes;
        write.write_options = options;
        MultiShardWrite::run(std::move(write), std::move(reply));
    }

    void query(model::QueryRequest request, const PointScope& scope, ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) override {
        const auto routes = this->routes();
        reply = holding_routes(routes, std::move(reply));
        auto targets = query_targets(routes->shard_map, routes->all, options.shard_key, scope);
        if (!targets.ok()) return reply(std::move(targets).error());
        fan_out_query(config()->params, std::move(*targets), std::move(request), std::move(options),
                      std::move(reply));
    }

    void retrieve(model::RetrieveRequest request, ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override {
        const auto routes = this->routes();
        reply = holding_routes(routes, std::move(reply));
        auto parts = routes->owners(options, request.ids);
        if (!parts.ok()) return reply(std::move(parts).error());
        auto gather = Gather<std::vector<model::Record>>::make(
            parts->size(), [reply = std::move(reply), ids = request.ids](
                               Result<std::vector<std::vector<model::Record>>> results) mutable {
                if (!results.ok()) {
                    reply(std::move(results).error());
                    return;
                }
                std::vector<model::Record> records;
                for (auto& part : *results)
                    std::move(part.begin(), part.end(), std::back_inserter(records));
                reply(order_records(std::move(records), ids));
            });
        std::size_t index = 0;
        for (auto& [id, ids] : *parts) {
            routes->client_for(id, options)
                .retrieve({std::move(ids), request.with_payload, request.with_vector}, options,
                          tag_with_shard_key(routes->shard_map.key_of(id), gather->part(index++)));
        }
    }

    void scroll(model::ScrollRequest request, ReadOptions options,
                Reply<model::ScrollPage> reply) override {
        const auto routes = this->routes();
        reply = holding_routes(routes, std::move(reply));
        const auto shard_ids = routes->for_read(options);
        if (!shard_ids.ok()) return reply(shard_ids.error());
        auto gather = Gather<model::ScrollPage>::make(
            shard_ids->size(), [reply = std::move(reply), limit = request.limit,
                                order = request.order_by](auto pages) mutable {
                if (!pages.ok()) return reply(std::move(pages).error());
                if (!order) return reply(merge_pages(std::move(*pages), limit));
                reply(merge_ordered_pages(std::move(*pages), order->descending, limit));
            });
        std::size_t index = 0;
        for (const auto id : *shard_ids)
            routes->client_for(id, options)
                .scroll(routes->request_for(id, options, request), options,
                        tag_with_shard_key(routes->shard_map.key_of(id), gather->part(index++)));
    }

    void count(model::CountRequest request, ReadOptions options,
               Reply<std::uint64_t> reply) override {
        const auto routes = this->routes();
        reply = holding_routes(routes, std::move(reply));
        const auto shard_ids = routes->for_read(options);
        if (!shard_ids.ok()) return reply(shard_ids.error());
        auto gather = Gather<std::uint64_t>::make(
            shard_ids->size(),
            [reply = std::move(reply)](Result<std::vector<std::uint64_t>> counts) mutable {
                if (!counts.ok()) {
                    reply(std::move(counts).error());
                    return;
                }
                std::uint64_t sum = 0;
                for (const auto count : *counts)
                    sum += count;
                reply(sum);
            });
        std::size_t index = 0;
        for (const auto id : *shard_ids)
            routes->client_for(id, options)
                .count(routes->request_for(id, options, request), options, gather->part(index++));
    }

    void facet(model::FacetRequest request, ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override {
        const auto routes = this->routes();
        reply = holding_routes(routes, std::move(reply));
        const auto shard_ids = routes->for_read(options);
        if (!shard_ids.ok()) return reply(shard_ids.error());
        auto gather = Gather<std::vector<model::FacetHit>>::make(
            shard_ids->size(),
            [reply = std::move(reply), limit = request.limit](auto parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                reply(merge_facets(std::move(*parts), limit));
            });
        request = shard_facet_request(std::move(request), shard_ids->size());
        std::size_t index = 0;
        for (const auto id : *shard_ids)
            routes->client_for(id, options)
                .facet(routes->request_for(id, options, request), options, gather->part(index++));
    }

    void clean_up(ShardId shard, WriteOptions options, Reply<model::UpdateResult> reply) override {
        const auto routes = this->routes();
        const auto local = routes->local_replicas.find(shard);
        if (local == routes->local_replicas.end()) return reply(not_local_error(shard));
        if (!routes->shard_map.may_clean_up(shard)) {
            return reply(Error{
                ErrorCode::kBadRequest,
                fmt::format("cannot clean up shard {} while points are being migrated to other "
                            "shards of the collection; retry when resharding has finished",
                            shard.value)});
        }
        // The version makes the deletions fail if the layout changes during the cleanup.
        options.routing_version = routes->version();
        ShardCleanup::run({local->second, routes->all.at(shard),
                           [shard_map = routes->shard_map, shard](const auto& id) {
                               return shard_map.owns(shard, id);
                           },
                           options},
                          std::move(reply));
    }

    void info(Deadline deadline, Reply<shard::ShardInfo> reply) override {
        const auto routes = this->routes();
        auto gather = Gather<shard::ShardInfo>::make(
            routes->all.size(), [reply = std::move(reply),
                                 routes](Result<std::vector<shard::ShardInfo>> parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                shard::ShardInfo sum;
                sum.segments = 0;
                for (std::size_t i = 0; i < routes->ids.size(); ++i) {
                    const auto id = routes->ids[i];
                    // Other shards count them.
                    if (!routes->shard_map.serves(id)) (*parts)[i].points = 0;
                    if (!routes->shard_map.serves(id)) (*parts)[i].failure.clear();
                    add(sum, id, (*parts)[i]);
                }
                reply(std::move(sum));
            });
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            auto part = gather->part(index++);
            if (routes->is_local(id)) {
                client->info({}, std::move(part));
            } else {
                client->info({deadline}, tolerate_unreachable(std::move(part)));
            }
        }
    }

    std::shared_ptr<const model::CollectionConfig> config() const override {
        return *config_.read();
    }

    FieldSchemas schema() const override { return *fields_.read(); }

    bool has_shard_key(const model::ShardKey& key) const override {
        return routes()->shard_map.has_key(key);
    }

    std::shared_ptr<const model::StrictMode> strict_mode() const override {
        return *strict_mode_.read();
    }

    void sizes(Deadline deadline, Reply<model::StoredSizes> reply) override {
        using Part = std::optional<model::StoredSizes>;  // nullopt: the shard is unreachable
        const auto routes = this->routes();
        auto gather = Gather<Part>::make(
            routes->all.size(),
            [reply = std::move(reply)](Result<std::vector<Part>> parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                model::StoredSizes sum;
                std::size_t responded = 0;
                for (const auto& part : *parts) {
                    if (!part) continue;
                    ++responded;
                    sum.points += part->points;
                    sum.vector_bytes += part->vector_bytes;
                    sum.payload_bytes += part->payload_bytes;
                }
                // Extrapolate to the unreachable shards, which are about the same size.
                if (responded > 0) {
                    sum.points = sum.points * parts->size() / responded;
                    sum.vector_bytes = sum.vector_bytes * parts->size() / responded;
                    sum.payload_bytes = sum.payload_bytes * parts->size() / responded;
                }
                reply(sum);
            });
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            client->sizes({deadline},
                          [part = gather->part(index++), shard_is_local = routes->is_local(id)](
                              Result<model::StoredSizes> sizes) mutable {
                              if (sizes.ok()) {
                                  part(Part(*sizes));
                              } else if (!shard_is_local && is_unreachable_error(sizes.error())) {
                                  part(Part());
                              } else {
                                  part(std::move(sizes).error());
                              }
                          });
        }
    }

    void local_memory_usage(Deadline deadline, Reply<model::MemoryReport> reply) override {
        const auto routes = this->routes();
        auto gather = Gather<model::MemoryReport>::make(
            routes->local_replicas.size(),
            [reply = std::move(reply)](Result<std::vector<model::MemoryReport>> parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                model::MemoryReport sum;
                for (const auto& part : *parts)
                    sum.add(part);
                reply(std::move(sum));
            });
        std::size_t index = 0;
        for (const auto& [id, local] : routes->local_replicas)
            local->memory(deadline, gather->part(index++));
    }

    void set_config(const model::CollectionConfig& config) override {
        const std::lock_guard lock(layout_mutex_);
        *config_.lock() = std::make_shared<const model::CollectionConfig>(config);
        *strict_mode_.lock() = strict_mode_of(config);
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->set_config(config);
    }

    void set_field_indexes(const FieldSchemas& fields) override {
        const std::lock_guard lock(layout_mutex_);
        *fields_.lock() = fields;
        if (options_.observer) options_.observer->set_indexes(fields);
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->set_field_indexes(fields);
    }

    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<model::UpdateResult> reply) override {
        enum class Part : std::uint8_t { kBuilt, kUnknown };
        const auto routes = this->routes();
        auto gather = Gather<Part>::make(
            routes->all.size(),
            [reply = std::move(reply)](Result<std::vector<Part>> parts) mutable {
                if (!parts.ok()) {
                    reply(std::move(parts).error());
                    return;
                }
                const bool built = std::count(parts->begin(), parts->end(), Part::kUnknown) == 0;
                reply(model::UpdateResult{std::nullopt, built ? model::UpdateStatus::kCompleted
                                                              : model::UpdateStatus::kWaitTimeout});
            });
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            client->when_indexed(
                path, schema, deadline,
                [part = gather->part(index++), client = client,
                 shard_is_local = routes->is_local(id)](Result<OpSeq> built) mutable {
                    if (!built.ok() && (shard_is_local || !is_unreachable_error(built.error()))) {
                        return part(std::move(built).error());
                    }
                    // An unreachable peer builds the index when it returns.
                    const bool unreachable = !built.ok() &&
                                             built.error().code != ErrorCode::kTimeout &&
                                             !client->usable().ok();
                    part(built.ok() || unreachable ? Part::kBuilt : Part::kUnknown);
                });
        }
    }

    void place(ShardLayout layout) override {
        const std::lock_guard lock(layout_mutex_);
        const auto before = routes();
        const auto lost = layout.lost;
        const auto current = make_routes(std::move(layout), before->local_replicas);
        replace_routes(current);
        for (const auto& [id, local] : before->local_replicas) {
            if (!current->local_replicas.contains(id)) local->stop();
        }
        // The files of a removed shard may be deleted, so it must be created again if it returns.
        for (const auto* routes : {before.get(), current.get()}) {
            for (const auto id : routes->ids) {
                const bool stays =
                    current->local_replicas.contains(id) || current->closed.contains(id);
                if (!stays && !lost.contains(id)) unregister(id);
            }
        }
    }

    std::set<ShardId> local_shards() const override {
        std::set<ShardId> ids;
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            ids.insert(id);
        return ids;
    }

    Result<shard::SnapshotFileList> snapshot(
        ShardId shard, const std::string& directory,
        const std::function<Status()>& check_cancelled) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        return local->snapshot(directory, check_cancelled);
    }

    Status checkpoint_for_snapshot(ShardId shard) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        return local->checkpoint_for_snapshot();
    }
    Status link_snapshot(ShardId shard, const std::string& directory, Deadline deadline) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        return local->link_snapshot(directory, deadline);
    }

    Status prepare(const ShardDirectories& snapshots, const std::map<ShardId, Epoch>& epochs,
                   const std::function<Status()>& check_cancelled) override {
        for (const auto& [id, directory] : snapshots) {
            auto target = snapshot_target(id);
            if (const auto at = epochs.find(id); at != epochs.end()) target.epoch = at->second;
            QD_TRY(shard::prepare_snapshot(directory, target, check_cancelled));
        }
        return {};
    }

    Status restore(const ShardDirectories& snapshots,
                   const std::function<Status()>& agree) override {
        auto exchanged = exchange(snapshots, agree);
        for (const auto& [id, directory] : snapshots) {
            QD_ASSIGN(const auto local, local_shard(id));
            // Reopen the shard whether or not the swap succeeded, because other replicas wait for
            // it.
            const auto opened = local->open();
            // These files have been opened before, and the next request retries.
            if (!opened.ok()) {
                log_warn("collection", "shard_open_failed", "collection={} shard={} error={:?}",
                         options_.name, id.value, describe(opened.error()));
            }
        }
        return exchanged;
    }

    Status add_restored_shards(const ShardDirectories& snapshots) override {
        const std::lock_guard lock(layout_mutex_);
        if (closed_) return collection_closing();
        for (const auto& [id, directory] : snapshots) {
            if (!routes()->local_replicas.contains(id)) continue;
            return Error{
                ErrorCode::kUnavailable,
                fmt::format("cannot restore shard {}: a replica of it was just placed on this peer",
                            id.value)};
        }
        return shard::install_snapshots(prepared(snapshots));
    }

    Status install(ShardId shard, const std::string& snapshot,
                   const replication::SnapshotPosition& mark,
                   const std::function<Status()>& check_cancelled) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        auto target = snapshot_target(shard);
        target.new_incarnation = false;
        QD_TRY(shard::prepare_snapshot(snapshot, target, check_cancelled));
        return local->install(snapshot, mark, target);
    }

    std::shared_ptr<ShardClient> here(ShardId shard) const override {
        const auto current = routes();
        if (const auto found = current->local_replicas.find(shard);
            found != current->local_replicas.end())
            return found->second;
        const auto closed = current->closed.find(shard);
        return closed == current->closed.end() ? nullptr : closed->second;
    }

    std::shared_ptr<ShardClient> shard(ShardId shard) const override {
        const auto current = routes();
        const auto found = current->all.find(shard);
        return found == current->all.end() ? nullptr : found->second;
    }

    bool stale_writes_drained(ShardId shard, std::uint64_t keys_version) const override {
        const auto current = routes();
        const auto found = current->local_replicas.find(shard);
        return found != current->local_replicas.end() &&
               found->second->fence().stale_writes_drained(keys_version);
    }

    RoutingVersions routing_versions() const override {
        RoutingVersions versions;
        const auto retired = retired_routes_.lock();
        versions.newest = versions.oldest = routes()->keys_version;
        for (const auto& [version, routes] : *retired) {
            if (!routes.expired()) versions.oldest = std::min(versions.oldest, version);
        }
        return versions;
    }

    std::shared_ptr<ShardReplica> replica(ShardId shard) const override {
        const auto current = routes();
        const auto found = current->local_replicas.find(shard);
        return found == current->local_replicas.end() ? nullptr : found->second;
    }

    Status open(const std::function<Status()>& check_cancelled) override {
        const auto current = routes();
        BoundedTasks opening(*options_.shard.writers, options_.open_concurrency);
        for (const auto& [id, local] : current->local_replicas) {
            auto status = check_cancelled();
            if (status.ok()) status = opening.error();
            if (!status.ok()) {
                ignore_result(opening.wait(), "the first error is returned");
                return status;
            }
            opening.start([local = local] {
                const auto opened = local->open();
                return opened.ok() ? Status() : Status(opened.error());
            });
        }
        return opening.wait();
    }

    void stop() override {
        const std::lock_guard lock(layout_mutex_);
        closed_ = true;
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->stop();
    }

    void abandon() override {
        const std::lock_guard lock(layout_mutex_);
        closed_ = true;
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->abandon();
        // Clear the registry before the directory is removed, so that a partly removed directory is
        // not mistaken for a corrupt collection.
        const auto cleared = registry_->clear();
        if (cleared.ok()) return;
        log_warn("collection", "shard_list_not_updated", "collection={} error={:?}", options_.name,
                 describe(cleared.error()));
    }

  private:
    /// If true, reads may send `include_deferred` to other peers: a peer too old to know that
    /// option cannot host such a collection.
    [[nodiscard]] bool defers_points() const {
        return config()->optimizers.prevent_unoptimized.value_or(false);
    }
    using LocalShards = std::map<ShardId, std::shared_ptr<LocalShard>>;
    /// The client of each shard. Routes are immutable, and a request keeps those it started with.
    struct Routes {
        std::map<ShardId, std::shared_ptr<ShardClient>> all;
        std::vector<ShardId> ids;  // the keys of `all`, in ascending order
        ShardMap shard_map;
        std::uint64_t keys_version = 0;
        std::map<ShardId, std::uint64_t> min_keys_version;
        LocalShards local_replicas;
        std::map<ShardId, std::shared_ptr<ShardClient>> closed;

        /// The routing version that writes carry. It is never 0, which would bypass the write
        /// fence.
        [[nodiscard]] std::uint64_t version() const {
            return std::max<std::uint64_t>(keys_version, 1);
        }
        /// Restricts the request to the points that the shard owns, if it holds others too.
        template <typename Request>
        [[nodiscard]] Request with_ownership_filter(ShardId id, Request request) const {
            if (auto ownership = shard_map.ownership_filter(id)) {
                if (!request.filter) request.filter.emplace();
                request.filter->must.emplace_back(model::SubFilter{std::move(ownership)});
            }
            return request;
        }
        template <typename Request>
        [[nodiscard]] Request request_for(ShardId id, const ReadOptions& options,
                                          const Request& request) const {
            return options.local_replica ? request : with_ownership_filter(id, request);
        }
        [[nodiscard]] ShardClient& at(ShardId id) const { return *all.at(id); }
        [[nodiscard]] ShardClient& only() const { return *all.begin()->second; }
        [[nodiscard]] Result<std::vector<ShardId>> for_read(const ReadOptions& options) const {
            if (!options.local_replica) return shard_map.for_read(options.shard_key);
            if (!local_replicas.contains(*options.local_replica))
                return not_local_error(*options.local_replica);
            return std::vector{*options.local_replica};
        }
        [[nodiscard]] Result<std::map<ShardId, std::vector<model::PointId>>> owners(
            const ReadOptions& options, const std::vector<model::PointId>& points) const {
            if (!options.local_replica) return shard_map.owners(options.shard_key, points);
            if (!local_replicas.contains(*options.local_replica))
                return not_local_error(*options.local_replica);
            return std::map<ShardId, std::vector<model::PointId>>{{*options.local_replica, points}};
        }
        /// REQUIRES: `id` was returned by for_read() or owners().
        [[nodiscard]] ShardClient& client_for(ShardId id, const ReadOptions& options) const {
            return options.local_replica ? *local_replicas.at(id) : at(id);
        }
        /// True if requests for the shard go straight to the local replica.
        [[nodiscard]] bool is_local(ShardId id) const {
            const auto found = local_replicas.find(id);
            return found != local_replicas.end() && found->second == all.at(id);
        }
    };
    using RoutesPtr = std::shared_ptr<const Routes>;

    [[nodiscard]] RoutesPtr routes() const { return *routes_.read(); }

    /// REQUIRES: `layout_mutex_` is held.
    void replace_routes(const RoutesPtr& next) {
        const auto retired = retired_routes_.lock();
        const auto published = routes_.lock();
        std::erase_if(*retired, [](const auto& entry) { return entry.second.expired(); });
        retired->emplace_back((*published)->keys_version, *published);
        *published = next;
    }

    /// Keeps `routes` alive until the reply, so that routing_versions() sees the request in flight.
    template <typename T>
    static Reply<T> holding_routes(RoutesPtr routes, Reply<T> reply) {
        return [routes = std::move(routes), reply = std::move(reply)](Result<T> result) mutable {
            routes.reset();
            reply(std::move(result));
        };
    }

    Result<std::shared_ptr<LocalShard>> local_shard(ShardId id) const {
        const auto current = routes();
        const auto found = current->local_replicas.find(id);
        if (found != current->local_replicas.end()) return found->second;
        return not_local_error(id);
    }

    [[nodiscard]] shard::SnapshotTarget snapshot_target(ShardId id) const {
        shard::SnapshotTarget target;
        target.directory = fmt::format("{}/{}", options_.directory, id.value);
        target.id = id;
        target.registry = registry_;
        target.config = *config();
        target.schema = schema();
        target.shared = options_.shard.shared;
        return target;
    }

    [[nodiscard]] std::vector<shard::PreparedSnapshot> prepared(
        const ShardDirectories& snapshots) const {
        std::vector<shard::PreparedSnapshot> all;
        for (const auto& [id, directory] : snapshots)
            all.push_back({directory, snapshot_target(id)});
        return all;
    }

    /// REQUIRES: the snapshots are prepared.
    Status exchange(const ShardDirectories& snapshots, const std::function<Status()>& agree) {
        const std::lock_guard lock(layout_mutex_);
        if (closed_) return collection_closing();
        const auto before = routes();
        for (const auto& [id, directory] : snapshots)
            QD_TRY(local_shard(id));  // the shard may have been moved away
        for (const auto& [id, directory] : snapshots)
            before->local_replicas.at(id)->stop();
        auto status = shard::install_snapshots(prepared(snapshots), agree);
        // Whether or not the swap succeeded, the directories are opened by new shard objects.
        auto current = std::make_shared<Routes>(*before);
        for (const auto& [id, directory] : snapshots) {
            const auto old = before->local_replicas.at(id);
            const auto replacement = make_local_shard(id, false);
            fence(*replacement, id, before->min_keys_version);
            current->local_replicas[id] = replacement;
            if (current->all.at(id) == old) current->all[id] = replacement;
        }
        replace_routes(current);
        return status;
    }

    /// Reuses the objects of shards that remain local.
    RoutesPtr make_routes(ShardLayout layout, const LocalShards& before) const {
        auto built = std::make_shared<Routes>();
        built->all = std::move(layout.clients);
        for (const auto id : layout.local) {
            const auto existing = before.find(id);
            auto local = existing != before.end()
                             ? existing->second
                             : make_local_shard(id, layout.must_exist.contains(id));
            built->local_replicas.emplace(id, local);
            built->all.emplace(id, std::move(local));  // unless a client was given
        }
        built->closed = std::move(layout.closed);
        built->all.insert(built->closed.begin(), built->closed.end());  // likewise
        for (const auto& [id, client] : built->all)
            built->ids.push_back(id);
        for (const auto id : layout.lost)
            layout.uses[id] = ShardAvailability::kLost;
        built->shard_map = ShardMap(built->ids, std::move(layout.keys),
                                    config()->params.custom_sharding, layout.uses, layout.ring);
        built->keys_version = layout.keys_version;
        built->min_keys_version = std::move(layout.min_keys_version);
        for (const auto& [id, local] : built->local_replicas)
            fence(*local, id, built->min_keys_version);
        return built;
    }

    static void fence(LocalShard& local, ShardId id,
                      const std::map<ShardId, std::uint64_t>& min_keys_version) {
        const auto from = min_keys_version.find(id);
        if (from != min_keys_version.end()) local.fence().reject_older(from->second);
    }

    void unregister(ShardId id) const {
        const auto removed = registry_->remove(id);
        if (removed.ok()) return;
        log_warn("collection", "shard_list_not_updated", "collection={} error={:?}", options_.name,
                 describe(removed.error()));
    }

    [[nodiscard]] std::shared_ptr<LocalShard> make_local_shard(ShardId id, bool must_exist) const {
        auto shard = options_.shard;
        shard.directory = fmt::format("{}/{}", options_.directory, id.value);
        shard.id = id;
        shard.registry = registry_;
        shard.must_exist = shard.must_exist || must_exist;
        shard.config = *config();
        shard.schema = schema();
        LocalShard::Replication replication;
        if (options_.replication)
            replication = [get_options = options_.replication, id] { return get_options(id); };
        return std::make_shared<LocalShard>(std::move(shard), std::move(replication),
                                            *options_.searchers, options_.open_shards,
                                            options_.observer);
    }

    CollectionOptions options_;
    const std::shared_ptr<shard::ShardRegistry> registry_;
    Guarded<std::shared_ptr<const model::CollectionConfig>> config_;
    Guarded<std::shared_ptr<const model::StrictMode>> strict_mode_;  // null if disabled
    Guarded<FieldSchemas> fields_;
    std::mutex layout_mutex_;  // serializes changes to the local shards
    bool closed_ = false;      // guarded by `layout_mutex_`
    Guarded<RoutesPtr> routes_;
    /// Replaced routes that requests may still be using, with their versions. Lock it before
    /// `routes_`.
    mutable Guarded<std::vector<std::pair<std::uint64_t, std::weak_ptr<const Routes>>>>
        retired_routes_;
};

}  // namespace

std::shared_ptr<Collection> Collection::make(CollectionOptions options) {
    return std::make_shared<ShardedCollection>(std::move(options));
}

}  // namespace qdrantd::collection
