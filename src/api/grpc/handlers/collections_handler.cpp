// SPDX-License-Identifier: Apache-2.0
// Handlers for collections and aliases.
#include <qdrantd/model/validate.hpp>

#include "api/grpc/codec/collection/collection_codec.hpp"
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

using OperationResponse = qdrant::CollectionOperationResponse;

void list_collections(const Services& services, const CallContext& call,
                      qdrant::ListCollectionsRequest& /*request*/,
                      Responder<qdrant::ListCollectionsResponse> responder) {
    services.collections.list(reply_with<std::vector<std::string>>(
        std::move(responder),
        [caller = call.caller](auto& names, qdrant::ListCollectionsResponse& response) {
            for (auto& name : names) {
                if (access::can_see(*caller, name))
                    response.add_collections()->set_name(std::move(name));
            }
        }));
}

void get_collection(const Services& services, const CallContext& /*call*/,
                    qdrant::GetCollectionInfoRequest& request,
                    Responder<qdrant::GetCollectionInfoResponse> responder) {
    services.collections.get(
        request.collection_name(),
        reply_with<cluster::CollectionInfo>(
            std::move(responder), [](auto& info, qdrant::GetCollectionInfoResponse& response) {
                return encode(info, *response.mutable_result());
            }));
}

void collection_exists(const Services& services, const CallContext& /*call*/,
                       qdrant::CollectionExistsRequest& request,
                       Responder<qdrant::CollectionExistsResponse> responder) {
    services.collections.exists(
        request.collection_name(),
        reply_with<bool>(std::move(responder),
                         [](bool found, qdrant::CollectionExistsResponse& response) {
                             response.mutable_result()->set_exists(found);
                         }));
}

void create_collection(const Services& services, const CallContext& call,
                       qdrant::CreateCollection& request, Responder<OperationResponse> responder) {
    auto deadline = deadline_of(call, request);
    if (!deadline.ok()) return responder.error(std::move(deadline).error());
    if (auto name = model::validate_collection_name(request.collection_name()); !name.ok())
        return responder.error(std::move(name).error());
    auto decoded = decode_create_collection(request);
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    services.collections.create(request.collection_name(), *std::move(decoded), *deadline,
                                reply_bool(std::move(responder)));
}

void patch_collection(const Services& services, const CallContext& call,
                      qdrant::UpdateCollection& request, Responder<OperationResponse> responder) {
    auto deadline = deadline_of(call, request);
    if (!deadline.ok()) return responder.error(std::move(deadline).error());
    auto decoded = decode_collection_patch(request);
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    services.collections.patch(request.collection_name(), *std::move(decoded), *deadline,
                               reply_bool(std::move(responder)));
}

void remove_collection(const Services& services, const CallContext& call,
                       qdrant::DeleteCollection& request, Responder<OperationResponse> responder) {
    auto deadline = deadline_of(call, request);
    if (!deadline.ok()) return responder.error(std::move(deadline).error());
    services.collections.remove(request.collection_name(), *deadline,
                                reply_bool(std::move(responder)));
}

void update_aliases(const Services& services, const CallContext& call,
                    qdrant::ChangeAliases& request, Responder<OperationResponse> responder) {
    auto deadline = deadline_of(call, request);
    if (!deadline.ok()) return responder.error(std::move(deadline).error());
    auto actions = decode_alias_actions(request);
    if (!actions.ok()) return responder.error(std::move(actions).error());
    services.collections.update_aliases(*std::move(actions), *deadline,
                                        reply_bool(std::move(responder)));
}

/// Lists only the aliases for which the caller may see both the alias and its collection.
Reply<std::vector<cluster::AliasInfo>> reply_aliases(
    access::CallerPtr caller, Responder<qdrant::ListAliasesResponse> responder) {
    return reply_with<std::vector<cluster::AliasInfo>>(
        std::move(responder),
        [caller = std::move(caller)](auto& aliases, qdrant::ListAliasesResponse& response) {
            for (auto& alias : aliases) {
                if (!access::can_see(*caller, alias.alias_name) ||
                    !access::can_see(*caller, alias.collection_name))
                    continue;
                auto& out = *response.add_aliases();
                out.set_alias_name(std::move(alias.alias_name));
                out.set_collection_name(std::move(alias.collection_name));
            }
        });
}

void list_aliases(const Services& services, const CallContext& call,
                  qdrant::ListAliasesRequest& /*request*/,
                  Responder<qdrant::ListAliasesResponse> responder) {
    services.collections.list_aliases(reply_aliases(call.caller, std::move(responder)));
}

void list_collection_aliases(const Services& services, const CallContext& call,
                             qdrant::ListCollectionAliasesRequest& request,
                             Responder<qdrant::ListAliasesResponse> responder) {
    services.collections.list_collection_aliases(request.collection_name(),
                                                 reply_aliases(call.caller, std::move(responder)));
}

}  // namespace

void add_collection_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Collections/List", list_collections);
    methods.add("/qdrant.Collections/Get", get_collection);
    methods.add("/qdrant.Collections/CollectionExists", collection_exists);
    methods.add("/qdrant.Collections/Create", create_collection);
    methods.add("/qdrant.Collections/Update", patch_collection);
    methods.add("/qdrant.Collections/Delete", remove_collection);
    methods.add("/qdrant.Collections/UpdateAliases", update_aliases);
    methods.add("/qdrant.Collections/ListAliases", list_aliases);
    methods.add("/qdrant.Collections/ListCollectionAliases", list_collection_aliases);
}

}  // namespace qdrantd::grpc_api
