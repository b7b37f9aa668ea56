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
/// Only an update request accepts these parameters.
constexpr std::array<std::string_view, 2> kUpdateOnlyParameters = {"read_fan_out_factor",
                                                                   "read_fan_out_delay_ms"};

/// Copies the named fields. Returns true if `from` has any of them.
bool add_fields(JsonObjectBuilder& out, const Json& from, Names names) {
    bool added = false;
    for (const auto name : names) {
        const auto value = from[name];
        if (!value.given()) continue;
        out.add_json(name, value.dump());
        added = true;
    }
    return added;
}

struct VectorConfigs {
    JsonObjectBuilder dense, sparse;
    bool has_dense = false, has_sparse = false;
};

std::string dense_config(std::size_t size, std::string_view distance, bool is_multivector) {
    JsonObjectBuilder params;
    params.add("size", std::uint64_t{size}).add("distance", distance);
    if (is_multivector) params.add_json("multivector_config", R"({"comparator":"max_sim"})");
    return params.done();
}

/// Adds the configuration for one sample vector. `name` is empty for the unnamed vector.
Status add_vector_config(VectorConfigs& configs, const std::string& name, const Json& vector,
                         std::string_view distance, std::string& unnamed) {
    const auto elements = vector.items();
    if (vector["indices"].given() || vector["model"].text() == kBm25) {
        if (name.empty())
            return Error{ErrorCode::kBadInput, "sparse vectors must be named; pass --vector-name"};
        configs.has_sparse = true;
        configs.sparse.add_json(name, vector["indices"].given() ? "{}" : R"({"modifier":"idf"})");
        return {};
    }
    if (elements.empty()) {
        return Error{ErrorCode::kBadInput,
                     "the collection does not exist, and its dimensions depend on the model; "
                     "create it first with `qdrantd collections create`"};
    }
    const bool is_multivector = elements.front().is_array();
    const auto params =
        dense_config(is_multivector ? elements.front().items().size() : elements.size(), distance,
                     is_multivector);
    if (name.empty()) {
        unnamed = params;
    } else {
        configs.has_dense = true;
        configs.dense.add_json(name, params);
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
    // The field is `optimizer_config` in the response, but `optimizers_config` in the request.
    const auto optimizers = config["optimizer_config"];
    if (optimizers.given()) create.add_json("optimizers_config", optimizers.dump());
    JsonObjectBuilder indexes;
    for (const auto& [field, schema] : info["result"]["payload_schema"].members()) {
        const auto parameters = schema["params"];
        indexes.add_json(field, (parameters.given() ? parameters : schema["data_type"]).dump());
    }
    JsonObjectBuilder spec;
    spec.add_json("create", create.done()).add_json("indexes", indexes.done());
    JsonObjectBuilder update_params;
    if (add_fields(update_params, config["params"], kUpdateOnlyParameters))
        spec.add_json("change",
                      JsonObjectBuilder().add_json("params", update_params.done()).done());
    if (config["params"]["sharding_method"].text() == "custom") {
        QD_ASSIGN(const auto shards, server.get(collection_path(name) + "/shards"));
        std::vector<std::string> keys;
        for (const auto& entry : shards["result"]["shard_keys"].items())
            keys.push_back(entry["key"].dump());
        spec.add_json("shard_keys", json_array(keys));
    }
    return spec.done();
}

Result<std::string> infer_collection_spec(const Json& point, std::string_view distance) {
    VectorConfigs configs;
    std::string unnamed;
    const auto vector = point["vector"];
    const bool named = vector.is_object() && !vector["indices"].given() && !vector["model"].given();
    if (named) {
        for (const auto& [name, entry] : vector.members())
            QD_TRY(add_vector_config(configs, name, entry, distance, unnamed));
    } else {
        QD_TRY(add_vector_config(configs, "", vector, distance, unnamed));
    }
    if (unnamed.empty() && !configs.has_dense && !configs.has_sparse) {
        return Error{ErrorCode::kBadInput,
                     "the collection does not exist, and the first point has no vector to infer "
                     "its configuration from; create it first with `qdrantd collections create`"};
    }
    JsonObjectBuilder create;
    create.add_json("vectors", unnamed.empty() ? configs.dense.done() : unnamed);
    if (configs.has_sparse) create.add_json("sparse_vectors", configs.sparse.done());
    return JsonObjectBuilder().add_json("create", create.done()).done();
}

Status create_collection_from_spec(RestClient& server, const std::string& name, const Json& spec) {
    QD_TRY(server.put(collection_path(name), spec["create"].dump()));
    if (spec["change"].given())
        QD_TRY(server.call("PATCH", collection_path(name), spec["change"].dump()));
    for (const auto& key : spec["shard_keys"].items()) {
        QD_TRY(server.put(collection_path(name) + "/shards",
                          JsonObjectBuilder().add_json("shard_key", key.dump()).done()));
    }
    for (const auto& [field, schema] : spec["indexes"].members()) {
        const auto body = JsonObjectBuilder()
                              .add("field_name", field)
                              .add_json("field_schema", schema.dump())
                              .done();
        QD_TRY(server.put(collection_path(name) + "/index?wait=true", body));
    }
    return {};
}

Result<bool> collection_exists(RestClient& server, const std::string& name) {
    QD_ASSIGN(const auto response, server.get(collection_path(name) + "/exists"));
    return response["result"]["exists"].boolean();
}

Result<std::uint64_t> count_points(RestClient& server, const std::string& name,
                                   std::string_view filter) {
    JsonObjectBuilder body;
    body.add("exact", true);
    if (!filter.empty()) body.add_json("filter", filter);
    QD_ASSIGN(const auto response,
              server.post(collection_path(name) + "/points/count", body.done()));
    return static_cast<std::uint64_t>(response["result"]["count"].integer());
}

}  // namespace qdrantd::cli
