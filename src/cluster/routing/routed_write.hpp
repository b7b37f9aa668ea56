// SPDX-License-Identifier: Apache-2.0
// One write on its way to whoever reigns over its shard, through takeovers: every try carries the
// same operation id, so that it is done once. One that is given up says so where a try may have
// been carried out, or may be yet. How to use: RoutedWrite::start(). Thread safety: replies come on
// any thread. Ownership: kept alive by its tries and its timer. Errors: as ReplicaRouter.
#pragma once

#include <memory>
#include <mutex>

#include <qdrantd/cluster/routing/replica_router.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

class RoutedWrite : public std::enable_shared_from_this<RoutedWrite> {
  public:
    static void start(std::shared_ptr<ReplicaRouter::Shared> shared,
                      model::UpdateOperation operation, collection::WriteOptions options,
                      Reply<model::UpdateResult> reply);

    RoutedWrite(std::shared_ptr<ReplicaRouter::Shared> shared, model::UpdateOperation operation,
                collection::WriteOptions options, Reply<model::UpdateResult> reply);

  private:
    void try_primary();
    void on_response(std::uint64_t number, Result<model::UpdateResult> result);
    void record_attempt_result(const Result<model::UpdateResult>& result);
    [[nodiscard]] Error give_up_error(Error why) const;
    /// Set when only the return of a member would help, and none may be starting right now.
    [[nodiscard]] std::optional<Error> unrecoverable_error() const;
    /// Another copy that is within its quota would have taken over by now.
    [[nodiscard]] bool all_over_quota() const;
    /// What a failed try ends with, or nothing when another one is to be made.
    [[nodiscard]] std::optional<Error> final_error(const Error& error) const;
    /// Set when this peer is cut off, and it is known that no copy takes writes alone.
    [[nodiscard]] std::optional<Error> partitioned_error() const;
    /// Of a write that nobody can confirm; nothing while a copy may yet take it alone.
    [[nodiscard]] std::optional<Error> no_quorum_error(const Error& error, Duration waited) const;
    void arm_check_timer();
    void on_check_timer();
    void retry_after_delay(Duration pause);
    void finish(Result<model::UpdateResult> result);
    [[nodiscard]] bool primary_changed() const;

    const std::shared_ptr<ReplicaRouter::Shared> shared_;
    const model::UpdateOperation operation_;
    const collection::WriteOptions options_;
    const TimePoint started_at_;

    mutable std::mutex mutex_;
    Reply<model::UpdateResult> reply_;  // empty once answered
    std::uint64_t attempts_ = 0;
    std::uint64_t in_flight_ = 0;  // tries that nobody answered
    bool outcome_unknown_ = false;          // one ended without telling whether it was carried out
    Epoch attempt_epoch_;                  // of the last try
    Duration backoff_;
    bool retry_rejected_ = false;  // the pool took no other try; the watch makes it
    Timer::Ticket timer_{};
};

}  // namespace qdrantd::cluster
