// SPDX-License-Identifier: Apache-2.0
// Observes the work that the local shards of one collection do, for usage counters and the list of
// slow requests.
// Thread safety: all methods are called concurrently and must not block.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::collection {

/// A request that kept a shard busy for a long time.
struct SlowOperation {
    std::string_view name;  // points-update, query, scroll, facet, count, retrieve
    std::string body;       // JSON, with long arrays truncated
    Duration took{};        // excludes time spent in queues
    /// The payload indexes that the request's filter lacks.
    std::vector<model::MissingIndex> missing;
};

class UsageObserver {
  public:
    virtual ~UsageObserver() = default;
    /// Called after every read and write.
    virtual void add(const model::HardwareUsage& usage) = 0;
    /// Requests that take at least this long are reported to slow().
    [[nodiscard]] virtual Duration slow_threshold() const = 0;
    virtual void slow(SlowOperation operation) = 0;
    /// Called with the new set of payload indexes whenever it changes.
    virtual void set_indexes(const model::FieldSchemas& fields) = 0;
};

}  // namespace qdrantd::collection
