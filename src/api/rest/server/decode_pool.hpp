// SPDX-License-Identifier: Apache-2.0
// Decodes large bodies outside the REST workers, so that they do not delay small requests. A parsed
// document of numbers takes dozens of times the size of its text, so a memory budget limits how
// many bodies are decoded at once. Call charge() for every request before decoding, hold the
// reservation until the response is ready, and pass large bodies to run().
// Thread safety: all methods are thread-safe; call stop() once.
// Ownership: tasks own what they need.
// Errors: kUnavailable if a budget is exhausted.
#pragma once

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/resource_gauges.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// Estimates the memory needed to decode a text, in bytes. It is never far too low for any input.
struct DecodeCost {
    std::size_t parsing = 0;  // during decoding: the document, doubled for payloads
    std::size_t decoded = 0;  // the decoded request, until the response is ready
    static DecodeCost of(std::string_view text);
};

class DecodePool {
  public:
    explicit DecodePool(const Options& options);

    /// Reserves memory for a decoded request.
    Result<ByteBudget::Reservation> charge(std::size_t decoded);
    /// Runs `work` on the pool once `parsing` bytes are available. `work` receives an error if the
    /// wait times out. Fails immediately if the queue is full.
    Status run(std::size_t parsing, UniqueFunction<void(Status, JsonParser&)> work);
    /// Waits for the accepted tasks to finish.
    void stop() { decoders_.stop(); }

  private:
    const std::shared_ptr<ByteBudget> decoded_;
    const std::shared_ptr<ByteBudget> parsing_;
    TaskQueue decoders_;
    const QueueGauge queue_{"rest_decode", decoders_};
    const MemoryGauge bytes_{"rest_requests", [decoded = decoded_, parsing = parsing_] {
                                 return decoded->used() + parsing->used();
                             }};
};

}  // namespace qdrantd::rest
