// SPDX-License-Identifier: Apache-2.0
// Request counts and latencies of an API front end, by endpoint and status, both in total and per
// collection.
// Usage: record() each completed request, and read() the values for GET /metrics and GET
// /telemetry. record() takes about 0.25 microseconds: it updates shared atomics, and locks only
// when the thread sees a series for the first time.
// Thread safety: all methods are thread-safe.
// Limits: per-collection series beyond Limits::series are counted under kOtherCollections, as are
// failed requests for names that have never had a successful request.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::metrics {

/// The upper bounds of the histogram buckets, in seconds. A last bucket has no upper bound.
inline constexpr std::array<double, 11> kLatencyBucketBounds{0.001, 0.005, 0.01, 0.02, 0.05, 0.1,
                                                             0.5,   1,     5,    10,   50};

/// Times are in microseconds.
struct LatencyStatistics {
    std::uint64_t count = 0;
    std::uint64_t total = 0;
    std::uint64_t shortest = 0, longest = 0;
    std::uint64_t average = 0;  // of the last 128 requests
    std::int64_t last = 0;      // time of the last request, since the Unix epoch
    std::array<std::uint64_t, kLatencyBucketBounds.size() + 1> buckets{};  // not cumulative
};

/// The statistics of one series.
struct EndpointStatistics {
    std::string method;      // `PUT`; empty for gRPC
    std::string endpoint;    // `/collections/{collection_name}/points`, `/qdrant.Points/Upsert`
    int status = 0;          // an HTTP status or a gRPC code
    std::string collection;  // as named in the request; empty in totals
    LatencyStatistics latency;
};

/// The label of the overflow series. No collection name can contain this character.
inline constexpr std::string_view kOtherCollections = "*";

/// REQUIRES: `method` and `endpoint` have static storage duration, like the route tables.
struct RequestSample {
    std::string_view method;
    std::string_view endpoint;
    int status = 0;
    bool succeeded = false;
    std::string_view collection;  // empty if the request names no collection
    Duration latency{};
};

class RequestStatistics {
  public:
    struct Limits {
        std::size_t series = 5000;              // the maximum number of per-collection series
        Duration idle = std::chrono::hours(1);  // an idle collection may then be evicted
    };
    explicit RequestStatistics(Limits limits, const Clock& clock = SystemClock::instance());
    RequestStatistics() : RequestStatistics(Limits()) {}
    ~RequestStatistics();
    RequestStatistics(const RequestStatistics&) = delete;
    RequestStatistics& operator=(const RequestStatistics&) = delete;

    void record(const RequestSample& sample);

    /// Both are sorted by collection, endpoint, method and status.
    [[nodiscard]] std::vector<EndpointStatistics> read() const;
    [[nodiscard]] std::vector<EndpointStatistics> read_by_collection() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// The statistics of both API front ends, which receive them through their options.
struct ApiStatistics {
    RequestStatistics rest, grpc;
};

}  // namespace qdrantd::metrics
