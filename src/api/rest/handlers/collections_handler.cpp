// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/json/json_diagnostics.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/validate.hpp>

#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// Lists only the aliases for which the caller may see both the alias and its collection.
Reply<std::vector<cluster::AliasInfo>> reply_aliases(access::CallerPtr caller,
                                                     Responder responder) {
    return [caller = std::move(caller), responder = std::move(responder)](
               Result<std::vector<cluster::AliasInfo>> aliases) mutable {
        if (!aliases.ok()) return responder.error(aliases.error());
        std::erase_if(*aliases, [&](const auto& alias) {
            return !access::can_see(*caller, alias.alias_name) ||
                   !access::can_see(*caller, alias.collection_name);
        });
        responder.ok([&](JsonWriter& out) { append_aliases(out, *aliases); });
    };
}

Reply<model::UpdateResult> reply_update(Responder responder) {
    return reply_with(std::move(responder), append_update_result);
}

void append_exists(JsonWriter& out, bool exists) { out.value({{"exists", exists}}); }

void list_collections(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, caller = request.caller](Responder reply) {
        services.collections.list(
            [caller, reply = std::move(reply)](Result<std::vector<std::string>> names) mutable {
                if (!names.ok()) return reply.error(names.error());
                std::erase_if(*names,
                              [&](const auto& name) { return !access::can_see(*caller, name); });
                reply.ok([&](JsonWriter& out) { append_collection_list(out, *names); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

void get_collection(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.get(name, reply_with(std::move(reply), append_collection_info));
    };
    read_metadata(services, request, std::move(responder), read);
}

void collection_exists(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.exists(name, reply_with(std::move(reply), append_exists));
    };
    read_metadata(services, request, std::move(responder), read);
}

void list_aliases(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, caller = request.caller](Responder reply) {
        services.collections.list_aliases(reply_aliases(caller, std::move(reply)));
    };
    read_metadata(services, request, std::move(responder), read);
}

void list_collection_aliases(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0],
                       caller = request.caller](Responder reply) {
        services.collections.list_collection_aliases(name, reply_aliases(caller, std::move(reply)));
    };
    read_metadata(services, request, std::move(responder), read);
}

Status create_collection(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    QD_TRY(model::validate_collection_name(request.params[0]));
    auto decoded = decode_body(request, decode_create_collection);
    // Published examples contain trailing commas, and users paste them unchanged.
    if (!decoded.ok() && model::blank_trailing_commas(request.body))
        decoded = decode_body(request, decode_create_collection);
    if (!decoded.ok()) return std::move(decoded).error();
    services.collections.create(std::move(request.params[0]), *std::move(decoded), deadline,
                                reply_bool(std::move(responder)));
    return {};
}

Status patch_collection(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    QD_ASSIGN(auto patch, decode_body(request, decode_collection_patch));
    services.collections.patch(std::move(request.params[0]), std::move(patch), deadline,
                               reply_bool(std::move(responder)));
    return {};
}

Status delete_collection(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    services.collections.remove(std::move(request.params[0]), deadline,
                                reply_bool(std::move(responder)));
    return {};
}

Status update_aliases(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    QD_ASSIGN(auto actions, decode_body(request, decode_alias_actions));
    services.collections.update_aliases(std::move(actions), deadline,
                                        reply_bool(std::move(responder)));
    return {};
}

Result<cluster::WriteContext> schema_write_context(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.write_context();
}

Status create_index(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto context, schema_write_context(request));
    QD_ASSIGN(auto index, decode_body(request, decode_field_index));
    services.collections.create_field_index(std::move(request.params[0]), std::move(index.path),
                                            index.schema, context.wait, context.deadline,
                                            reply_update(std::move(responder)));
    return {};
}

Status delete_index(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto context, schema_write_context(request));
    auto path = model::JsonPath::parse(request.params[1]);
    if (!path.ok()) {
        return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                          "Deserialize error in path parameters: " + path.error().message);
    }
    services.collections.delete_field_index(std::move(request.params[0]), *std::move(path),
                                            context.wait, context.deadline,
                                            reply_update(std::move(responder)));
    return {};
}

Status create_vector(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto context, schema_write_context(request));
    QD_TRY(model::check_vector_name_length(request.params[1]));
    QD_ASSIGN(auto vector, decode_body(request, decode_new_vector));
    services.collections.create_vector(std::move(request.params[0]), std::move(request.params[1]),
                                       std::move(vector), context.wait, context.deadline,
                                       reply_update(std::move(responder)));
    return {};
}

Status delete_vector(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto context, schema_write_context(request));
    QD_TRY(model::check_vector_name_length(request.params[1]));
    services.collections.delete_vector(std::move(request.params[0]), std::move(request.params[1]),
                                       context.wait, context.deadline,
                                       reply_update(std::move(responder)));
    return {};
}

}  // namespace

void add_collection_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, auto handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/collections", list_collections);
    add(Method::kGet, "/aliases", list_aliases);
    add(Method::kGet, "/collections/{collection_name}/aliases", list_collection_aliases);
    add(Method::kPost, "/collections/aliases", update_aliases);
    add(Method::kGet, "/collections/{collection_name}", get_collection);
    add(Method::kPut, "/collections/{collection_name}", create_collection);
    add(Method::kPatch, "/collections/{collection_name}", patch_collection);
    add(Method::kDelete, "/collections/{collection_name}", delete_collection);
    add(Method::kGet, "/collections/{collection_name}/exists", collection_exists);
    add(Method::kPut, "/collections/{collection_name}/vectors/{vector_name}", create_vector);
    add(Method::kDelete, "/collections/{collection_name}/vectors/{vector_name}", delete_vector);
    add(Method::kPut, "/collections/{collection_name}/index", create_index);
    add(Method::kDelete, "/collections/{collection_name}/index/{field_name}", delete_index);
}

}  // namespace qdrantd::rest
