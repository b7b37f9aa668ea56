// SPDX-License-Identifier: Apache-2.0
// Bounds the memory that responses hold from their first record until they are sent. Clients
// control both the size of a response and how slowly they read it. Large responses have a budget of
// their own, so they never crowd out small ones.
// Usage: each API front end has one ResponseBudget and calls make() for each request. Call take()
// before or right after allocating for the response, call shrink_to() once it has its final form,
// and drop the reservation once it is sent.
// Thread safety: both classes are thread-safe, because several shards fill one response at once.
// Ownership: a reservation shares ownership of the budgets, so it may outlive the ResponseBudget.
// Errors: kBadRequest if a response is too large by itself, and kUnavailable if other responses
// have exhausted the budget, or if a response becomes large while the MemoryBudget is exhausted.
// Units: bytes, as estimated by the caller.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>

#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd {

class ResponseReservation {
  public:
    struct Limits {
        /// The limit for a single response.
        std::size_t response_bytes_max = std::size_t{256} << 20;
        /// The limit for all large responses together.
        std::size_t large_total_bytes_max = std::size_t{512} << 20;
        /// A response up to this size counts as small.
        std::size_t small_response_bytes_max = std::size_t{1} << 20;
        /// The limit for all small responses together.
        std::size_t small_total_bytes_max = std::size_t{256} << 20;
    };

    ResponseReservation(const Limits& limits, std::shared_ptr<ByteBudget> small,
                        std::shared_ptr<ByteBudget> large)
        : limits_(limits), small_(std::move(small)), large_(std::move(large)) {}

    /// After an error, the bytes that were reserved earlier stay reserved.
    Status take(std::size_t bytes);
    /// Releases everything above `bytes`.
    void shrink_to(std::size_t bytes);
    [[nodiscard]] std::size_t bytes() const;
    /// Returns whether take() has failed, in which case a retry of the request would fail too.
    [[nodiscard]] bool rejected() const;

  private:
    const Limits limits_;
    const std::shared_ptr<ByteBudget> small_;
    const std::shared_ptr<ByteBudget> large_;
    mutable std::mutex mutex_;
    ByteBudget::Reservation held_;
    bool is_large_ = false;  // whether held_ is charged to large_
    bool rejected_ = false;
};

class ResponseBudget {
  public:
    explicit ResponseBudget(const ResponseReservation::Limits& limits = {});
    [[nodiscard]] std::shared_ptr<ResponseReservation> make() const;

  private:
    const ResponseReservation::Limits limits_;
    const std::shared_ptr<ByteBudget> small_;
    const std::shared_ptr<ByteBudget> large_;
};

}  // namespace qdrantd
