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

/// Adds the named fields of `from` to the open object.
void copy_fields(JsonWriter& out, const Json& from, Names names) {
    for (const auto name : names) {
        if (const auto value = from[name]; value.given()) out.member(name, RawJson{value.dump()});
    }
}

std::string in_braces(const JsonWriter& members) { return fmt::format("{{{}}}", members.text()); }

/// The members of `vectors` and `sparse_vectors`, without braces.
struct VectorConfigs {
    JsonWriter dense, sparse;
};

/// Adds the configuration for one sample vector. `name` is empty for the unnamed vector.
Status add_vector_config(VectorConfigs& configs, const std::string& name, const Json& vector,
                         std::string_view distance, std::string& unnamed) {
    const auto elements = vector.items();
    if (vector["indices"].given() || vector["model"].text() == kBm25) {
        if (name.empty())
            return Error{ErrorCode::kBadInput, "sparse vectors must be named; pass --vector-name"};
        configs.sparse.member(name, {{"modifier", only_if(!vector["indices"].given(), "idf")}});
        return {};
    }
    if (elements.empty()) {
        return Error{ErrorCode::kBadInput,
                     "the collection does not exist, and its dimensions depend on the model; "
                     "create it first with `qdrantd collections create`"};
    }
    const bool is_multivector = elements.front().is_array();
    const auto params =
        json_text({{"size", is_multivector ? elements.front().items().size() : elements.size()},
                   {"distance", distance},
                   {"multivector_config", only_if(is_multivector, {{"comparator", "max_sim"}})}});
    if (name.empty()) {
        unnamed = params;
    } else {
        configs.dense.member(name, RawJson{params});
    }
    return {};
}

}  // namespace

Result<std::string> fetch_collection_spec(RestClient& server, const std::string& name) {
    QD_ASSIGN(const auto info, server.get(collection_path(name)));
    const auto config = info["result"]["config"];
    const auto params = config["params"];
    JsonWriter spec;
    spec.begin_object();
    spec.key("create").begin_object();
    copy_fields(spec, params, kParameters);
    copy_fields(spec, config, kConfigurations);
    // The field is `optimizer_config` in the response, but `optimizers_config` in the request.
    const auto optimizers = config["optimizer_config"];
    if (optimizers.given()) spec.member("optimizers_config", RawJson{optimizers.dump()});
    spec.end_object();
    spec.key("indexes").begin_object();
    for (const auto& [field, schema] : info["result"]["payload_schema"].members()) {
        const auto parameters = schema["params"];
        spec.member(field, RawJson{(parameters.given() ? parameters : schema["data_type"]).dump()});
    }
    spec.end_object();
    JsonWriter changed;
    copy_fields(changed, params, kUpdateOnlyParameters);
    if (!changed.text().empty()) spec.member("change", {{"params", RawJson{in_braces(changed)}}});
    if (params["sharding_method"].text() == "custom") {
        QD_ASSIGN(const auto shards, server.get(collection_path(name) + "/shards"));
        spec.key("shard_keys").begin_array();
        for (const auto& entry : shards["result"]["shard_keys"].items())
            spec.value(RawJson{entry["key"].dump()});
        spec.end_array();
    }
    spec.end_object();
    return spec.take();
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
    const bool has_sparse = !configs.sparse.text().empty();
    if (unnamed.empty() && configs.dense.text().empty() && !has_sparse) {
        return Error{ErrorCode::kBadInput,
                     "the collection does not exist, and the first point has no vector to infer "
                     "its configuration from; create it first with `qdrantd collections create`"};
    }
    return json_text(
        {{"create",
          {{"vectors", RawJson{unnamed.empty() ? in_braces(configs.dense) : unnamed}},
           {"sparse_vectors", only_if(has_sparse, RawJson{in_braces(configs.sparse)})}}}});
}

Status create_collection_from_spec(RestClient& server, const std::string& name, const Json& spec) {
    QD_TRY(server.put(collection_path(name), spec["create"].dump()));
    if (spec["change"].given())
        QD_TRY(server.call("PATCH", collection_path(name), spec["change"].dump()));
    for (const auto& key : spec["shard_keys"].items()) {
        QD_TRY(server.put(collection_path(name) + "/shards",
                          json_text({{"shard_key", RawJson{key.dump()}}})));
    }
    for (const auto& [field, schema] : spec["indexes"].members()) {
        const auto body =
            json_text({{"field_name", field}, {"field_schema", RawJson{schema.dump()}}});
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
    const auto body = json_text({{"exact", true}, {"filter", raw_unless_empty(filter)}});
    QD_ASSIGN(const auto response, server.post(collection_path(name) + "/points/count", body));
    return response["result"]["count"].count();
}

}  // namespace qdrantd::cli
