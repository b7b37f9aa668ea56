// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/migration_base.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

Status MigrationBase::check_cancelled() const {
    if (base_.stopping()) return Error{ErrorCode::kCancelled, "the server is stopping"};
    return {};
}

void MigrationBase::pause(Duration time) {
    auto promise = std::make_shared<std::promise<void>>();
    Timer::instance().after(time, [promise] { promise->set_value(); });
    promise->get_future().wait();
}

bool MigrationBase::is_transient(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kRateLimited || error.code == ErrorCode::kInternal;
}

Status MigrationBase::wait_until_merged(const meta::CollectionPtr& record,
                                        Deadline deadline) const {
    constexpr Duration kResponseTime = std::chrono::seconds(2);
    for (Duration backoff = std::chrono::milliseconds(2);; backoff *= 2) {
        const auto merged = sync_wait<bool>([&](auto reply) {
            base_.unmerged->check_merged(record, Deadline::after(kResponseTime), std::move(reply));
        });
        if (merged.ok()) return {};
        if (deadline.passed() || !is_transient(merged.error())) return merged.error();
        pause(std::min(backoff, deadline.left()));
    }
}

Result<model::ScrollPage> MigrationBase::read_page(collection::ShardClient& source,
                                                   model::ScrollRequest request,
                                                   const collection::ReadOptions& options) {
    for (;;) {
        request.limit = std::min<std::uint64_t>(request.limit, page_size_.points());
        auto page = sync_wait<model::ScrollPage>(
            [&](auto reply) { source.scroll(request, options, std::move(reply)); });
        if (page.ok()) {
            page_size_.observe(page->points);
            return page;
        }
        // The caller retries transient errors, and then also reads the smaller page.
        const bool smaller = page_size_.shrink();
        if (!smaller || is_transient(page.error()) || page.error().code == ErrorCode::kCancelled)
            return page;
    }
}

Result<bool> MigrationBase::stale_writes_drained(const ShardAddress& shard, PeerId primary,
                                                 const WritesDrainedRequest& fence,
                                                 Deadline deadline) const {
    if (primary == base_.self) {
        QD_TRY(sync_wait<bool>([&](auto reply) {
            base_.when_reconciled(shard.uid, fence.applied, deadline, std::move(reply));
        }));
        const auto collection = base_.registry->find(shard.uid, shard.incarnation);
        return collection && collection->stale_writes_drained(shard.shard, fence.keys_version);
    }
    std::string body;
    append_address(shard, body);
    append_writes_drained_request(fence, body);
    QD_ASSIGN(const auto response, sync_wait<std::string>([&](auto reply) {
                  base_.calls->call(primary, CallKind::kWritesDrained, std::move(body), deadline,
                                    std::move(reply));
              }));
    QD_ASSIGN(const auto drained, decode_number_response(response));
    return drained != 0;
}

}  // namespace qdrantd::cluster
