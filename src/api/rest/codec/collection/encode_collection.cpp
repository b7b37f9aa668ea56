// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/encode_collection.hpp"

#include <qdrantd/base/redaction.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/config/effective_config.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

namespace {

constexpr EnumName kCollectionStatusNames[]{{"green", cluster::CollectionStatus::kGreen},
                                            {"yellow", cluster::CollectionStatus::kYellow},
                                            {"grey", cluster::CollectionStatus::kGrey},
                                            {"red", cluster::CollectionStatus::kRed}};

}  // namespace

void append_optimizer_status(JsonWriter& out, const std::string& error) {
    if (error.empty()) return out.value("ok");
    out.value({{"error", redact_paths(error)}});
}

void append_optimization_outcome(JsonWriter& out, const model::Optimization& optimization) {
    using End = model::Optimization::End;
    if (optimization.end == End::kDone) return out.value("done");
    out.value({{optimization.end == End::kFailed ? "error" : "cancelled",
                redact_paths(optimization.reason)}});
}

void append_field(JsonWriter& out, const cluster::CollectionInfo::FieldInfo& field) {
    out.value({{"data_type", model::field_type_name(field.schema.type)},
               {"params", only_if(field.schema.object_form,
                                  RawJson{model::encode_field_schema(field.schema)})},
               {"points", field.points}});
}

void append_collection_info(JsonWriter& out, const cluster::CollectionInfo& info) {
    out.begin_object({{"status", enum_name(kCollectionStatusNames, info.status)}});
    append_optimizer_status(out.key("optimizer_status"), info.optimizer_error);
    auto warnings = info.warnings;
    for (auto& warning : model::config_warnings(info.config))
        warnings.push_back(std::move(warning));
    append_warnings(out, warnings);
    if (const auto paths = model::ignored_settings(info.config); !paths.empty())
        out.key("ignored_settings").array(paths);
    out.members({{"indexed_vectors_count", info.indexed_vectors_count},
                 {"points_count", info.points_count},
                 {"segments_count", info.segments_count},
                 {"config", RawJson{model::collection_config_api_json(info.config)}}});
    out.key("payload_schema").begin_object();
    for (const auto& [path, field] : info.payload_schema)
        append_field(out.key(path.to_string()), field);
    out.end_object();
    out.member("update_queue", {{"length", info.update_queue_length},
                                {"op_num", info.last_operation},
                                {"deferred_points", info.deferred_points}});
    if (info.config.created_at) out.member("created_at", JsonTimestamp{*info.config.created_at});
    out.end_object();
}

void append_collection_list(JsonWriter& out, const std::vector<std::string>& names) {
    out.begin_list_object("collections");
    for (const auto& name : names)
        out.value({{"name", name}});
    out.end_list_object();
}

void append_aliases(JsonWriter& out, const std::vector<cluster::AliasInfo>& aliases) {
    out.begin_list_object("aliases");
    for (const auto& alias : aliases)
        out.value({{"alias_name", alias.alias_name}, {"collection_name", alias.collection_name}});
    out.end_list_object();
}

}  // namespace qdrantd::rest
