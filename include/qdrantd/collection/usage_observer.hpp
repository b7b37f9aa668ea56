// SPDX-License-Identifier: Apache-2.0
// Told of the work that the shards of one collection do in this process, for counters and for what
// was slow. Thread safety: all methods, called by many threads at once; they must not block.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/model/config/strict_mode.hpp>

namespace qdrantd::collection {

/// A request that kept a shard busy for long.
struct SlowOperation {
    std::string_view name;  // points-update, query, scroll, facet, count, retrieve
    std::string body;       // JSON, long arrays cut
    Duration took{};        // without waiting in queues
    /// Of its filter.
    std::vector<model::MissingIndex> missing;
};

class UsageObserver {
  public:
    virtual ~UsageObserver() = default;
    /// After every read and write.
    virtual void add(const model::HardwareUsage& usage) = 0;
    /// From which time on slow() wants to know of a request.
    [[nodiscard]] virtual Duration slow_threshold() const = 0;
    virtual void slow(SlowOperation work) = 0;
    /// The payload indexes that there are from now on.
    virtual void set_indexes(const model::FieldSchemas& fields) = 0;
};

}  // namespace qdrantd::collection
