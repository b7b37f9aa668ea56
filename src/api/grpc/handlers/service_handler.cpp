// SPDX-License-Identifier: Apache-2.0
// Reports the server's version, like `GET /` in the REST API.
#include "api/grpc/server/method_registry.hpp"
#include "qdrant/services.pb.h"

namespace qdrantd::grpc_api {

namespace {

void health_check(const Services& services, const CallContext& /*call*/,
                  qdrant::HealthCheckRequest& /*request*/,
                  Responder<qdrant::HealthCheckReply> responder) {
    responder.ok([&options = services.options](qdrant::HealthCheckReply& reply) {
        reply.set_title("qdrant - vector search engine");
        reply.set_version(options.version);
        if (!options.commit.empty()) reply.set_commit(options.commit);
    });
}

}  // namespace

void add_service_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Qdrant/HealthCheck", health_check);
}

}  // namespace qdrantd::grpc_api
