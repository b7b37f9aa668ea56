// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/validate.hpp>

#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/collection/decode_vector_config.hpp"
#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_diagnostics.hpp"
#include "api/rest/json/json_text.hpp"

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
        responder.ok([&](std::string& out) { append_aliases(out, *aliases); });
    };
}

Reply<model::UpdateResult> reply_update(Responder responder) {
    return [responder = std::move(responder)](Result<model::UpdateResult> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        responder.ok([&](std::string& out) { append_update_result(out, *result); });
    };
}

Result<Deadline> admin_deadline(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.admin_deadline();
}

void list_collections(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, caller = request.caller](Responder reply) {
        services.collections.list(
            [caller, reply = std::move(reply)](Result<std::vector<std::string>> names) mutable {
                if (!names.ok()) return reply.error(names.error());
                std::erase_if(*names,
                              [&](const auto& name) { return !access::can_see(*caller, name); });
                reply.ok([&](std::string& out) { append_collection_list(out, *names); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

void get_collection(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.get(
            name, [reply = std::move(reply)](Result<cluster::CollectionInfo> info) mutable {
                if (!info.ok()) return reply.error(info.error());
                reply.ok([&](std::string& out) { append_collection_info(out, *info); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

void collection_exists(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.exists(name, [reply = std::move(reply)](Result<bool> found) mutable {
            if (!found.ok()) return reply.error(found.error());
            reply.ok([&](std::string& out) {
                out += *found ? R"({"exists":true})" : R"({"exists":false})";
            });
        });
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

void create_collection(const Services& services, Request& request, Responder responder) {
    const auto deadline = admin_deadline(request);
    if (!deadline.ok()) return responder.reject(deadline.error());
    if (const auto name = model::validate_collection_name(request.params[0]); !name.ok()) {
        return responder.reject(name.error());
    }
    auto decoded = decode_body(request, decode_create_collection);
    // Published examples contain trailing commas, and users paste them unchanged.
    if (!decoded.ok() && blank_trailing_commas(request.body))
        decoded = decode_body(request, decode_create_collection);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.create(std::move(request.params[0]), *std::move(decoded), *deadline,
                                reply_bool(std::move(responder)));
}

void patch_collection(const Services& services, Request& request, Responder responder) {
    const auto deadline = admin_deadline(request);
    if (!deadline.ok()) return responder.reject(deadline.error());
    auto decoded = decode_body(request, decode_collection_patch);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.patch(std::move(request.params[0]), *std::move(decoded), *deadline,
                               reply_bool(std::move(responder)));
}

void delete_collection(const Services& services, Request& request, Responder responder) {
    const auto deadline = admin_deadline(request);
    if (!deadline.ok()) return responder.reject(deadline.error());
    services.collections.remove(std::move(request.params[0]), *deadline,
                                reply_bool(std::move(responder)));
}

void update_aliases(const Services& services, Request& request, Responder responder) {
    const auto deadline = admin_deadline(request);
    if (!deadline.ok()) return responder.reject(deadline.error());
    auto decoded = decode_body(request, decode_alias_actions);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.update_aliases(*std::move(decoded), *deadline,
                                        reply_bool(std::move(responder)));
}

Result<cluster::WriteContext> schema_write_context(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.write_context();
}

void create_index(const Services& services, Request& request, Responder responder) {
    const auto context = schema_write_context(request);
    if (!context.ok()) return responder.reject(context.error());
    auto decoded = decode_body(request, decode_field_index);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.create_field_index(std::move(request.params[0]), std::move(decoded->path),
                                            decoded->schema, context->wait, context->deadline,
                                            reply_update(std::move(responder)));
}

void delete_index(const Services& services, Request& request, Responder responder) {
    const auto context = schema_write_context(request);
    if (!context.ok()) return responder.reject(context.error());
    auto path = model::JsonPath::parse(request.params[1]);
    if (!path.ok()) {
        return responder.reject(
            make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                       "Deserialize error in path parameters: " + path.error().message));
    }
    services.collections.delete_field_index(std::move(request.params[0]), *std::move(path),
                                            context->wait, context->deadline,
                                            reply_update(std::move(responder)));
}

void create_vector(const Services& services, Request& request, Responder responder) {
    const auto context = schema_write_context(request);
    if (!context.ok()) return responder.reject(context.error());
    if (const auto length = model::check_vector_name_length(request.params[1]); !length.ok())
        return responder.reject(length.error());
    auto decoded = decode_body(request, decode_new_vector);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.create_vector(std::move(request.params[0]), std::move(request.params[1]),
                                       *std::move(decoded), context->wait, context->deadline,
                                       reply_update(std::move(responder)));
}

void delete_vector(const Services& services, Request& request, Responder responder) {
    const auto context = schema_write_context(request);
    if (!context.ok()) return responder.reject(context.error());
    if (const auto length = model::check_vector_name_length(request.params[1]); !length.ok())
        return responder.reject(length.error());
    services.collections.delete_vector(std::move(request.params[0]), std::move(request.params[1]),
                                       context->wait, context->deadline,
                                       reply_update(std::move(responder)));
}

}  // namespace

void add_collection_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, ServiceHandler handler) {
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
