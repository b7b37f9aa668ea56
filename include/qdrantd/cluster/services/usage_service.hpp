// SPDX-License-Identifier: Apache-2.0
// Reports what requests cost, by collection. The usage counters cover this peer. The slow requests
// and the fields that lack an index cover all peers that respond promptly. Nothing is persisted.
// Thread safety: all methods; none blocks.
// Ownership: results are returned by value.
//
// usage() supplies the `collection_hardware_metric_*` metrics, whether or not
// `service.hardware_reporting` includes usage in responses.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::cluster {

/// Identical requests share one entry.
struct SlowRequest {
    std::string collection;
    std::string name;     // points-update, query, scroll, facet, count, retrieve
    std::string body;     // JSON, with long arrays truncated
    Duration took{};      // the longest duration
    std::int64_t at = 0;  // when that run happened, in microseconds since the Unix epoch
    std::uint64_t count = 1;
    std::optional<PeerId> peer = {};  // the peer that ran it; nullopt in standalone mode
};

/// A field without an index that a slow filter used.
struct UnindexedField {
    std::string collection;
    model::JsonPath field;
    std::vector<model::FieldSchema> choices;  // any of these indexes would help
    std::int64_t at = 0;                      // microseconds since the Unix epoch
};

class UsageService {
  public:
    virtual ~UsageService() = default;

    /// Returns the usage of each local collection since the process started.
    [[nodiscard]] virtual std::map<std::string, model::HardwareUsage> usage() const = 0;
    /// Replies with the slowest request first.
    virtual void slow_requests(Reply<std::vector<SlowRequest>> reply) = 0;
    virtual void unindexed_fields(Reply<std::vector<UnindexedField>> reply) = 0;
    virtual void clear_unindexed_fields(Reply<bool> reply) = 0;
};

}  // namespace qdrantd::cluster
