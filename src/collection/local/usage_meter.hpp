// SPDX-License-Identifier: Apache-2.0
// Measures the reads and writes of one shard, and tells those who want to know: the collection's
// watch of all, the request's report of its own. How to use: metered_read() around a read,
// metered_write() around the reply of a write. Thread safety: free functions. Ownership: replies
// share the watch.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/report/request_json.hpp>
#include <qdrantd/model/report/request_report.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::collection {

/// Which shard works, and for whom.
struct MeteredShard {
    UsageObserver* watch = nullptr;           // may be null
    model::StageReport* stage = nullptr;  // may be null
    std::optional<PeerId> peer;
    ShardId shard;
    /// Asked of slow requests alone.
    std::function<model::FieldSchemas()> indexes;
};

/// What `read(report)` returns.
template <typename Request, typename Read>
auto metered_read(const MeteredShard& by, std::string_view name, const Request& request,
                  Read read) {
    const auto& clock = SystemClock::instance();
    model::ReadReport report;
    report.detailed = by.stage != nullptr && by.stage->detailed();
    const auto began = clock.now();
    auto result = read(&report);
    const auto took = clock.now() - began;
    report.microseconds = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count());
    if (by.watch != nullptr) {
        by.watch->add(report.usage());
        if (took >= by.watch->slow_threshold()) {
            SlowOperation slow{name, model::request_json(request), took, {}};
            if constexpr (requires { request.filter; }) {
                if (request.filter)
                    slow.missing = model::missing_indexes(by.indexes(), *request.filter);
            }
            by.watch->slow(std::move(slow));
        }
    }
    if (by.stage != nullptr) by.stage->add({by.peer, by.shard, std::move(report)});
    return result;
}

/// `reply`, which also tells the watch how long the write took and what it wrote. `indexed`: there
/// are payload indexes.
Reply<model::UpdateResult> metered_write(const std::shared_ptr<UsageObserver>& watch,
                                         const model::UpdateOperation& operation, bool indexed,
                                         Reply<model::UpdateResult> reply);

}  // namespace qdrantd::collection
