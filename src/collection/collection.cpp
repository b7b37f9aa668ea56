// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/collection.hpp>

#include <mutex>

#include <fmt/core.h>

#include <qdrantd/collection/shard_map.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/log.hpp>

#include "collection/read/shard_key_tagging.hpp"
#include "collection/read/facet_merge.hpp"
#include "collection/read/info_merge.hpp"
#include "collection/write/rerouted_write.hpp"
#include "collection/local/local_shard.hpp"
#include "collection/read/ordered_pages.hpp"
#include "collection/bounded_tasks.hpp"
#include "collection/read/query_fan_out.hpp"
#include "collection/write/multi_key_write.hpp"
#include "collection/write/shard_cleanup.hpp"
#include "collection/write/multi_shard_write.hpp"

namespace qdrantd::collection {

namespace {

std::shared_ptr<const model::StrictMode> strict_mode_of(const model::CollectionConfig& config) {
    const auto limits = model::parse_strict_mode(config.strict_mode_json);
    if (!limits.ok()) {
        log_warn("collection", "strict_mode", "error={:?}", describe(limits.error()));
        return nullptr;
    }
    if (!limits->enabled) return nullptr;
    return std::make_shared<const model::StrictMode>(*limits);
}

Error no_shards() { return {ErrorCode::kBadRequest, "the collection has no shards"}; }

Error not_here(ShardId id) {
    return {ErrorCode::kBadInput,
            fmt::format("Shard {} is not a local or queue proxy shard", id.value)};
}

/// `reply`, told to send the write again where this peer has yet to hear of changed keys.
Reply<model::UpdateResult> or_repeat(Reply<model::UpdateResult> reply) {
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
          made_(std::make_shared<shard::ShardRegistry>(options_.directory)),
          config_(std::make_shared<const model::CollectionConfig>(options_.config)),
          strict_mode_(strict_mode_of(options_.config)),
          fields_(options_.schema),
          routes_(make_routes(std::move(options_.layout), {})) {
        // Other copies may have what is missing here.
        if (options_.replication) made_->assume(local_shards());
        // Those that come later are new.
        options_.shard.predates_process = false;
    }

    void update(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                WriteOptions options, Reply<model::UpdateResult> reply) override {
        auto work = keys.keys.size() > 1 ? split_point_update(operation) : PointUpdateSteps();
        if (work.steps.empty())
            return update_all(std::move(operation), keys, options, std::move(reply));
        const auto self = shared_from_this();
        MultiKeyWrite::start({std::move(work), options.wait,
                                 [self, keys, options](auto step, auto answer) {
                                     self->update_all(std::move(step), keys, options,
                                                      std::move(answer));
                                 },
                                 [self, keys, options](auto request, auto answer) {
                                     ReadOptions read;
                                     read.deadline = options.deadline;
                                     read.shard_key = keys;
                                     read.include_deferred = self->hides_points();
                                     self->retrieve(std::move(request), read, std::move(answer));
                                 },
                                 options_.searchers},
                                std::move(reply));
    }

    void update_all(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                    WriteOptions options, Reply<model::UpdateResult> reply) {
        if (!routes()->keyed.moving())
            return route(std::move(operation), keys, options, or_repeat(std::move(reply)));
        const auto self = shared_from_this();
        ReroutedWrite::start(
            {std::move(operation), keys, options,
             [self](const auto& asked) { return self->routes()->keyed.is_held(asked); },
             [self](auto part, const auto& asked, auto write_options, auto answer) {
                 self->route(std::move(part), asked, write_options, std::move(answer));
             },
             options_.searchers},
            std::move(reply));
    }

    void route(model::UpdateOperation operation, const model::ShardKeySelector& keys,
               WriteOptions options, Reply<model::UpdateResult> reply) {
        const auto routes = this->routes();
        if (routes->ids.empty() && !routes->keyed.custom()) return reply(no_shards());
        // They may have changed since it was looked at.
        if (routes->keyed.is_held(keys)) return reply(stale_routing_error());
        options.routing_version = routes->version();
        auto routed = routes->keyed.route(keys, std::move(operation));
        if (!routed.ok()) return reply(std::move(routed).error());
        auto& parts = *routed;
        if (parts.size() == 1 && routes->ids.size() == 1) {
            routes->only().update(std::move(parts.front().second), options, std::move(reply));
            return;
        }
        // A shard known to be away refuses the write as a whole. What refuses a part only once it
        // was sent to another peer does not undo the other parts.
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
        reply = keeping(routes, std::move(reply));
        auto targets = query_targets(routes->keyed, routes->all, options.shard_key, scope);
        if (!targets.ok()) return reply(std::move(targets).error());
        fan_out_query(config()->params, std::move(*targets), std::move(request), std::move(options),
                      std::move(reply));
    }

    void retrieve(model::RetrieveRequest request, ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override {
        const auto routes = this->routes();
        reply = keeping(routes, std::move(reply));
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
            routes->answering(id, options)
                .retrieve({std::move(ids), request.with_payload, request.with_vector}, options,
                          tag_with_shard_key(routes->keyed.key_of(id), gather->part(index++)));
        }
    }

    void scroll(model::ScrollRequest request, ReadOptions options,
                Reply<model::ScrollPage> reply) override {
        const auto routes = this->routes();
        reply = keeping(routes, std::move(reply));
        const auto asked = routes->for_read(options);
        if (!asked.ok()) return reply(asked.error());
        auto gather = Gather<model::ScrollPage>::make(
            asked->size(), [reply = std::move(reply), limit = request.limit,
                            order = request.order_by](auto pages) mutable {
                if (!pages.ok()) return reply(std::move(pages).error());
                if (!order) return reply(merge_pages(std::move(*pages), limit));
                reply(merge_ordered_pages(std::move(*pages), order->descending, limit));
            });
        std::size_t index = 0;
        for (const auto id : *asked)
            routes->answering(id, options)
                .scroll(routes->asked(id, options, request), options,
                        tag_with_shard_key(routes->keyed.key_of(id), gather->part(index++)));
    }

    void count(model::CountRequest request, ReadOptions options,
               Reply<std::uint64_t> reply) override {
        const auto routes = this->routes();
        reply = keeping(routes, std::move(reply));
        const auto asked = routes->for_read(options);
        if (!asked.ok()) return reply(asked.error());
        auto gather = Gather<std::uint64_t>::make(
            asked->size(),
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
        for (const auto id : *asked)
            routes->answering(id, options)
                .count(routes->asked(id, options, request), options, gather->part(index++));
    }

    void facet(model::FacetRequest request, ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override {
        const auto routes = this->routes();
        reply = keeping(routes, std::move(reply));
        const auto asked = routes->for_read(options);
        if (!asked.ok()) return reply(asked.error());
        auto gather = Gather<std::vector<model::FacetHit>>::make(
            asked->size(), [reply = std::move(reply), limit = request.limit](auto parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                reply(merge_facets(std::move(*parts), limit));
            });
        request = shard_facet_request(std::move(request), asked->size());
        std::size_t index = 0;
        for (const auto id : *asked)
            routes->answering(id, options)
                .facet(routes->asked(id, options, request), options, gather->part(index++));
    }

    void clean_up(ShardId shard, WriteOptions options, Reply<model::UpdateResult> reply) override {
        const auto routes = this->routes();
        const auto copy = routes->here.find(shard);
        if (copy == routes->here.end()) return reply(not_here(shard));
        if (!routes->keyed.may_clean_up(shard)) {
            return reply(Error{ErrorCode::kBadRequest,
                               fmt::format("points are being copied to other shards of the "
                                           "collection: shard {} is to be cleaned up after that",
                                           shard.value)});
        }
        // What it looks at by these keys is not removed once they have changed.
        options.routing_version = routes->version();
        ShardCleanup::run(
            {copy->second, routes->all.at(shard),
             [keyed = routes->keyed, shard](const auto& id) { return keyed.owns(shard, id); },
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
                    if (!routes->keyed.serves(id)) (*parts)[i].points = 0;  // others count them
                    if (!routes->keyed.serves(id)) (*parts)[i].failure.clear();
                    add(sum, id, (*parts)[i]);
                }
                reply(std::move(sum));
            });
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            auto part = gather->part(index++);
            if (routes->is_here(id)) {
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
        return routes()->keyed.has_key(key);
    }

    std::shared_ptr<const model::StrictMode> strict_mode() const override {
        return *strict_mode_.read();
    }

    void sizes(Deadline deadline, Reply<model::StoredSizes> reply) override {
        using Part = std::optional<model::StoredSizes>;  // none: cannot be asked
        const auto routes = this->routes();
        auto gather = Gather<Part>::make(
            routes->all.size(),
            [reply = std::move(reply)](Result<std::vector<Part>> parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                model::StoredSizes sum;
                std::size_t asked = 0;
                for (const auto& part : *parts) {
                    if (!part) continue;
                    ++asked;
                    sum.points += part->points;
                    sum.vector_bytes += part->vector_bytes;
                    sum.payload_bytes += part->payload_bytes;
                }
                // The others hold about as much.
                if (asked > 0) {
                    sum.points = sum.points * parts->size() / asked;
                    sum.vector_bytes = sum.vector_bytes * parts->size() / asked;
                    sum.payload_bytes = sum.payload_bytes * parts->size() / asked;
                }
                reply(sum);
            });
        std::size_t index = 0;
        for (const auto& [id, client] : routes->all) {
            client->sizes({deadline}, [part = gather->part(index++), here = routes->is_here(id)](
                                          Result<model::StoredSizes> sizes) mutable {
                if (sizes.ok()) {
                    part(Part(*sizes));
                } else if (!here && is_unreachable_error(sizes.error())) {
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
            routes->here.size(),
            [reply = std::move(reply)](Result<std::vector<model::MemoryReport>> parts) mutable {
                if (!parts.ok()) return reply(std::move(parts).error());
                model::MemoryReport sum;
                for (const auto& part : *parts)
                    sum.add(part);
                reply(std::move(sum));
            });
        std::size_t index = 0;
        for (const auto& [id, local] : routes->here)
            local->memory(deadline, gather->part(index++));
    }

    void set_config(const model::CollectionConfig& config) override {
        const std::lock_guard one(placing_);
        *config_.lock() = std::make_shared<const model::CollectionConfig>(config);
        *strict_mode_.lock() = strict_mode_of(config);
        const auto now = routes();
        for (const auto& [id, local] : now->here)
            local->set_config(config);
    }

    void set_field_indexes(const FieldSchemas& fields) override {
        const std::lock_guard one(placing_);
        *fields_.lock() = fields;
        if (options_.watch) options_.watch->set_indexes(fields);
        const auto now = routes();
        for (const auto& [id, local] : now->here)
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
            client->when_indexed(path, schema, deadline,
                                 [part = gather->part(index++), client = client,
                                  here = routes->is_here(id)](Result<OpSeq> built) mutable {
                                     if (!built.ok() && (here || !is_unreachable_error(built.error()))) {
                                         return part(std::move(built).error());
                                     }
                                     // One that is away builds the index when it is back.
                                     const bool away = !built.ok() &&
                                                       built.error().code != ErrorCode::kTimeout &&
                                                       !client->usable().ok();
                                     part(built.ok() || away ? Part::kBuilt : Part::kUnknown);
                                 });
        }
    }

    void place(ShardLayout layout) override {
        const std::lock_guard one(placing_);
        const auto before = routes();
        const auto lost = layout.lost;
        const auto now = make_routes(std::move(layout), before->here);
        replace_routes(now);
        for (const auto& [id, local] : before->here) {
            if (!now->here.contains(id)) local->stop();
        }
        // Its files may go: should it come back, it is made anew.
        for (const auto* routes : {before.get(), now.get()}) {
            for (const auto id : routes->ids) {
                const bool stays = now->here.contains(id) || now->closed.contains(id);
                if (!stays && !lost.contains(id)) forget_made(id);
            }
        }
    }

    std::set<ShardId> local_shards() const override {
        std::set<ShardId> ids;
        const auto now = routes();
        for (const auto& [id, local] : now->here)
            ids.insert(id);
        return ids;
    }

    Result<shard::SnapshotFileList> snapshot(ShardId shard, const std::string& directory,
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
            auto home = home_of(id);
            if (const auto at = epochs.find(id); at != epochs.end()) home.epoch = at->second;
            QD_TRY(shard::prepare_snapshot(directory, home, check_cancelled));
        }
        return {};
    }

    Status restore(const ShardDirectories& snapshots, const std::function<Status()>& agree) override {
        auto exchanged = exchange(snapshots, agree);
        for (const auto& [id, directory] : snapshots) {
            QD_ASSIGN(const auto local, local_shard(id));
            // The new files, or the old ones again: other copies wait for it.
            const auto opened = local->open();
            // It was opened once before; who asks for it next tries again.
            if (!opened.ok()) {
                log_warn("collection", "not_opened", "collection={} shard={} error={:?}",
                         options_.name, id.value, describe(opened.error()));
            }
        }
        return exchanged;
    }

    Status add_restored_shards(const ShardDirectories& snapshots) override {
        const std::lock_guard one(placing_);
        if (closed_) return collection_closing();
        for (const auto& [id, directory] : snapshots) {
            if (!routes()->here.contains(id)) continue;
            return Error{ErrorCode::kUnavailable,
                         fmt::format("shard {} has just come here", id.value)};
        }
        return shard::install_snapshots(prepared(snapshots));
    }

    Status install(ShardId shard, const std::string& snapshot, const replication::SnapshotPosition& mark,
                   const std::function<Status()>& check_cancelled) override {
        QD_ASSIGN(const auto local, local_shard(shard));
        auto home = home_of(shard);
        home.new_incarnation = false;
        QD_TRY(shard::prepare_snapshot(snapshot, home, check_cancelled));
        return local->install(snapshot, mark, home);
    }

    std::shared_ptr<ShardClient> here(ShardId shard) const override {
        const auto now = routes();
        if (const auto found = now->here.find(shard); found != now->here.end())
            return found->second;
        const auto closed = now->closed.find(shard);
        return closed == now->closed.end() ? nullptr : closed->second;
    }

    std::shared_ptr<ShardClient> shard(ShardId shard) const override {
        const auto now = routes();
        const auto found = now->all.find(shard);
        return found == now->all.end() ? nullptr : found->second;
    }

    bool stale_writes_drained(ShardId shard, std::uint64_t keys_version) const override {
        const auto now = routes();
        const auto found = now->here.find(shard);
        return found != now->here.end() && found->second->fence().stale_writes_drained(keys_version);
    }

    RoutingVersions routing_versions() const override {
        RoutingVersions keys;
        const auto former = former_.lock();
        keys.newest = keys.oldest = routes()->keys_version;
        for (const auto& [version, routes] : *former) {
            if (!routes.expired()) keys.oldest = std::min(keys.oldest, version);
        }
        return keys;
    }

    std::shared_ptr<ShardReplica> replica(ShardId shard) const override {
        const auto now = routes();
        const auto found = now->here.find(shard);
        return found == now->here.end() ? nullptr : found->second;
    }

    Status open(const std::function<Status()>& check_cancelled) override {
        const auto now = routes();
        BoundedTasks opening(*options_.shard.writers, options_.open_concurrency);
        for (const auto& [id, local] : now->here) {
            auto going = check_cancelled();
            if (going.ok()) going = opening.error();
            if (!going.ok()) {
                ignore_result(opening.wait(), "the first error is told");
                return going;
            }
            opening.start([local = local] {
                const auto opened = local->open();
                return opened.ok() ? Status() : Status(opened.error());
            });
        }
        return opening.wait();
    }

    void stop() override {
        const std::lock_guard one(placing_);
        closed_ = true;
        const auto now = routes();
        for (const auto& [id, local] : now->here)
            local->stop();
    }

    void abandon() override {
        const std::lock_guard one(placing_);
        closed_ = true;
        const auto now = routes();
        for (const auto& [id, local] : now->here)
            local->abandon();
        // Before the folder: what is left of it then is not taken for a damaged collection.
        const auto cleared = made_->clear();
        if (cleared.ok()) return;
        log_warn("collection", "record", "folder={} error={:?}", options_.directory,
                 describe(cleared.error()));
    }

  private:
    /// Other peers may be told of it then: those that do not know it cannot have the collection.
    [[nodiscard]] bool hides_points() const {
        return config()->optimizers.prevent_unoptimized.value_or(false);
    }
    using LocalShards = std::map<ShardId, std::shared_ptr<LocalShard>>;
    /// Who answers for each shard. Immutable; requests keep the one they began with.
    struct Routes {
        std::map<ShardId, std::shared_ptr<ShardClient>> all;
        std::vector<ShardId> ids;  // of all, in ascending order
        ShardMap keyed;
        std::uint64_t keys_version = 0;
        std::map<ShardId, std::uint64_t> min_keys_version;
        LocalShards here;
        std::map<ShardId, std::shared_ptr<ShardClient>> closed;

        /// By which writes say that they were routed: 0 would be let in always.
        [[nodiscard]] std::uint64_t version() const {
            return std::max<std::uint64_t>(keys_version, 1);
        }
        /// The request as one shard gets it, which may have points that others answer for.
        template <typename Request>
        [[nodiscard]] Request own(ShardId id, Request request) const {
            if (auto own = keyed.ownership_filter(id)) {
                if (!request.filter) request.filter.emplace();
                request.filter->must.emplace_back(model::SubFilter{std::move(own)});
            }
            return request;
        }
        template <typename Request>
        [[nodiscard]] Request asked(ShardId id, const ReadOptions& options,
                                    const Request& request) const {
            return options.local_replica ? request : own(id, request);
        }
        [[nodiscard]] ShardClient& at(ShardId id) const { return *all.at(id); }
        [[nodiscard]] ShardClient& only() const { return *all.begin()->second; }
        [[nodiscard]] Result<std::vector<ShardId>> for_read(const ReadOptions& options) const {
            if (!options.local_replica) return keyed.for_read(options.shard_key);
            if (!here.contains(*options.local_replica)) return not_here(*options.local_replica);
            return std::vector{*options.local_replica};
        }
        [[nodiscard]] Result<std::map<ShardId, std::vector<model::PointId>>> owners(
            const ReadOptions& options, const std::vector<model::PointId>& points) const {
            if (!options.local_replica) return keyed.owners(options.shard_key, points);
            if (!here.contains(*options.local_replica)) return not_here(*options.local_replica);
            return std::map<ShardId, std::vector<model::PointId>>{{*options.local_replica, points}};
        }
        /// REQUIRES: `id` is of the two above.
        [[nodiscard]] ShardClient& answering(ShardId id, const ReadOptions& options) const {
            return options.local_replica ? *here.at(id) : at(id);
        }
        /// Whether the one here answers for it.
        [[nodiscard]] bool is_here(ShardId id) const {
            const auto found = here.find(id);
            return found != here.end() && found->second == all.at(id);
        }
    };
    using RoutesPtr = std::shared_ptr<const Routes>;

    [[nodiscard]] RoutesPtr routes() const { return *routes_.read(); }

    /// REQUIRES: `placing_` is locked.
    void replace_routes(const RoutesPtr& now) {
        const auto former = former_.lock();
        const auto place = routes_.lock();
        std::erase_if(*former, [](const auto& one) { return one.second.expired(); });
        former->emplace_back((*place)->keys_version, *place);
        *place = now;
    }

    /// `reply`, which lets go of the routes that its request went by: see routing_versions().
    template <typename T>
    static Reply<T> keeping(RoutesPtr routes, Reply<T> reply) {
        return [routes = std::move(routes), reply = std::move(reply)](Result<T> result) mutable {
            routes.reset();
            reply(std::move(result));
        };
    }

    Result<std::shared_ptr<LocalShard>> local_shard(ShardId id) const {
        const auto now = routes();
        const auto found = now->here.find(id);
        if (found != now->here.end()) return found->second;
        return not_here(id);
    }

    [[nodiscard]] shard::SnapshotTarget home_of(ShardId id) const {
        shard::SnapshotTarget home;
        home.directory = fmt::format("{}/{}", options_.directory, id.value);
        home.id = id;
        home.made = made_;
        home.config = *config();
        home.schema = schema();
        home.shared = options_.shard.shared;
        return home;
    }

    [[nodiscard]] std::vector<shard::PreparedSnapshot> prepared(
        const ShardDirectories& snapshots) const {
        std::vector<shard::PreparedSnapshot> all;
        for (const auto& [id, directory] : snapshots)
            all.push_back({directory, home_of(id)});
        return all;
    }

    /// REQUIRES: the snapshots are prepared.
    Status exchange(const ShardDirectories& snapshots, const std::function<Status()>& agree) {
        const std::lock_guard one(placing_);
        if (closed_) return collection_closing();
        const auto before = routes();
        for (const auto& [id, directory] : snapshots)
            QD_TRY(local_shard(id));  // it may have gone meanwhile
        for (const auto& [id, directory] : snapshots)
            before->here.at(id)->stop();
        auto status = shard::install_snapshots(prepared(snapshots), agree);
        // Both ways what is in the folders now is opened anew.
        auto now = std::make_shared<Routes>(*before);
        for (const auto& [id, directory] : snapshots) {
            const auto old = before->here.at(id);
            const auto fresh = make_local_collection(id, false);
            fence(*fresh, id, before->min_keys_version);
            now->here[id] = fresh;
            if (now->all.at(id) == old) now->all[id] = fresh;
        }
        replace_routes(now);
        return status;
    }

    /// Shards that were here before and still are stay as they are.
    RoutesPtr make_routes(ShardLayout layout, const LocalShards& before) const {
        auto made = std::make_shared<Routes>();
        made->all = std::move(layout.clients);
        for (const auto id : layout.here) {
            const auto known = before.find(id);
            auto local = known != before.end() ? known->second
                                               : make_local_collection(id, layout.must_exist.contains(id));
            made->here.emplace(id, local);
            made->all.emplace(id, std::move(local));  // where no client is given
        }
        made->closed = std::move(layout.closed);
        made->all.insert(made->closed.begin(), made->closed.end());  // as above
        for (const auto& [id, client] : made->all)
            made->ids.push_back(id);
        for (const auto id : layout.lost)
            layout.uses[id] = ShardAvailability::kLost;
        made->keyed = ShardMap(made->ids, std::move(layout.keys),
                                  config()->params.custom_sharding, layout.uses, layout.ring);
        made->keys_version = layout.keys_version;
        made->min_keys_version = std::move(layout.min_keys_version);
        for (const auto& [id, local] : made->here)
            fence(*local, id, made->min_keys_version);
        return made;
    }

    static void fence(LocalShard& local, ShardId id,
                      const std::map<ShardId, std::uint64_t>& min_keys_version) {
        const auto from = min_keys_version.find(id);
        if (from != min_keys_version.end()) local.fence().reject_older(from->second);
    }

    void forget_made(ShardId id) const {
        const auto removed = made_->remove(id);
        if (removed.ok()) return;
        log_warn("collection", "record", "folder={} error={:?}", options_.directory,
                 describe(removed.error()));
    }

    [[nodiscard]] std::shared_ptr<LocalShard> make_local_collection(ShardId id, bool must_exist) const {
        auto shard = options_.shard;
        shard.directory = fmt::format("{}/{}", options_.directory, id.value);
        shard.id = id;
        shard.made = made_;
        shard.must_exist = shard.must_exist || must_exist;
        shard.config = *config();
        shard.schema = schema();
        LocalShard::Replication replication;
        if (options_.replication)
            replication = [ask = options_.replication, id] { return ask(id); };
        return std::make_shared<LocalShard>(std::move(shard), std::move(replication),
                                            *options_.searchers, options_.open_shards,
                                            options_.watch);
    }

    CollectionOptions options_;
    const std::shared_ptr<shard::ShardRegistry> made_;
    Guarded<std::shared_ptr<const model::CollectionConfig>> config_;
    Guarded<std::shared_ptr<const model::StrictMode>> strict_mode_;  // null while off
    Guarded<FieldSchemas> fields_;
    std::mutex placing_;   // one change of the shards here at a time
    bool closed_ = false;  // under `placing_`
    Guarded<RoutesPtr> routes_;
    /// Those before, while requests go by them, and their versions of keys. Locked before
    /// `routes_`.
    mutable Guarded<std::vector<std::pair<std::uint64_t, std::weak_ptr<const Routes>>>> former_;
};

}  // namespace

std::shared_ptr<Collection> Collection::make(CollectionOptions options) {
    return std::make_shared<ShardedCollection>(std::move(options));
}

}  // namespace qdrantd::collection
