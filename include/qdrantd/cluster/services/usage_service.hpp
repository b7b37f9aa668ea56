// SPDX-License-Identifier: Apache-2.0
// What requests cost, by collection: counters of work here; slow requests, and fields whose index
// would have helped, of all peers that answer within moments. In memory only. Thread safety: all
// methods, from any thread; they do not block. Ownership: answers are copies.
//
// For /metrics: usage() has the sums behind `collection_hardware_metric_*`, whether or not
// `service.hardware_reporting` shows them in answers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::cluster {

/// Equal requests are one.
struct SlowRequest {
    std::string collection;
    std::string name;     // points-update, query, scroll, facet, count, retrieve
    std::string body;     // JSON, long arrays cut
    Duration took{};      // the slowest time
    std::int64_t at = 0;  // when that was; microseconds since the epoch
    std::uint64_t count = 1;
    std::optional<PeerId> peer = {};  // whose shards took so long; none: the process stands alone
};

/// A field that a slow filter asked about, without an index.
struct UnindexedField {
    std::string collection;
    model::JsonPath field;
    std::vector<model::FieldSchema> choices;  // any of them would help
    std::int64_t at = 0;                      // microseconds since the epoch
};

class UsageService {
  public:
    virtual ~UsageService() = default;

    /// Since the start, of each collection that is here.
    [[nodiscard]] virtual std::map<std::string, model::HardwareUsage> usage() const = 0;
    /// The slowest first.
    virtual void slow_requests(Reply<std::vector<SlowRequest>> reply) = 0;
    virtual void unindexed_fields(Reply<std::vector<UnindexedField>> reply) = 0;
    virtual void clear_unindexed_fields(Reply<bool> reply) = 0;
};

}  // namespace qdrantd::cluster
