// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/required_point.hpp>

namespace qdrantd::cluster {

void ensure_required_point_exists(PointService& points, const access::Caller& caller,
                                  Deadline deadline, Reply<void> reply) {
    constexpr auto kFailed = "Invalid JWT, stateful validation failed";
    ReadContext context;
    context.deadline = deadline;
    context.is_internal = true;
    model::CountRequest request;
    request.filter = caller.required->filter;
    points.count(caller.required->collection, std::move(request), std::move(context),
                 [reply = std::move(reply)](const Result<std::uint64_t>& matches) mutable {
                     if (matches.ok() && *matches > 0) return reply({});
                     if (matches.ok()) return reply(Error{ErrorCode::kUnauthenticated, kFailed});
                     if (matches.error().code == ErrorCode::kNotFound)
                         return reply(Error{ErrorCode::kTokenRejected, kFailed});
                     reply(matches.error());
                 });
}

}  // namespace qdrantd::cluster
