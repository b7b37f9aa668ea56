// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/encode_collection.hpp"

#include <fmt/core.h>

#include <qdrantd/base/redaction.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/config/effective_config.hpp>

#include "api/rest/http/message.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

std::string_view status_word(cluster::CollectionStatus status) {
    switch (status) {
        case cluster::CollectionStatus::kGreen:
            return "green";
        case cluster::CollectionStatus::kYellow:
            return "yellow";
        case cluster::CollectionStatus::kGrey:
            return "grey";
        case cluster::CollectionStatus::kRed:
            return "red";
    }
    return "red";
}

void append_ignored_settings(std::string& out, const model::CollectionConfig& config) {
    const auto paths = model::ignored_settings(config);
    if (paths.empty()) return;
    out += R"(,"ignored_settings":[)";
    for (std::size_t i = 0; i < paths.size(); ++i) {
        if (i > 0) out.push_back(',');
        append_json_string(out, paths[i]);
    }
    out.push_back(']');
}

}  // namespace

void append_field(std::string& out, const cluster::CollectionInfo::FieldInfo& field) {
    out += R"({"data_type":")";
    out += model::field_type_name(field.schema.type);
    out.push_back('"');
    if (field.schema.object_form) {
        out += R"(,"params":)";
        out += model::encode_field_schema(field.schema);
    }
    out += R"(,"points":)";
    append_int(out, field.points);
    out.push_back('}');
}

void append_collection_info(std::string& out, const cluster::CollectionInfo& info) {
    out += R"({"status":")";
    out += status_word(info.status);
    out += R"(","optimizer_status":)";
    if (info.optimizer_error.empty()) {
        out += R"("ok")";
    } else {
        out += R"({"error":)";
        append_json_string(out, redact_paths(info.optimizer_error));
        out.push_back('}');
    }
    auto warnings = info.warnings;
    for (auto& warning : model::config_warnings(info.config))
        warnings.push_back(std::move(warning));
    append_warnings(out, warnings);
    append_ignored_settings(out, info.config);
    out += R"(,"indexed_vectors_count":)";
    append_int(out, info.indexed_vectors_count);
    out += R"(,"points_count":)";
    append_int(out, info.points_count);
    out += R"(,"segments_count":)";
    append_int(out, info.segments_count);
    out += R"(,"config":)";
    out += model::collection_config_api_json(info.config);
    out += R"(,"payload_schema":{)";
    bool first = true;
    for (const auto& [path, field] : info.payload_schema) {
        if (!first) out.push_back(',');
        first = false;
        append_json_string(out, path.to_string());
        out.push_back(':');
        append_field(out, field);
    }
    out += R"(},"update_queue":{"length":)";
    append_int(out, info.update_queue_length);
    if (info.last_operation) {
        out += R"(,"op_num":)";
        append_int(out, *info.last_operation);
    }
    if (info.deferred_points) {
        out += R"(,"deferred_points":)";
        append_int(out, *info.deferred_points);
    }
    out.push_back('}');
    if (info.config.created_at) {
        out += R"(,"created_at":)";
        append_timestamp(out, *info.config.created_at);
    }
    out.push_back('}');
}

void append_collection_list(std::string& out, const std::vector<std::string>& names) {
    out += R"({"collections":[)";
    for (std::size_t i = 0; i < names.size(); ++i) {
        out += i > 0 ? R"(,{"name":)" : R"({"name":)";
        append_json_string(out, names[i]);
        out.push_back('}');
    }
    out += "]}";
}

void append_aliases(std::string& out, const std::vector<cluster::AliasInfo>& aliases) {
    out += R"({"aliases":[)";
    for (std::size_t i = 0; i < aliases.size(); ++i) {
        out += i > 0 ? R"(,{"alias_name":)" : R"({"alias_name":)";
        append_json_string(out, aliases[i].alias_name);
        out += R"(,"collection_name":)";
        append_json_string(out, aliases[i].collection_name);
        out.push_back('}');
    }
    out += "]}";
}

}  // namespace qdrantd::rest
