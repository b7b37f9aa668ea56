// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/collection.hpp>

#include <mutex>
#include <numeric>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/bounded_tasks.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/collection/query_merge.hpp>

#include "collection/local/local_shard.hpp"
#include "collection/read/query_fan_out.hpp"
#include "collection/read/shard_key_tagging.hpp"
#include "collection/write/multi_key_write.hpp"
#include "collection/write/multi_shard_write.hpp"
#include "collection/write/rerouted_write.hpp"
#include "collection/write/shard_cleanup.hpp"

namespace qdrantd::collection {

namespace {

std::shared_ptr<const model::StrictMode> strict_mode_of(const std::string& name,
                                                        const model::CollectionConfig& config) {
    const auto limits = model::parse_strict_mode(config.strict_mode_json);
    if (!limits.ok()) {
        log_warn("collection", "strict_mode_invalid", "collection={} error={:?}", name,
                 describe(limits.error()));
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

template <typename Client>
std::shared_ptr<Client> find_or_null(const std::map<ShardId, std::shared_ptr<Client>>& clients,
                                     ShardId id) {
    const auto found = clients.find(id);
    return found == clients.end() ? nullptr : found->second;
}

/// True if the shard may be healthy but could not be reached.
bool is_unreachable_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout;
}

/// Wraps `part` so that an unreachable shard yields an empty info with the error as its failure.
Reply<shard::ShardInfo> tolerate_unreachable(Reply<shard::ShardInfo> part) {
    return [part = std::move(part)](Result<shard::ShardInfo> info) mutable {
        if (info.ok() || !is_unreachable_error(info.error())) return part(std::move(info));
        shard::ShardInfo empty;
        empty.segments = 0;
        empty.failure = info.error().message;
        part(std::move(empty));
    };
}

/// Gathers the responses of `shards` shards, and replies with `merge(responses)`.
template <typename Part, typename T, typename Merge>
std::shared_ptr<Gather<Part>> gather_into(std::size_t shards, Reply<T> reply, Merge merge) {
    return Gather<Part>::make(shards, [reply = std::move(reply), merge = std::move(merge)](
                                          Result<std::vector<Part>> parts) mutable {
        if (!parts.ok()) return reply(std::move(parts).error());
        reply(merge(*std::move(parts)));
    });
}

/// Extrapolates to the unreachable shards, which have no sizes here and are about as large.
model::StoredSizes estimate_sizes(const std::vector<std::optional<model::StoredSizes>>& parts) {
    model::StoredSizes sum;
    std::size_t responded = 0;
    for (const auto& part : parts) {
        if (!part) continue;
        ++responded;
        sum.points += part->points;
        sum.vector_bytes += part->vector_bytes;
        sum.payload_bytes += part->payload_bytes;
    }
    for (auto* size : {&sum.points, &sum.vector_bytes, &sum.payload_bytes})
        *size = *size * parts.size() / std::max<std::size_t>(responded, 1);
    return sum;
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
          strict_mode_(strict_mode_of(options_.name, options_.config)),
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
        if (const auto routes = this->routes(); !routes->shard_map.moving()) {
            return write(routes, routes->shard_map.route(keys, std::move(operation)), options,
                         retryable_if_stale(std::move(reply)));
        }
        const auto attempt = [self = shared_from_this(), keys, options,
                              batch = model::WriteBatch(std::move(operation))](
                                 Reply<model::UpdateResult> on_done) {
            const auto newest = self->routes();
            if (newest->shard_map.is_held(keys)) return on_done(stale_routing_error());
            write(newest, newest->shard_map.route_shared(keys, batch), options, std::move(on_done));
        };
        write_with_rerouting(attempt, options.deadline, *options_.searchers, std::move(reply));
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
        using Records = std::vector<model::Record>;
        const auto gather = gather_into<Records>(
            parts->size(), std::move(reply),
            [ids = std::move(request.ids)](std::vector<Records> results) {
                Records records;
                for (auto& part : results)
                    std::move(part.begin(), part.end(), std::back_inserter(records));
                return order_records(std::move(records), ids);
            });
        std::size_t index = 0;
        for (auto& [id, ids] : *parts) {
            model::RetrieveRequest part{std::move(ids), request.with_payload, request.with_vector};
            routes->read(id, share_request(std::move(part)), options,
                         typed_reply(gather->part(index++)));
        }
    }

    void scroll(model::ScrollRequest request, ReadOptions options,
                Reply<model::ScrollPage> reply) override {
        auto merge = [limit = request.limit, order = request.order_by](auto pages) {
            return order ? merge_ordered_pages(std::move(pages), order->descending, limit)
                         : merge_pages(std::move(pages), limit);
        };
        read_all(std::move(request), options, std::move(reply), std::move(merge));
    }

    void count(model::CountRequest request, ReadOptions options,
               Reply<std::uint64_t> reply) override {
        read_all(std::move(request), options, std::move(reply), [](const auto& counts) {
            return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
        });
    }

    void facet(model::FacetRequest request, ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override {
        const auto limit = request.limit;
        read_all(std::move(request), options, std::move(reply),
                 [limit](auto parts) { return merge_facets(std::move(parts), limit); });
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
                           options, options_.name, shard},
                          std::move(reply));
    }

