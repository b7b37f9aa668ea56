// SPDX-License-Identifier: Apache-2.0
// Routes one write to the primary of its shard, across failovers. Every attempt carries the same
// operation id, so the write is applied at most once. If the write fails although an attempt may
// have been applied, or may still be, the error says so.
// How to use: RoutedWrite::start().
// Thread safety: responses may arrive on any thread.
// Ownership: kept alive by its attempts and its timer.
// Errors: see ReplicaRouter.
#pragma once

#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/cluster/routing/replica_router.hpp>

namespace qdrantd::cluster {

class RoutedWrite : public std::enable_shared_from_this<RoutedWrite> {
  public:
    static void start(std::shared_ptr<ReplicaRouter::Shared> shared, model::WriteBatch batch,
                      collection::WriteOptions options, Reply<model::UpdateResult> reply);

    RoutedWrite(std::shared_ptr<ReplicaRouter::Shared> shared, model::WriteBatch batch,
                collection::WriteOptions options, Reply<model::UpdateResult> reply);

  private:
    void try_primary();
    void on_response(std::uint64_t number, Result<model::UpdateResult> result);
    void record_attempt_result(const Result<model::UpdateResult>& result);
    [[nodiscard]] Error give_up_error(Error error) const;
    /// Returns an error if no in-sync replica is usable and none may be restarting right now.
    [[nodiscard]] std::optional<Error> unrecoverable_error() const;
    /// Whether a replica within its quota would have become primary by now, if there were one.
    [[nodiscard]] bool all_over_quota() const;
    /// Returns the error to finish with after a failed attempt, or nullopt to retry.
    [[nodiscard]] std::optional<Error> final_error(const Error& error) const;
    /// Returns an error if this peer is partitioned and knows that there is no degraded primary.
    [[nodiscard]] std::optional<Error> partitioned_error() const;
    /// Returns the error for a write without quorum, or nullopt while it should keep waiting.
    [[nodiscard]] std::optional<Error> no_quorum_error(const Error& error, Duration waited) const;
    void arm_check_timer();
    void on_check_timer();
    void retry_after_delay(Duration delay);
    void finish(Result<model::UpdateResult> result);
    [[nodiscard]] bool primary_changed() const;

    const std::shared_ptr<ReplicaRouter::Shared> shared_;
    const model::WriteBatch batch_;
    const collection::WriteOptions options_;
    const TimePoint started_at_;

    mutable std::mutex mutex_;
    Reply<model::UpdateResult> reply_;  // empty once finished
    std::uint64_t attempts_ = 0;
    std::uint64_t in_flight_ = 0;   // attempts without a response
    bool outcome_unknown_ = false;  // a failed attempt may have been applied
    Epoch attempt_epoch_;           // of the last attempt
    Duration backoff_;
    bool retry_rejected_ = false;  // the pool rejected a retry, so the check timer makes it
    Timer::Ticket timer_{};
};

}  // namespace qdrantd::cluster
