// SPDX-License-Identifier: Apache-2.0
#include "cli/client/collection_spec.hpp"

#include <array>
#include <span>

#include <fmt/format.h>

namespace qdrantd::cli {

namespace {

constexpr std::string_view kBm25 = "qdrant/bm25";

using Names = std::span<const std::string_view>;
constexpr std::array<std::string_view, 9> kParameters = {"vectors",
                                                         "sparse_vectors",
                                                         "shard_number",
                                                         "sharding_method",
                                                         "replication_factor",
                                                         "write_consistency_factor",
                                                         "on_disk_payload",
                                                         "payload",
                                                         "id_tracker"};
constexpr std::array<std::string_view, 5> kConfigurations = {
    "hnsw_config", "wal_config", "quantization_config", "strict_mode_config", "metadata"};
/// Taken by a change only.
constexpr std::array<std::string_view, 2> kLaterParameters = {"read_fan_out_factor",
                                                              "read_fan_out_delay_ms"};

/// True where `from` has any of them.
bool add_fields(JsonObjectBuilder& out, const Json& from, Names names) {
    bool some = false;
    for (const auto name : names) {
        const auto value = from[name];
        if (!value.given()) continue;
        out.add_json(name, value.dump());
        some = true;
    }
    return some;
}

struct VectorKinds {
    JsonObjectBuilder dense, sparse;
    bool has_dense = false, has_sparse = false;
};

std::string dense_kind(std::size_t size, std::string_view distance, bool several) {
    JsonObjectBuilder kind;
    kind.add("size", std::uint64_t{size}).add("distance", distance);
    if (several) kind.add_json("multivector_config", R"({"comparator":"max_sim"})");
    return kind.done();
}

/// Of one vector as JSON; `name` is empty for the one without a name.
Status add_kind(VectorKinds& kinds, const std::string& name, const Json& vector,
                std::string_view distance, std::string& unnamed) {
    const auto numbers = vector.items();
    if (vector["indices"].given() || vector["model"].text() == kBm25) {
        if (name.empty())
            return Error{ErrorCode::kBadInput,
                         "sparse vectors have a name; give one with --vector-name"};
        kinds.has_sparse = true;
        kinds.sparse.add_json(name, vector["indices"].given() ? "{}" : R"({"modifier":"idf"})");
        return {};
    }
    if (numbers.empty()) {
        return Error{ErrorCode::kBadInput,
                     "the collection is not there, and only its model knows how long the vectors "
                     "are; make it first with `qdrantd collections create`"};
    }
    const bool several = numbers.front().is_array();
    const auto kind =
        dense_kind(several ? numbers.front().items().size() : numbers.size(), distance, several);
    if (name.empty()) {
        unnamed = kind;
    } else {
        kinds.has_dense = true;
        kinds.dense.add_json(name, kind);
    }
    return {};
}

}  // namespace

Result<std::string> fetch_collection_spec(RestClient& server, const std::string& name) {
    QD_ASSIGN(const auto info, server.get(collection_path(name)));
    const auto config = info["result"]["config"];
    JsonObjectBuilder create;
    add_fields(create, config["params"], kParameters);
    add_fields(create, config, kConfigurations);
    // It is asked for by another name than it is told by.
    const auto optimizers = config["optimizer_config"];
    if (optimizers.given()) create.add_json("optimizers_config", optimizers.dump());
    JsonObjectBuilder indexes;
    for (const auto& [field, schema] : info["result"]["payload_schema"].members()) {
        const auto parameters = schema["params"];
        indexes.add_json(field, (parameters.given() ? parameters : schema["data_type"]).dump());
    }
    JsonObjectBuilder recipe;
    recipe.add_json("create", create.done()).add_json("indexes", indexes.done());
    JsonObjectBuilder later;
    if (add_fields(later, config["params"], kLaterParameters))
        recipe.add_json("change", JsonObjectBuilder().add_json("params", later.done()).done());
    if (config["params"]["sharding_method"].text() == "custom") {
        QD_ASSIGN(const auto shards, server.get(collection_path(name) + "/shards"));
        std::vector<std::string> keys;
        for (const auto& one : shards["result"]["shard_keys"].items())
            keys.push_back(one["key"].dump());
        recipe.add_json("shard_keys", json_array(keys));
    }
    return recipe.done();
}

Result<std::string> infer_collection_spec(const Json& point, std::string_view distance) {
    VectorKinds kinds;
    std::string unnamed;
    const auto vector = point["vector"];
    const bool named = vector.is_object() && !vector["indices"].given() && !vector["model"].given();
    if (named) {
        for (const auto& [name, one] : vector.members())
            QD_TRY(add_kind(kinds, name, one, distance, unnamed));
    } else {
        QD_TRY(add_kind(kinds, "", vector, distance, unnamed));
    }
    if (unnamed.empty() && !kinds.has_dense && !kinds.has_sparse) {
        return Error{ErrorCode::kBadInput,
                     "the collection is not there, and the first point has no vector to make it "
                     "for; make it first with `qdrantd collections create`"};
    }
    JsonObjectBuilder create;
    create.add_json("vectors", unnamed.empty() ? kinds.dense.done() : unnamed);
    if (kinds.has_sparse) create.add_json("sparse_vectors", kinds.sparse.done());
    return JsonObjectBuilder().add_json("create", create.done()).done();
}

Status create_collection_from_spec(RestClient& server, const std::string& name, const Json& recipe) {
    QD_TRY(server.put(collection_path(name), recipe["create"].dump()));
    if (recipe["change"].given())
        QD_TRY(server.call("PATCH", collection_path(name), recipe["change"].dump()));
    for (const auto& key : recipe["shard_keys"].items()) {
        QD_TRY(server.put(collection_path(name) + "/shards",
                          JsonObjectBuilder().add_json("shard_key", key.dump()).done()));
    }
    for (const auto& [field, schema] : recipe["indexes"].members()) {
        const auto body =
            JsonObjectBuilder().add("field_name", field).add_json("field_schema", schema.dump()).done();
        QD_TRY(server.put(collection_path(name) + "/index?wait=true", body));
    }
    return {};
}

Result<bool> collection_exists(RestClient& server, const std::string& name) {
    QD_ASSIGN(const auto answer, server.get(collection_path(name) + "/exists"));
    return answer["result"]["exists"].boolean();
}

Result<std::uint64_t> count_points(RestClient& server, const std::string& name,
                                   std::string_view filter) {
    JsonObjectBuilder body;
    body.add("exact", true);
    if (!filter.empty()) body.add_json("filter", filter);
    QD_ASSIGN(const auto answer, server.post(collection_path(name) + "/points/count", body.done()));
    return static_cast<std::uint64_t>(answer["result"]["count"].integer());
}

}  // namespace qdrantd::cli