    void info(Deadline deadline, Reply<shard::ShardInfo> reply) override {
        const auto routes = this->routes();
        const auto gather = gather_into<shard::ShardInfo>(
            routes->all.size(), std::move(reply), [routes](std::vector<shard::ShardInfo> parts) {
                shard::ShardInfo sum;
                sum.segments = 0;
                for (std::size_t i = 0; i < parts.size(); ++i) {
                    if (!routes->shard_map.serves(routes->ids[i])) {
                        parts[i].points = 0;  // other shards count them
                        parts[i].failure.clear();
                    }
                    add_shard_info(sum, routes->ids[i], parts[i]);
                }
                return sum;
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
        const auto gather =
            gather_into<Part>(routes->all.size(), std::move(reply), &estimate_sizes);
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            client->sizes({deadline},
                          [part = gather->part(index++), is_local = routes->is_local(id)](
                              Result<model::StoredSizes> sizes) mutable {
                              if (sizes.ok()) return part(Part(*sizes));
                              if (!is_local && is_unreachable_error(sizes.error()))
                                  return part(Part());
                              part(std::move(sizes).error());
                          });
        }
    }

    void local_memory_usage(Deadline deadline, Reply<model::MemoryReport> reply) override {
        const auto routes = this->routes();
        const auto gather = gather_into<model::MemoryReport>(
            routes->local_replicas.size(), std::move(reply), [](const auto& parts) {
                model::MemoryReport sum;
                for (const auto& part : parts)
                    sum.add(part);
                return sum;
            });
        std::size_t index = 0;
        for (const auto& [id, local] : routes->local_replicas) {
            local->handle().acquire_in_pool(
                deadline, [part = gather->part(index++)](Result<PinnedShard> pinned) mutable {
                    if (!pinned.ok()) return part(std::move(pinned).error());
                    part(catch_out_of_memory([&] { return (*pinned)->memory(); }));
                });
        }
    }

    void set_config(const model::CollectionConfig& config) override {
        const std::lock_guard lock(layout_mutex_);
        *config_.lock() = std::make_shared<const model::CollectionConfig>(config);
        *strict_mode_.lock() = strict_mode_of(options_.name, config);
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas) {
            limit_rates(*local);
            local->handle().set_config(config);
        }
    }

