// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/query_lookups.hpp"

#include <algorithm>
#include <map>
#include <unordered_map>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/query/references.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "cluster/requests/read_options.hpp"

namespace qdrantd::cluster {

namespace {

using Records = std::vector<model::Record>;

/// What an id refers to.
struct Example {
    std::optional<model::VectorValue> vector;  // from the first of `points` that has it
    std::vector<model::PointKey> points;       // several if the id exists under several shard keys
};

/// One retrieve request to one collection.
struct Lookup {
    CollectionRegistry::CollectionPtr target;
    collection::ReadOptions options;
    std::string vector;
    std::vector<model::PointId> ids;  // deduplicated before the request
    std::unordered_map<model::PointId, Example> found;
    bool is_searched = false;  // `target` is the searched collection, under any of its names
};

/// The location of the vectors that a stage's point ids refer to.
struct Source {
    std::string collection;
    std::string vector;
    model::ShardKeySelector keys;
};

std::string lookup_key_of(const Source& source) {
    std::string lookup_key = fmt::format("{}\n{}\n", source.collection, source.vector);
    for (const auto& key : source.keys.keys)
        lookup_key += model::to_string(key) + ",";
    if (source.keys.fallback) lookup_key += "/" + model::to_string(*source.keys.fallback);
    return lookup_key;
}

Error missing_vector(const std::string& name) {
    return {ErrorCode::kNotFound, fmt::format("Vector with name \"{}\" for point not found", name)};
}

/// The legacy endpoints skip examples that lack the vector.
bool may_lack_vectors(const model::Query& query, const model::QueryStage& stage) {
    return query.lenient_examples && (std::holds_alternative<model::RecommendInput>(*stage.query) ||
                                      std::holds_alternative<model::DiscoverInput>(*stage.query));
}

/// Each mention of a point id becomes a copy of its vector, so a small request could otherwise take
/// any amount of memory. The copies count towards the limit of the response. `reservation` may be
/// null.
Status reserve_example(ResponseReservation* reservation, const model::VectorInput& input) {
    const auto* vector = std::get_if<model::VectorValue>(&input);
    if (reservation == nullptr || vector == nullptr) return {};
    auto reserved = reservation->take(shard::vector_bytes(*vector));
    if (reserved.ok() || reserved.error().code != ErrorCode::kBadRequest) return reserved;
    return Error{ErrorCode::kBadRequest,
                 "the vectors of the points that the request refers to take too much memory; use "
                 "fewer examples or split the batch"};
}

class LookupRun : public std::enable_shared_from_this<LookupRun> {
  public:
    LookupRun(const CollectionRegistry& registry, std::string name,
              std::vector<model::Query> queries, const ReadContext& context,
              Reply<ResolvedQueries> reply)
        : registry_(registry), name_(std::move(name)), context_(context), reply_(std::move(reply)) {
        resolved_.queries = std::move(queries);
        resolved_.excluded_points.resize(resolved_.queries.size());
    }

    void start() {
        for (std::size_t i = 0; i < resolved_.queries.size(); ++i) {
            auto collected = collect(i);
            if (!collected.ok()) return reply_(std::move(collected).error());
        }
        if (lookups_.empty()) return reply_(std::move(resolved_));
        for (auto& [lookup_key, lookup] : lookups_) {
            make_unique(lookup.ids);
            order_.push_back(&lookup);
        }
        const auto self = shared_from_this();
        FanOut<Records>::run(
            order_.size(),
            [self](std::size_t index, Reply<Records> reply) {
                const auto& lookup = *self->order_[index];
                model::RetrieveRequest request;
                request.ids = lookup.ids;
                request.with_vector = {model::VectorSelector::Kind::kNames, {lookup.vector}};
                lookup.target->retrieve(std::move(request), lookup.options, std::move(reply));
            },
            [self](Result<std::vector<Records>> records) { self->finish(std::move(records)); });
    }

  private:
    static void make_unique(std::vector<model::PointId>& ids) {
        std::sort(ids.begin(), ids.end());
        ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    }

    [[nodiscard]] Source source_of(std::size_t index, const model::QueryStage& stage) const {
        if (!stage.lookup_from) return {name_, stage.using_vector, keys_at(context_.keys, index)};
        // The legacy endpoints default to the unnamed vector of another collection.
        const bool lenient = resolved_.queries[index].lenient_examples;
        const auto& from = *stage.lookup_from;
        return {from.collection, from.vector.value_or(lenient ? "" : stage.using_vector),
                from.shard_key};
    }

