// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/points_mover.hpp>

#include <algorithm>

#include <qdrantd/common/timer.hpp>

namespace qdrantd::cluster {

Status PointsMover::keep_going() const {
    if (base_.stopping()) return Error{ErrorCode::kCancelled, "the server is stopping"};
    return {};
}

void PointsMover::pause(Duration time) {
    auto promise = std::make_shared<std::promise<void>>();
    Timer::instance().after(time, [promise] { promise->set_value(); });
    promise->get_future().wait();
}

bool PointsMover::may_pass(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kRateLimited || error.code == ErrorCode::kInternal;
}

Status PointsMover::wait_until_merged(const meta::CollectionPtr& record, Deadline deadline) const {
    constexpr Duration kResponseTime = std::chrono::seconds(2);
    for (Duration backoff = std::chrono::milliseconds(2);; backoff *= 2) {
        const auto merged = answer_of<bool>([&](auto reply) {
            base_.unmerged->check_merged(record, Deadline::after(kResponseTime), std::move(reply));
        });
        if (merged.ok()) return {};
        if (deadline.passed() || !may_pass(merged.error())) return merged.error();
        pause(std::min(backoff, deadline.left()));
    }
}

Result<model::ScrollPage> PointsMover::read_page(collection::ShardClient& source,
                                                 model::ScrollRequest request,
                                                 const collection::ReadOptions& options) {
    for (;;) {
        request.limit = std::min<std::uint64_t>(request.limit, page_size_.points());
        auto page = answer_of<model::ScrollPage>(
            [&](auto reply) { source.scroll(request, options, std::move(reply)); });
        if (page.ok()) {
            page_size_.observe(page->points);
            return page;
        }
        // The caller retries transient errors, and then also reads the smaller page.
        const bool smaller = page_size_.shrink();
        if (!smaller || may_pass(page.error()) || page.error().code == ErrorCode::kCancelled)
            return page;
    }
}

Result<bool> PointsMover::is_clear(const ShardAddress& shard, PeerId primary,
                                   const FenceAsked& fence, Deadline deadline) const {
    if (primary == base_.self) {
        QD_TRY(answer_of<bool>([&](auto reply) {
            base_.when_settled(shard.uid, fence.applied, deadline, std::move(reply));
        }));
        const auto collection = base_.registry->find(shard.uid, shard.incarnation);
        return collection && collection->is_clear(shard.shard, fence.keys_version);
    }
    std::string body;
    append_address(shard, body);
    append_fence(fence, body);
    QD_ASSIGN(const auto answer, answer_of<std::string>([&](auto reply) {
                  base_.calls->call(primary, CallKind::kIsClear, std::move(body), deadline,
                                    std::move(reply));
              }));
    QD_ASSIGN(const auto clear, read_number(answer));
    return clear != 0;
}

}  // namespace qdrantd::cluster