    void set_field_indexes(const FieldSchemas& fields) override {
        const std::lock_guard lock(layout_mutex_);
        *fields_.lock() = fields;
        if (options_.observer) options_.observer->set_indexes(fields);
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->handle().set_field_indexes(fields);
    }

    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<model::UpdateResult> reply) override {
        enum class Part : std::uint8_t { kBuilt, kUnknown };
        const auto routes = this->routes();
        const auto gather =
            gather_into<Part>(routes->all.size(), std::move(reply), [](const auto& parts) {
                const bool built = std::count(parts.begin(), parts.end(), Part::kUnknown) == 0;
                return model::UpdateResult{std::nullopt, built ? model::UpdateStatus::kCompleted
                                                               : model::UpdateStatus::kWaitTimeout};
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
            if (!current->local_replicas.contains(id)) local->handle().stop();
        }
        // The files of a removed shard may be deleted, so it must be created again if it returns.
        for (const auto* routes : {before.get(), current.get()}) {
            for (const auto id : routes->ids) {
                const bool stays =
                    current->local_replicas.contains(id) || current->closed.contains(id);
                if (!stays && !lost.contains(id)) warn_if_failed(registry_->remove(id));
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
        QD_ASSIGN(const auto pinned, local->handle().acquire());
        return pinned->snapshot(directory, check_cancelled);
    }

    Status checkpoint_for_snapshot(ShardId shard) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        QD_ASSIGN(const auto pinned, local->handle().acquire());
        return pinned->checkpoint_for_snapshot();
    }
    Status link_snapshot(ShardId shard, const std::string& directory, Deadline deadline) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        QD_ASSIGN(const auto pinned, local->handle().acquire());
        return pinned->link_snapshot(directory, deadline);
    }

    Status prepare(const ShardDirectories& snapshots,
                   const std::optional<model::VectorGenerations>& source_generations,
                   const std::map<ShardId, Epoch>& epochs,
                   const std::function<Status()>& check_cancelled) override {
        for (const auto& [id, directory] : snapshots) {
            auto target = snapshot_target(id);
            target.source_generations = source_generations;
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
            const auto opened = local->handle().acquire();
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
                   const replication::SnapshotPosition& position,
                   const std::function<Status()>& check_cancelled) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        auto target = snapshot_target(shard);
        target.new_incarnation = false;
        QD_TRY(shard::prepare_snapshot(snapshot, target, check_cancelled));
        QD_ASSIGN(const auto pinned, local->handle().acquire());
        // A shard that stops still completes its outstanding replies.
        QD_TRY(sync_wait<void>(
            [&](auto reply) { pinned->begin_install(position, std::move(reply)); }));
        auto installed = shard::install_snapshot(snapshot, target);
        auto opened = sync_wait<void>(
            [&](auto reply) { pinned->end_install(installed.ok(), std::move(reply)); });
        return installed.ok() ? opened : installed;
    }

    std::shared_ptr<ShardClient> here(ShardId shard) const override {
        const auto current = routes();
        if (auto local = find_or_null(current->local_replicas, shard)) return local;
        return find_or_null(current->closed, shard);
    }

    std::shared_ptr<ShardClient> shard(ShardId shard) const override {
        return find_or_null(routes()->all, shard);
    }

    bool stale_writes_drained(ShardId shard, std::uint64_t keys_version) const override {
        const auto local = find_or_null(routes()->local_replicas, shard);
        return local && local->fence().stale_writes_drained(keys_version);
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
        const auto local = find_or_null(routes()->local_replicas, shard);
        return local ? std::shared_ptr<ShardReplica>(local, &local->replica()) : nullptr;
    }

    Status open(const std::function<Status()>& check_cancelled) override {
        const auto current = routes();
        BoundedTasks opening(*options_.shard.writers, options_.open_concurrency);
        for (const auto& [id, local] : current->local_replicas) {
            // On an early return, `opening` waits for the running tasks.
            QD_TRY(check_cancelled());
            QD_TRY(opening.error());
            opening.start([local = local] {
                const auto opened = local->handle().acquire();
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
            local->handle().stop();
    }

    void abandon() override {
        const std::lock_guard lock(layout_mutex_);
        closed_ = true;
        const auto current = routes();
        for (const auto& [id, local] : current->local_replicas)
            local->handle().abandon();
        // Clear the registry before the directory is removed, so that a partly removed directory is
        // not mistaken for a corrupt collection.
        warn_if_failed(registry_->clear());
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
        void read(ShardId id, SharedRequest request, const ReadOptions& options,
                  Reply<ShardResponse> reply) const {
            ShardClient& client = options.local_replica ? *local_replicas.at(id) : *all.at(id);
            client.read(std::move(request), options,
                        tag_with_shard_key(shard_map.key_of(id), std::move(reply)));
        }
        /// True if requests for the shard go straight to the local replica.
        [[nodiscard]] bool is_local(ShardId id) const {
            return find_or_null(local_replicas, id) == all.at(id);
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

    /// Sends the request to the selected shards, and replies with `merge(responses)`.
    template <typename Request, typename T, typename Merge>
    void read_all(Request request, const ReadOptions& options, Reply<T> reply, Merge merge) const {
        const auto routes = this->routes();
        const auto ids = routes->for_read(options);
        if (!ids.ok()) return reply(ids.error());
        if constexpr (std::is_same_v<Request, model::FacetRequest>)
            request = shard_facet_request(std::move(request), ids->size());
        const auto shared = share_request(std::move(request));
        const auto gather =
            gather_into<T>(ids->size(), holding_routes(routes, std::move(reply)), std::move(merge));
        std::size_t index = 0;
        for (const auto id : *ids) {
            auto part = shared;
            // During resharding a shard also holds points that belong to other shards.
            auto ownership = routes->shard_map.ownership_filter(id);
            if (ownership && !options.local_replica) {
                auto restricted = std::get<Request>(*shared);
                if (!restricted.filter) restricted.filter.emplace();
                restricted.filter->must.emplace_back(model::SubFilter{std::move(ownership)});
                part = share_request(std::move(restricted));
            }
            routes->read(id, std::move(part), options, typed_reply(gather->part(index++)));
        }
    }

    /// Sends each shard its part of a write that was split by `routes`.
    static void write(const RoutesPtr& routes, Result<RoutedUpdate> parts, WriteOptions options,
                      Reply<model::UpdateResult> reply) {
        if (routes->ids.empty() && !routes->shard_map.custom()) return reply(no_shards_error());
        if (!parts.ok()) return reply(std::move(parts).error());
        options.routing_version = routes->version();
        if (parts->size() == 1 && routes->ids.size() == 1) {
            auto& [id, batch] = parts->front();
            return routes->all.at(id)->update(std::move(batch), options, std::move(reply));
        }
        MultiShardWrite::Options multi{{}, routes, options};
        for (auto& [id, batch] : *parts) {
            auto* client = routes->all.at(id).get();
            // A shard that is known to be unreachable fails the whole write. If another peer
            // rejects a part after it was sent, the other parts are not rolled back.
            if (auto usable = client->usable(); !usable.ok())
                return reply(std::move(usable).error());
            multi.parts.push_back({client, std::move(batch)});
        }
        MultiShardWrite::run(std::move(multi), std::move(reply));
    }

    Result<std::shared_ptr<LocalShard>> local_shard(ShardId id) const {
        if (auto local = find_or_null(routes()->local_replicas, id)) return local;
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
            before->local_replicas.at(id)->handle().stop();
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
            auto local = find_or_null(before, id);
            if (!local) local = make_local_shard(id, layout.must_exist.contains(id));
            built->local_replicas.emplace(id, local);
            built->all.emplace(id, std::move(local));  // unless a client was given
        }
        built->closed = std::move(layout.closed);
        built->all.insert(built->closed.begin(), built->closed.end());  // likewise
        for (const auto& [id, client] : built->all)
            built->ids.push_back(id);
        for (const auto id : layout.lost)
            layout.shard_availability[id] = ShardAvailability::kLost;
        built->shard_map =
            ShardMap(built->ids, std::move(layout.keys), config()->params.custom_sharding,
                     layout.shard_availability, layout.ring);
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

    void limit_rates(LocalShard& local) const {
        const auto limits = strict_mode();
        local.rates().set(limits ? *limits : model::StrictMode{});
    }

    void warn_if_failed(const Status& registry_update) const {
        if (registry_update.ok()) return;
        log_warn("collection", "shard_list_not_updated", "collection={} error={:?}", options_.name,
                 describe(registry_update.error()));
    }

    [[nodiscard]] std::shared_ptr<LocalShard> make_local_shard(ShardId id, bool must_exist) const {
        auto shard = options_.shard;
        shard.directory = fmt::format("{}/{}", options_.directory, id.value);
        shard.id = id;
        shard.collection = options_.name;
        shard.registry = registry_;
        shard.must_exist = shard.must_exist || must_exist;
        shard.config = *config();
        shard.schema = schema();
        auto local = std::make_shared<LocalShard>(
            ShardHandle::Options{options_.name, std::move(shard), options_.replication,
                                 options_.searchers, options_.open_shards},
            options_.observer);
        limit_rates(*local);
        return local;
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
