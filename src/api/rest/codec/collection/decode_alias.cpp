// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

Result<std::string> required_string(const JsonValue& object, const JsonValue* value,
                                    std::string_view name) {
    if (value == nullptr) return missing_field(object, name);
    return decode_string(*value);
}

Result<cluster::AliasAction> decode_action(const JsonValue& value) {
    constexpr std::array<Field, 3> kForms{{{"create_alias"}, {"delete_alias"}, {"rename_alias"}}};
    QD_ASSIGN(const auto forms, read_fields(value, kForms, "an alias operation"));
    constexpr std::array<Field, 4> kNames{
        {{"collection_name"}, {"alias_name"}, {"old_alias_name"}, {"new_alias_name"}}};
    if (forms[0] != nullptr) {
        QD_ASSIGN(const auto names, read_fields(*forms[0], kNames, "struct CreateAlias"));
        cluster::CreateAlias action;
        QD_ASSIGN(action.collection_name, required_string(*forms[0], names[0], kNames[0].name));
        QD_ASSIGN(action.alias_name, required_string(*forms[0], names[1], kNames[1].name));
        return cluster::AliasAction(std::move(action));
    }
    if (forms[1] != nullptr) {
        QD_ASSIGN(const auto names, read_fields(*forms[1], kNames, "struct DeleteAlias"));
        cluster::DeleteAlias action;
        QD_ASSIGN(action.alias_name, required_string(*forms[1], names[1], kNames[1].name));
        return cluster::AliasAction(std::move(action));
    }
    if (forms[2] != nullptr) {
        QD_ASSIGN(const auto names, read_fields(*forms[2], kNames, "struct RenameAlias"));
        cluster::RenameAlias action;
        QD_ASSIGN(action.old_alias_name, required_string(*forms[2], names[2], kNames[2].name));
        QD_ASSIGN(action.new_alias_name, required_string(*forms[2], names[3], kNames[3].name));
        return cluster::AliasAction(std::move(action));
    }
    return value.fail("data did not match any variant of untagged enum AliasOperations");
}

}  // namespace

Result<std::vector<cluster::AliasAction>> decode_alias_actions(const JsonValue& value) {
    QD_ASSIGN(const auto fields, read_fields(value, std::array<Field, 1>{{{"actions"}}},
                                             "struct ChangeAliasesOperation"));
    if (fields[0] == nullptr) return missing_field(value, "actions");
    if (!fields[0]->is(Kind::kArray)) return fields[0]->wrong_type("a list of alias operations");
    std::vector<cluster::AliasAction> actions;
    JsonValue element;
    for (JsonArray array(*fields[0]); array.next(element);) {
        QD_ASSIGN(auto action, decode_action(element));
        actions.push_back(std::move(action));
    }
    return actions;
}

}  // namespace qdrantd::rest
