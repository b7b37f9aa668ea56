// SPDX-License-Identifier: Apache-2.0
// What the server is, as the other door's `GET /` tells it.
#include "api/grpc/server/method_registry.hpp"
#include "qdrant/services.pb.h"

namespace qdrantd::grpc_api {

namespace {

void tell_version(const Services& services, const CallContext& /*head*/,
                  qdrant::HealthCheckRequest& /*none*/, Responder<qdrant::HealthCheckReply> answer) {
    answer.ok([&options = services.options](qdrant::HealthCheckReply& reply) {
        reply.set_title("qdrant - vector search engine");
        reply.set_version(options.version);
        if (!options.commit.empty()) reply.set_commit(options.commit);
    });
}

}  // namespace

void add_service_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Qdrant/HealthCheck", tell_version);
}

}  // namespace qdrantd::rpc
