// SPDX-License-Identifier: Apache-2.0
// Room for one answer, from its first record until it was sent: what clients ask for, and how
// slowly they read it, is theirs to choose. How to use: one ResponseBudget for a door, make() a room
// for each request, take() before or right after memory is used for its answer, shrink_to() once the
// answer has its final form, and drop the room when it was sent. Answers above Limits::small_response_bytes_max
// share a bound of their own, so that they never crowd out small ones. Thread safety: all methods
// of both; several shards gather at once. Ownership: a room shares the bounds, so it may outlive
// the ResponseBudget. Errors: kBadRequest for an answer that is too large by itself, kUnavailable when
// others take the room. Units: bytes, as estimated by the caller.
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
        std::size_t response_bytes_max = std::size_t{256} << 20;     // of a single answer
        std::size_t large_total_bytes_max = std::size_t{512} << 20;     // of all that are not small
        std::size_t small_response_bytes_max = std::size_t{1} << 20;     // answers up to this are small
        std::size_t small_total_bytes_max = std::size_t{256} << 20;  // of all small ones
    };

    ResponseReservation(const Limits& limits, std::shared_ptr<ByteBudget> small,
               std::shared_ptr<ByteBudget> large)
        : limits_(limits), small_(std::move(small)), large_(std::move(large)) {}

    /// What was taken before stays taken after an error.
    Status take(std::size_t bytes);
    /// Gives back what is above `bytes`.
    void shrink_to(std::size_t bytes);
    [[nodiscard]] std::size_t bytes() const;
    /// take() gave an error: another try of the same request would, too.
    [[nodiscard]] bool rejected() const;

  private:
    const Limits limits_;
    const std::shared_ptr<ByteBudget> small_;
    const std::shared_ptr<ByteBudget> large_;
    mutable std::mutex mutex_;
    ByteBudget::Reservation held_;
    bool is_large_ = false;  // held_ is of `large_`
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
