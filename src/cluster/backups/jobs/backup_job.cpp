// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/backup_job.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

#include "cluster/backups/consistent_cut.hpp"
#include "cluster/backups/repository/retention.hpp"
#include "cluster/backups/repository/verification.hpp"

namespace qdrantd::cluster {

namespace {

constexpr Duration kStartUploadTime = std::chrono::seconds(5);
/// A peer may die during the upload, and a replica or a reused part may turn out to be corrupt.
constexpr int kBackupAttempts = 4;

bool is_retryable_backup_error(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kNotFound ||
           error.code == ErrorCode::kPreconditionFailed;
}

class BackupMaker {
  public:
    explicit BackupMaker(const BackupJobContext& context)
        : context_(context), target_(*context.target) {}

    Result<BackupDescription> run() {
        QD_TRY(adopt_target(target_));
        QD_ASSIGN(catalog_,
                  read_catalog(target_, context_.job.cluster, context_.log->published()->state));
        auto candidate = attempt();
        for (int tries = 1; !candidate.ok() && tries < kBackupAttempts; ++tries) {
            if (!is_retryable_backup_error(candidate.error()) || !check_cancelled().ok()) break;
            log_warn("cluster", "backup_retried", "name={} error={:?}", context_.job.name,
                     describe(candidate.error()));
            candidate = attempt();
        }
        if (!candidate.ok()) {
            // Parts that were uploaded speed up the next backup, unless they fill the target.
            if (candidate.error().code == ErrorCode::kInsufficientStorage) clean_up({});
            return std::move(candidate).error();
        }
        // The backup exists from here on.
        QD_TRY(context_.claim->confirm());
        QD_TRY(
            target_.put(kManifestPrefix + candidate->manifest.name, encode(candidate->manifest)));
        auto backup = describe(candidate->manifest, true);
        if (candidate->depth == VerifyDepth::kContent) {
            backup.verified = {wall_clock_sec(), 0};
            store_verification(target_, backup.name, *backup.verified);
        }
        clean_up(candidate->expired);
        return backup;
    }

  private:
    struct Verified {
        BackupManifest manifest;
        VerifyDepth depth = VerifyDepth::kContent;
        std::vector<std::string> expired;  // the backups that it supersedes
    };

    Status check_cancelled() const { return context_.on_progress(done_, total_); }

    Result<Verified> attempt() {
        auto uploaded = upload();
        context_.peers->end(context_.peers->members(), context_.job.run);
        Verified candidate;
        QD_ASSIGN(candidate.manifest, std::move(uploaded));
        auto entries = catalog_.entries;
        entries.push_back(catalog_entry(candidate.manifest, true));
        candidate.expired = expired_backups(entries, context_.options->keep);
        if (!context_.options->verify && candidate.expired.empty())
            candidate.depth = VerifyDepth::kListing;
        const TransferContext reading{[this] { return check_cancelled(); }};
        QD_ASSIGN(const auto corrupt,
                  count_corrupt_parts(target_, candidate.manifest, reading, candidate.depth));
        if (corrupt == 0) return candidate;
        // The corrupt parts are marked now, so another attempt uploads them again.
        return Error{ErrorCode::kUnavailable,
                     fmt::format("{} parts of the backup are missing or corrupt in {}; check that "
                                 "storage",
                                 corrupt, target_.name())};
    }

    /// Takes one cut and has the peers upload it.
    Result<BackupManifest> upload() {
        const auto& peers = *context_.peers;
        const auto run = context_.job.run;
        QD_ASSIGN(const auto cut,
                  make_consistent_cut(peers, context_.job.coordinator, *context_.log, run,
                                      context_.collections, [this] { return check_cancelled(); }));
        std::vector<PeerId> storing;
        for (const auto& [peer, shards] : cut.shards)
            storing.push_back(peer);
        QD_TRY(first_peer_error(
            peers.broadcast(storing, {BackupStep::kStore, run}, kStartUploadTime)));
        const auto note_progress = [this](const BackupResponse& sums) {
            done_ = sums.done;
            total_ = sums.total;
            return check_cancelled();
        };
        QD_ASSIGN(const auto responses, peers.wait_for_work(storing, run, note_progress));
        BackupManifest manifest;
        std::vector<BackedUpShard> stored;
        for (const auto& [peer, response] : responses) {
            stored.insert(stored.end(), response.shards.begin(), response.shards.end());
            new_bytes_ += response.uploaded_bytes;
        }
        QD_ASSIGN(manifest.collections, check_shards(cut, stored));
        for (const auto& [alias, collection] : cut.metadata->state.aliases()) {
            if (cut.scope.covers(collection)) manifest.aliases.emplace(alias, collection);
        }
        manifest.name = context_.job.name;
        manifest.time_sec = context_.job.started_sec;
        manifest.cluster = context_.job.cluster;
        manifest.sequence = catalog_.next_sequence();
        manifest.partial = !context_.collections.empty();
        manifest.without_quorum = !cut.scope.has_quorum;
        manifest.pause_ms = cut.pause_ms;
        manifest.new_bytes = new_bytes_;
        return manifest;
    }

    /// What cannot be removed now is removed by the next backup.
    void clean_up(const std::vector<std::string>& expired) {
        const auto cleaned = [&]() -> Status {
            QD_ASSIGN(const auto pinned, context_.claim->pinned_backups());
            for (const auto& name : expired) {
                if (pinned.contains(name)) continue;
                QD_TRY(check_cancelled());
                QD_TRY(remove_manifest(target_, name));
                log_info("cluster", "backup_removed", "name={}", name);
            }
            QD_TRY(remove_unreferenced_parts(target_, [this] { return check_cancelled(); }));
            return {};
        }();
        if (!cleaned.ok())
            log_warn("cluster", "backup_cleanup_failed", "error={:?}", describe(cleaned.error()));
    }

    const BackupJobContext& context_;
    ObjectStore& target_;
    Catalog catalog_;
    std::uint64_t done_ = 0, total_ = 0, new_bytes_ = 0;
};

}  // namespace

Result<BackupDescription> make_backup(const BackupJobContext& context) {
    return BackupMaker(context).run();
}

void store_verification(ObjectStore& target, const std::string& name,
                        const BackupDescription::Verified& verification) {
    const auto stored = target.put(kVerificationPrefix + name, encode(verification));
    if (!stored.ok()) {
        log_warn("cluster", "backup_verification_not_saved", "name={} error={:?}", name,
                 describe(stored.error()));
    }
}

}  // namespace qdrantd::cluster
