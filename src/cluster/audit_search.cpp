// SPDX-License-Identifier: Apache-2.0
#include "cluster/audit_search.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kSearchesMax = 16;
/// What was answered a moment ago is to be found.
constexpr auto kCatchUpTime = std::chrono::seconds(1);

/// Who asks must not take a part for the whole.
Error without_peer(PeerId peer, const Error& why) {
    const bool late = why.code == ErrorCode::kTimeout;
    return {late ? ErrorCode::kTimeout : ErrorCode::kInternal,
            fmt::format("the audit log of peer {} is missing: {}", peer.value, why.message)};
}

}  // namespace

AuditSearch::AuditSearch(Dependencies parts) : deps_(std::move(parts)) {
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
                    [reply = std::move(reply)](Result<Lines> found) mutable {
                        if (!found.ok()) return reply(std::move(found).error());
                        reply(audit::encode(*found));
                    });
    });
}

void AuditSearch::stop() {
    if (pool_) pool_->stop();
}

void AuditSearch::search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    if (!pool_) return reply(Lines());
    auto answer = std::make_shared<Reply<Lines>>(std::move(reply));
    const auto posted = pool_->post([this, query = std::move(query), deadline, answer] {
        const auto soon = Deadline::after(kCatchUpTime);
        deps_.log->wait_until_written(soon.when() < deadline.when() ? soon : deadline);
        (*answer)(audit::search(deps_.log->options().directory, query, deadline));
    });
    if (!posted.ok())
        (*answer)(Error{ErrorCode::kUnavailable, "too many searches of the audit log wait", 1});
}

void AuditSearch::search(audit::Query query, Deadline deadline, Reply<Lines> reply) {
    const auto others = deps_.calls != nullptr ? deps_.others() : std::vector<PeerId>();
    const auto limit = query.limit;
    const auto gather = Gather<Lines>::make(
        others.size() + 1,
        [limit, reply = std::move(reply)](Result<std::vector<Lines>> found) mutable {
            if (!found.ok()) return reply(std::move(found).error());
            reply(audit::merge(*std::move(found), limit));
        });
    const auto asked = audit::encode(query);
    for (std::size_t i = 0; i < others.size(); ++i) {
        deps_.calls->call(
            others[i], CallKind::kAuditLog, asked, deadline,
            [peer = others[i], part = gather->part(i + 1)](Result<std::string> answer) mutable {
                if (answer.ok()) return part(audit::decode_lines(*answer));
                // Older versions have no audit log.
                if (answer.error().code == ErrorCode::kUnsupported) return part(Lines());
                part(without_peer(peer, answer.error()));
            });
    }
    search_locally(std::move(query), deadline, gather->part(0));
}

}  // namespace qdrantd::cluster
