// SPDX-License-Identifier: Apache-2.0
// Where large bodies are decoded: on threads of their own, so that small requests do not wait, and
// only as many at once as their parsed documents fit into a bound (a document of numbers takes
// dozens of times its text). How to use: charge() every request before it is decoded and keep the
// Hold until it is answered; run() the decoding of large ones. Thread safety: all methods; stop()
// once. Ownership: tasks own what they need. Errors: kUnavailable when there is no room.
#pragma once

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/resource_gauges.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

/// About what a text's decoding takes, in bytes; never far too little, whatever the text is.
struct DecodeCost {
    std::size_t parsing = 0;  // while it is decoded: the parsed document, twice for its payloads
    std::size_t decoded = 0;  // of the decoded request, until it is answered
    static DecodeCost of(std::string_view text);
};

class DecodePool {
  public:
    explicit DecodePool(const Options& options);

    /// Room for a decoded request.
    Result<ByteBudget::Reservation> charge(std::size_t decoded);
    /// Runs `work` on a thread that has room for `parsing` bytes; it gets an error instead where
    /// none comes free in time. Refused at once when too many are waiting.
    Status run(std::size_t parsing, UniqueFunction<void(Status, JsonParser&)> work);
    /// Lets what was taken finish.
    void stop() { pool_.stop(); }

  private:
    const std::shared_ptr<ByteBudget> decoded_;
    const std::shared_ptr<ByteBudget> parsing_;
    ThreadPool pool_;
    const QueueGauge queue_{"rest_decode", pool_};
    const MemoryGauge bytes_{"rest_requests", [decoded = decoded_, parsing = parsing_] {
                                 return decoded->used() + parsing->used();
                             }};
};

}  // namespace qdrantd::rest
