// SPDX-License-Identifier: Apache-2.0
// Measures the reads and writes of one shard, and reports them to the collection's observer and to
// the report of the request.
// How to use: wrap a read in metered_read(), and the reply of a write in metered_write().
// Thread safety: free functions.
// Ownership: replies share the observer.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/report/request_json.hpp>
#include <qdrantd/model/report/request_report.hpp>

namespace qdrantd::collection {

/// The shard that does the work, and the recipients of the measurements.
struct MeteredShard {
    UsageObserver* observer = nullptr;    // may be null
    model::StageReport* stage = nullptr;  // may be null
    std::optional<PeerId> peer;
    ShardId shard;
    /// Called only for slow requests.
    std::function<model::FieldSchemas()> indexes;
};

/// Calls `read(report)` and returns its result.
template <typename Request, typename Read>
auto metered_read(const MeteredShard& metering, std::string_view name, const Request& request,
                  Read read) {
    const auto& clock = SystemClock::instance();
    model::ReadReport report;
    report.detailed = metering.stage != nullptr && metering.stage->detailed();
    const auto started_at = clock.now();
    auto result = read(&report);
    const auto took = clock.now() - started_at;
    report.microseconds = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count());
    if (metering.observer != nullptr) {
        metering.observer->add(report.usage());
        if (took >= metering.observer->slow_threshold()) {
            SlowOperation slow{name, model::request_json(request), took, {}};
            if constexpr (requires { request.filter; }) {
                if (request.filter)
                    slow.missing = model::missing_indexes(metering.indexes(), *request.filter);
            }
            metering.observer->slow(std::move(slow));
        }
    }
    if (metering.stage != nullptr)
        metering.stage->add({metering.peer, metering.shard, std::move(report)});
    return result;
}

/// Wraps `reply` so that it also reports the duration and size of the write to the observer.
/// `indexed` is true if the shard has payload indexes.
Reply<model::UpdateResult> metered_write(const std::shared_ptr<UsageObserver>& observer,
                                         const model::UpdateOperation& operation, bool indexed,
                                         Reply<model::UpdateResult> reply);

}  // namespace qdrantd::collection
