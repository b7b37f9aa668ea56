// SPDX-License-Identifier: Apache-2.0
#include "cluster/audit_search.hpp"

#include <fmt/core.h>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

namespace qdrantd::cluster {

namespace {

/// How long a search waits for recent events to be written, so that it finds them.
constexpr auto kCatchUpTime = std::chrono::seconds(1);

struct AuditRequest {
    audit::Query query;
};
void serialize(WireCodec& codec, AuditRequest& request) {
    auto json = audit::encode(request.query);
    codec.rest(json);
    if (!codec.decoding()) return;
    auto query = audit::decode_query(json);
    codec.require(query.ok());
    if (query.ok()) request.query = *std::move(query);
}

struct AuditResponse {
    std::vector<std::string> lines;
};
void serialize(WireCodec& codec, AuditResponse& response) {
    auto text = audit::encode(response.lines);
    codec.rest(text);
    if (codec.decoding()) response.lines = audit::decode_lines(text);
}

constexpr PeerMethod<AuditRequest, AuditResponse> kAuditLogMethod{CallKind::kAuditLog};

/// Fails if a log is missing, so that the caller cannot mistake a partial result for a complete
/// one.
Result<std::vector<std::string>> merge_audit_logs(
    std::vector<PeerResponse<AuditResponse>> responses, std::size_t limit) {
    std::vector<std::vector<std::string>> logs;
    for (auto& [peer, result] : responses) {
        if (result.ok()) {
            logs.push_back(std::move(result->lines));
        } else if (const auto code = result.error().code; code != ErrorCode::kUnsupported) {
            // Older versions, which have no audit log, respond with kUnsupported.
            return Error{code == ErrorCode::kTimeout ? code : ErrorCode::kInternal,
                         fmt::format("the audit log of peer {} is missing: {}", peer.value,
                                     result.error().message)};
        }
    }
    return audit::merge(std::move(logs), limit);
}

}  // namespace

void AuditSearch::register_handlers(CallTable& table) {
    kAuditLogMethod.serve(
        table, [this](PeerId, AuditRequest request, Deadline deadline, Reply<AuditResponse> reply) {
            search_locally(std::move(request.query), std::move(deadline),
                           [reply = std::move(reply)](Result<Lines> lines) mutable {
                               if (!lines.ok()) return reply(std::move(lines).error());
                               reply(AuditResponse{*std::move(lines)});
                           });
        });
}

void AuditSearch::search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    if (!log_ || !log_->options().to_files) return reply(Lines());
    post_with_reply(searches_, std::move(reply),
                    [this, query = std::move(query), deadline](Reply<Lines> respond) {
                        const auto flush_deadline = Deadline::after(kCatchUpTime);
                        log_->wait_until_written(
                            flush_deadline.when() < deadline.when() ? flush_deadline : deadline);
                        respond(audit::search(log_->options().directory, query, deadline));
                    });
}

void AuditSearch::search(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    const auto limit = query.limit;
    const auto gather = Gather<Lines>::make(
        2, [limit, reply = std::move(reply)](Result<std::vector<Lines>> lines) mutable {
            if (!lines.ok()) return reply(std::move(lines).error());
            reply(audit::merge(*std::move(lines), limit));
        });
    kAuditLogMethod.broadcast(cluster_.calls, cluster_.other_members(), {query}, deadline,
                              [limit, part = gather->part(1)](auto responses) mutable {
                                  part(merge_audit_logs(std::move(responses), limit));
                              });
    search_locally(std::move(query), deadline, gather->part(0));
}

}  // namespace qdrantd::cluster
