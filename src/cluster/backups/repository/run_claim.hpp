// SPDX-License-Identifier: Apache-2.0
// Claims on a target. One writer at a time makes or deletes backups there: it stores a record and
// renews it while it works. Two writers that begin at once see each other, because each writes
// before it lists. Restores only read, so they exclude nobody and need no right to write.
// How to use: acquire(), call renew() often, and destroy the claim at the end.
// Thread safety: one thread. Ownership: a RunClaim borrows its store.
// Errors: kAlreadyExists if another writer is active; kCancelled once the claim was revoked.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/cluster/backups/backup_options.hpp>
#include <qdrantd/cluster/transfer/object_store.hpp>

#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

/// `check_cancelled` is called during network waits, and its error aborts the operation.
std::unique_ptr<ObjectStore> open_backup_target(const BackupOptions& options,
                                                CancellationCheck check_cancelled);

class RunClaim {
  public:
    /// Whether the owner of another claim has stopped working. Its claim is then removed.
    using IsAbandoned = std::function<bool(const BackupRun&)>;

    /// A claim without a name is for deleting. It is granted even if the target is too full to
    /// store it; until it can be stored, every renew() checks for other writers instead.
    static Result<std::unique_ptr<RunClaim>> acquire(ObjectStore& target, BackupRun run,
                                                     IsAbandoned is_abandoned);
    ~RunClaim();
    RunClaim(const RunClaim&) = delete;
    RunClaim& operator=(const RunClaim&) = delete;

    /// Calls confirm() every few seconds.
    Status renew(std::uint64_t done, std::uint64_t total);
    /// Checks that the claim is still held, and stores it again.
    Status confirm();
    /// The backups that restores are reading.
    Result<std::set<std::string>> pinned_backups();

  private:
    RunClaim(ObjectStore& target, BackupRun run, IsAbandoned is_abandoned)
        : target_(target), run_(std::move(run)), is_abandoned_(std::move(is_abandoned)) {}
    Status write();
    Status check_no_other_writer();

    ObjectStore& target_;
    BackupRun run_;
    const IsAbandoned is_abandoned_;
    bool stored_ = false;
    Deadline next_write_ = Deadline::never();
};

/// Makes writers keep the backup that a restore reads. The restore is safe without it, so the pin
/// is given up if the target does not accept it promptly.
class BackupPin {
  public:
    BackupPin(const BackupOptions& options, BackupRun run);
    ~BackupPin();
    BackupPin(const BackupPin&) = delete;
    BackupPin& operator=(const BackupPin&) = delete;

    void renew();

  private:
    BackupRun run_;
    Deadline call_deadline_ = Deadline::never();
    Deadline next_write_ = Deadline::after({});
    bool stored_ = false;
    const std::unique_ptr<ObjectStore> target_;
};

/// Lists all claims in the target, skipping malformed ones.
Result<std::vector<BackupRun>> list_runs(ObjectStore& target);
/// Whether a claim has expired, for owners that cannot be reached. A claim that is dated in the
/// future expires, too.
bool is_stale(const BackupRun& run, std::int64_t now_sec);

}  // namespace qdrantd::cluster