    Status collect(std::size_t index) {
        auto& root = resolved_.queries[index].root;
        // A collection must exist even if no id is looked up in it.
        const auto check_exists = [this](const model::QueryStage& stage) -> Status {
            if (!stage.lookup_from) return {};
            auto found =
                find_for_lookup(registry_, *context_.caller, stage.lookup_from->collection);
            return found.ok() ? Status() : std::move(found).error();
        };
        QD_TRY(query::for_each_stage(root, check_exists));
        const auto add_id = [&](const model::QueryStage& stage,
                                model::VectorInput& input) -> Status {
            const auto* id = std::get_if<model::PointId>(&input);
            if (id == nullptr) return {};
            QD_ASSIGN(auto* lookup,
                      lookup_in(source_of(index, stage), stage.lookup_from.has_value()));
            lookup->ids.push_back(*id);
            return {};
        };
        return query::for_each_input(root, add_id);
    }

    Result<Lookup*> lookup_in(const Source& source, bool by_lookup_from) {
        auto& lookup = lookups_[lookup_key_of(source)];
        if (lookup.target) return &lookup;
        QD_ASSIGN(lookup.target, registry_.find(source.collection));
        auto valid =
            model::validate_vector_selector(lookup.target->config()->params,
                                            {model::VectorSelector::Kind::kNames, {source.vector}});
        if (!valid.ok()) return by_lookup_from ? missing_vector(source.vector) : valid.error();
        lookup.is_searched = registry_.resolve(source.collection) == registry_.resolve(name_);
        lookup.options = read_options(*lookup.target, context_, "examples");
        lookup.options.shard_key = source.keys;
        lookup.vector = source.vector;
        return &lookup;
    }

    void finish(Result<std::vector<Records>> records) {
        if (!records.ok()) return reply_(std::move(records).error());
        for (std::size_t i = 0; i < order_.size(); ++i) {
            for (auto& record : (*records)[i]) {
                const auto* vector = record.vectors
                                         ? model::find_vector(*record.vectors, order_[i]->vector)
                                         : nullptr;
                auto& found = order_[i]->found[record.id];
                found.points.push_back(model::point_key(record));
                if (vector != nullptr && !found.vector) found.vector = *vector;
            }
        }
        for (std::size_t i = 0; i < resolved_.queries.size(); ++i) {
            auto replaced = replace(i);
            if (!replaced.ok()) return reply_(std::move(replaced).error());
        }
        reply_(std::move(resolved_));
    }

    Status replace(std::size_t index) {
        auto& request = resolved_.queries[index];
        const auto substitute = [&](const model::QueryStage& stage,
                                    model::VectorInput& input) -> Status {
            const auto* id = std::get_if<model::PointId>(&input);
            if (id == nullptr) return {};
            const auto& lookup = lookups_.at(lookup_key_of(source_of(index, stage)));
            const auto found = lookup.found.find(*id);
            if (found == lookup.found.end()) {
                return Error{ErrorCode::kNotFound,
                             fmt::format("No point with id {} found", id->to_string())};
            }
            const auto& example = found->second;
            if (lookup.is_searched) {
                auto& excluded_points = resolved_.excluded_points[index];
                excluded_points.insert(excluded_points.end(), example.points.begin(),
                                       example.points.end());
            }
            if (example.vector) {
                input = *example.vector;
                return {};
            }
            if (may_lack_vectors(request, stage)) return {};
            return missing_vector(lookup.vector);
        };
        const auto substitute_within_limit = [&](const model::QueryStage& stage,
                                                 model::VectorInput& input) -> Status {
            if (!std::holds_alternative<model::PointId>(input)) return {};
            QD_TRY(substitute(stage, input));
            return reserve_example(context_.reservation.get(), input);
        };
        QD_TRY(query::for_each_input(request.root, substitute_within_limit));
        if (request.lenient_examples) query::drop_unresolved_ids(request.root);
        return {};
    }

    const CollectionRegistry& registry_;
    const std::string name_;
    const ReadContext context_;
    Reply<ResolvedQueries> reply_;
    ResolvedQueries resolved_;
    std::map<std::string, Lookup> lookups_;
    std::vector<Lookup*> order_;  // points into `lookups_`
};

}  // namespace

Result<CollectionRegistry::CollectionPtr> find_for_lookup(const CollectionRegistry& registry,
                                                          const access::Caller& caller,
                                                          const std::string& name) {
    QD_TRY(access::check(caller, access::Permission::kRead, name));
    auto found = registry.find(name);
    if (!found.ok() && found.error().code == ErrorCode::kNotFound)
        found.error().message = fmt::format("Collection {} not found", name);
    return found;
}

void look_up_vectors(const CollectionRegistry& registry, const std::string& name,
                     std::vector<model::Query> queries, const ReadContext& context,
                     Reply<ResolvedQueries> reply) {
    std::make_shared<LookupRun>(registry, name, std::move(queries), context, std::move(reply))
        ->start();
}

}  // namespace qdrantd::cluster
