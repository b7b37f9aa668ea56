// SPDX-License-Identifier: Apache-2.0
#include "cluster/audit_search.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kSearchesMax = 16;
/// How long a search waits for recent events to be written, so that it finds them.
constexpr auto kCatchUpTime = std::chrono::seconds(1);

/// The search fails, so that the caller cannot mistake a partial result for a complete one.
Error missing_audit_log_error(PeerId peer, const Error& cause) {
    const bool timed_out = cause.code == ErrorCode::kTimeout;
    return {timed_out ? ErrorCode::kTimeout : ErrorCode::kInternal,
            fmt::format("the audit log of peer {} is missing: {}", peer.value, cause.message)};
}

}  // namespace

AuditSearch::AuditSearch(Dependencies deps) : deps_(std::move(deps)) {
    if (!deps_.log || !deps_.log->options().to_files) return;
    pool_ = std::make_unique<ThreadPool>(ThreadPool::Options{
        .name = "audit-search", .threads = 1, .queue_capacity = kSearchesMax, .nice = 5});
}

void AuditSearch::register_handlers(CallTable& table) {
    table.serve(CallKind::kAuditLog, [this](PeerId, const std::string& body, Deadline deadline,
                                            Reply<std::string> reply) {
        auto query = audit::decode_query(body);
        if (!query.ok()) return reply(std::move(query).error());
        search_locally(*std::move(query), deadline,
                       [reply = std::move(reply)](Result<Lines> lines) mutable {
                           if (!lines.ok()) return reply(std::move(lines).error());
                           reply(audit::encode(*lines));
                       });
    });
}

void AuditSearch::stop() {
    if (pool_) pool_->stop();
}

void AuditSearch::search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    if (!pool_) return reply(Lines());
    auto shared_reply = std::make_shared<Reply<Lines>>(std::move(reply));
    const auto posted = pool_->post([this, query = std::move(query), deadline, shared_reply] {
        const auto flush_deadline = Deadline::after(kCatchUpTime);
        deps_.log->wait_until_written(flush_deadline.when() < deadline.when() ? flush_deadline
                                                                              : deadline);
        (*shared_reply)(audit::search(deps_.log->options().directory, query, deadline));
    });
    if (!posted.ok())
        (*shared_reply)(Error{ErrorCode::kUnavailable,
                              "too many audit log searches are queued; retry later", 1});
}

void AuditSearch::search(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    const auto others = deps_.calls != nullptr ? deps_.others() : std::vector<PeerId>();
    const auto limit = query.limit;
    const auto gather = Gather<Lines>::make(
        others.size() + 1,
        [limit, reply = std::move(reply)](Result<std::vector<Lines>> lines) mutable {
            if (!lines.ok()) return reply(std::move(lines).error());
            reply(audit::merge(*std::move(lines), limit));
        });
    const auto request_body = audit::encode(query);
    for (std::size_t i = 0; i < others.size(); ++i) {
        deps_.calls->call(
            others[i], CallKind::kAuditLog, request_body, deadline,
            [peer = others[i], part = gather->part(i + 1)](Result<std::string> response) mutable {
                if (response.ok()) return part(audit::decode_lines(*response));
                // Older versions have no audit log.
                if (response.error().code == ErrorCode::kUnsupported) return part(Lines());
                part(missing_audit_log_error(peer, response.error()));
            });
    }
    search_locally(std::move(query), deadline, gather->part(0));
}

}  // namespace qdrantd::cluster
