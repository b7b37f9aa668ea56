// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/run_claim.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kRenewEvery = std::chrono::seconds(5);
constexpr Duration kPinCallTime = std::chrono::seconds(5);
/// This may be short, because an owner that is still alive notices the loss of its claim.
constexpr std::int64_t kStaleAfterSec = 60;
/// Older versions do not notice it.
constexpr std::int64_t kOlderVersionStaleAfterSec = 15L * 60;

void release_claim(ObjectStore& target, const BackupRun& run) {
    const auto removed = target.remove(key_of_run(run.number));
    if (!removed.ok())
        log_warn("cluster", "backup_lock_not_released", "error={:?}", describe(removed.error()));
}

}  // namespace

std::unique_ptr<ObjectStore> open_backup_target(const BackupOptions& options,
                                                CancellationCheck check_cancelled) {
    if (options.s3) return make_s3_store(*options.s3, std::move(check_cancelled));
    return make_directory_store(options.directory);
}

bool is_stale(const BackupRun& run, std::int64_t now_sec) {
    const auto limit = run.cluster == 0 ? kOlderVersionStaleAfterSec : kStaleAfterSec;
    return run.renewed_sec < now_sec - limit || run.renewed_sec > now_sec + limit;
}

Result<std::vector<BackupRun>> list_runs(ObjectStore& target) {
    QD_ASSIGN(const auto keys, target.list(kRunPrefix));
    std::vector<BackupRun> runs;
    for (const auto& [key, bytes] : keys) {
        if (key.size() != key_of_run(0).size()) continue;
        const auto text = target.get(key);
        if (!text.ok() && text.error().code == ErrorCode::kNotFound) continue;
        QD_TRY(text);
        if (auto run = decode_run(*text)) runs.push_back(*std::move(run));
    }
    return runs;
}

Result<std::unique_ptr<RunClaim>> RunClaim::acquire(ObjectStore& target, BackupRun run,
                                                    IsAbandoned is_abandoned) {
    run.started_sec = wall_clock_sec();
    const bool deletes = run.name.empty();
    auto claim =
        std::unique_ptr<RunClaim>(new RunClaim(target, std::move(run), std::move(is_abandoned)));
    auto written = claim->write();
    if (!deletes) QD_TRY(written);
    QD_TRY(claim->check_no_other_writer());
    return claim;
}

RunClaim::~RunClaim() {
    if (stored_) release_claim(target_, run_);
}

Status RunClaim::write() {
    run_.renewed_sec = wall_clock_sec();
    auto written = target_.put(key_of_run(run_.number), encode(run_));
    stored_ = stored_ || written.ok();
    next_write_ = Deadline::after(kRenewEvery);
    return written;
}

Status RunClaim::check_no_other_writer() {
    QD_ASSIGN(const auto runs, list_runs(target_));
    for (const auto& other : runs) {
        if (other.number == run_.number) continue;
        if (is_abandoned_(other)) {
            QD_TRY(target_.remove(key_of_run(other.number)));
        } else if (!other.read_only) {
            return Error{
                ErrorCode::kAlreadyExists,
                other.name.empty()
                    ? fmt::format("peer {} is deleting backups; try again later", other.peer.value)
                    : fmt::format("peer {} is working on backup {}; try again later",
                                  other.peer.value, other.name)};
        }
    }
    return {};
}

Status RunClaim::renew(std::uint64_t done, std::uint64_t total) {
    run_.done = done;
    run_.total = total;
    if (next_write_.passed()) return confirm();
    return stored_ ? Status() : check_no_other_writer();
}

Status RunClaim::confirm() {
    if (!stored_) {
        ignore_result(write(), "the target is still full");
        return check_no_other_writer();
    }
    const auto held = target_.get(key_of_run(run_.number));
    if (!held.ok() && held.error().code == ErrorCode::kNotFound) {
        return Error{ErrorCode::kCancelled,
                     fmt::format("another peer took over the claim on {} because this peer did "
                                 "not renew it in time; try again",
                                 target_.name())};
    }
    QD_TRY(held);
    ignore_result(write(), "if the claim expires, the next check finds it missing");
    return {};
}

Result<std::set<std::string>> RunClaim::pinned_backups() {
    QD_ASSIGN(const auto runs, list_runs(target_));
    std::set<std::string> names;
    for (const auto& other : runs) {
        if (other.read_only && !is_abandoned_(other)) names.insert(other.name);
    }
    return names;
}

BackupPin::BackupPin(const BackupOptions& options, BackupRun run)
    : run_(std::move(run)), target_(open_backup_target(options, [this]() -> Status {
          if (!call_deadline_.passed()) return {};
          return Error{ErrorCode::kCancelled, "the target did not accept the claim in time"};
      })) {
    run_.read_only = true;
    run_.started_sec = wall_clock_sec();
    renew();
}

BackupPin::~BackupPin() {
    call_deadline_ = Deadline::after(kPinCallTime);
    if (stored_) release_claim(*target_, run_);
}

void BackupPin::renew() {
    if (!next_write_.passed()) return;
    run_.renewed_sec = wall_clock_sec();
    call_deadline_ = Deadline::after(kPinCallTime);
    const auto written = target_->put(key_of_run(run_.number), encode(run_));
    stored_ = stored_ || written.ok();
    next_write_ = stored_ ? Deadline::after(kRenewEvery) : Deadline::never();
    if (!written.ok()) {
        log_info("cluster", "backup_not_pinned", "name={} error={:?}", run_.name,
                 describe(written.error()));
    }
}

}  // namespace qdrantd::cluster
