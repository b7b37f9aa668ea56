// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_collection.hpp"

#include <qdrantd/model/config/config_checks.hpp>

namespace qdrantd::rest {

namespace {

Result<cluster::CreateAlias> decode_create_alias(const JsonValue& value) {
    cluster::CreateAlias action;
    QD_TRY(read_object(value, "struct CreateAlias",
                       {{"collection_name", action.collection_name, kRequired},
                        {"alias_name", action.alias_name, kRequired}}));
    return action;
}

Result<cluster::DeleteAlias> decode_delete_alias(const JsonValue& value) {
    cluster::DeleteAlias action;
    QD_TRY(
        read_object(value, "struct DeleteAlias", {{"alias_name", action.alias_name, kRequired}}));
    return action;
}

Result<cluster::RenameAlias> decode_rename_alias(const JsonValue& value) {
    cluster::RenameAlias action;
    QD_TRY(read_object(value, "struct RenameAlias",
                       {{"old_alias_name", action.old_alias_name, kRequired},
                        {"new_alias_name", action.new_alias_name, kRequired}}));
    return action;
}

Result<cluster::AliasAction> decode_alias_action(const JsonValue& value) {
    cluster::AliasAction action;
    QD_ASSIGN(const bool found, read_variant(value, "an alias operation",
                                             {{"create_alias", action, decode_create_alias},
                                              {"delete_alias", action, decode_delete_alias},
                                              {"rename_alias", action, decode_rename_alias}}));
    if (found) return action;
    return value.fail("data did not match any variant of untagged enum AliasOperations");
}

}  // namespace

Result<std::vector<cluster::AliasAction>> decode_alias_actions(const JsonValue& value) {
    JsonValue actions;
    QD_TRY(read_object(value, "struct ChangeAliasesOperation", {{"actions", actions, kRequired}}));
    return decode_list(actions, "a list of alias operations", decode_alias_action);
}

Result<FieldIndexRequest> decode_field_index(const JsonValue& value) {
    model::JsonPath path;
    std::optional<model::FieldSchema> schema;
    QD_TRY(read_object(value, "struct CreateFieldIndex",
                       {{"field_name", path, kRequired},
                        {{"field_schema", "field_type"}, schema, model::decode_index_schema}}));
    if (!schema) return model::missing_field_type_error();
    return FieldIndexRequest{std::move(path), *std::move(schema)};
}

}  // namespace qdrantd::rest
