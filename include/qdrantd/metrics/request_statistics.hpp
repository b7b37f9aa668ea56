// SPDX-License-Identifier: Apache-2.0
// How many requests a door answered and how long they took: by endpoint and status, and the same by
// collection. How to use: record() each answered request; read() gives values for GET /metrics and
// GET /telemetry. A record takes a quarter of a microsecond: threads share numbers, and a lock only
// for kinds of requests that they have not seen yet.
// Thread safety: all methods. Ownership: everything it gives is a value. Errors: none.
// Limits: so many series are kept by collection as Limits says; what is above is counted together,
// as are failed requests for names that nobody has used with success.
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

/// Upper bounds of the parts of the histogram; the last part has none.
inline constexpr std::array<double, 11> kLatencyBucketBounds{0.001, 0.005, 0.01, 0.02, 0.05, 0.1,
                                                        0.5,   1,     5,    10,   50};

/// In microseconds where it is not said otherwise.
struct LatencyStatistics {
    std::uint64_t count = 0;
    std::uint64_t total = 0;
    std::uint64_t shortest = 0, longest = 0;
    std::uint64_t average = 0;                                   // of the last 128
    std::int64_t last = 0;                                       // since the Unix epoch
    std::array<std::uint64_t, kLatencyBucketBounds.size() + 1> buckets{};  // answers in each part
};

/// The answers of one kind.
struct EndpointStatistics {
    std::string method;      // `PUT`; empty for gRPC
    std::string endpoint;    // `/collections/{collection_name}/points`, `/qdrant.Points/Upsert`
    int status = 0;          // of HTTP, or a code of gRPC
    std::string collection;  // as requests name it; empty in sums of all
    LatencyStatistics latency;
};

/// Instead of a collection's name, which cannot have this letter: what is counted together.
inline constexpr std::string_view kOtherCollections = "*";

/// `method` and `endpoint` are of the tables of the door: their text must stay for ever.
struct RequestSample {
    std::string_view method;
    std::string_view endpoint;
    int status = 0;
    bool succeeded = false;            // the request did what it asked for
    std::string_view collection;  // empty: of none
    Duration latency{};
};

class RequestStatistics {
  public:
    struct Limits {
        std::size_t series = 5000;              // by collection
        Duration idle = std::chrono::hours(1);  // a collection gives way to others after this time
    };
    explicit RequestStatistics(Limits limits, const Clock& clock = SystemClock::instance());
    RequestStatistics() : RequestStatistics(Limits()) {}
    ~RequestStatistics();
    RequestStatistics(const RequestStatistics&) = delete;
    RequestStatistics& operator=(const RequestStatistics&) = delete;

    void record(const RequestSample& answered);

    /// Sorted by collection, endpoint, method and status.
    [[nodiscard]] std::vector<EndpointStatistics> read() const;
    [[nodiscard]] std::vector<EndpointStatistics> read_by_collection() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Of both doors, which each gets with its options.
struct ApiStatistics {
    RequestStatistics rest, grpc;
};

}  // namespace qdrantd::metrics
