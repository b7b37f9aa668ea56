// SPDX-License-Identifier: Apache-2.0
// In Qdrant, `truncate_unapplied_wal` drops the log entries that a shard has not applied, so that
// the shard can start again. qdrantd never has entries that it could drop: either the batch that
// appends an operation also applies it, or other replicas may already have acknowledged it.
#include <fmt/core.h>

#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

void truncate_log(const Services& services, Request& request, Responder responder) {
    const auto wait = query_flag(request, "wait", true);
    if (!wait.ok()) return responder.reject(wait.error());
    services.collections.exists(
        request.params[0], [name = request.params[0],
                            responder = std::move(responder)](const Result<bool>& found) mutable {
            if (!found.ok()) return responder.error(found.error());
            if (!*found) {
                return responder.error(
                    {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)});
            }
            responder.ok_with(true);
        });
}

}  // namespace

void add_truncate_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kPost,
              "/collections/{collection_name}/truncate_unapplied_wal", truncate_log);
}

}  // namespace qdrantd::rest
