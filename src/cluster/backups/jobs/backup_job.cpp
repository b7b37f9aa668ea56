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
constexpr int kMakeTries = 4;

bool is_worth_another_try(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kNotFound ||
           error.code == ErrorCode::kPreconditionFailed;
}

class BackupMaker {
  public:
    explicit BackupMaker(const BackupJobContext& with) : with_(with), target_(*with.target) {}

    Result<BackupDescription> run() {
        QD_TRY(adopt_target(target_));
        QD_ASSIGN(catalog_,
                  read_catalog(target_, with_.job.cluster, with_.log->published()->state));
        auto made = attempt();
        for (int tries = 1; !made.ok() && tries < kMakeTries; ++tries) {
            if (!is_worth_another_try(made.error()) || !check_cancelled().ok()) break;
            log_warn("cluster", "backup_again", "name={} error={:?}", with_.job.name,
                     describe(made.error()));
            made = attempt();
        }
        if (!made.ok()) {
            // Parts that were uploaded speed up the next backup, unless they fill the target.
            if (made.error().code == ErrorCode::kInsufficientStorage) clean_up({});
            return std::move(made).error();
        }
        // The backup exists from here on.
        QD_TRY(with_.claim->confirm());
        QD_TRY(target_.put(kManifestPrefix + made->manifest.name, encode(made->manifest)));
        auto backup = describe(made->manifest, true);
        if (made->depth == VerifyDepth::kContent) {
            backup.verified = {wall_clock_sec(), 0};
            store_verification(target_, backup.name, *backup.verified);
        }
        clean_up(made->expired);
        return backup;
    }

  private:
    struct Verified {
        BackupManifest manifest;
        VerifyDepth depth = VerifyDepth::kContent;
        std::vector<std::string> expired;  // the backups that it supersedes
    };

    Status check_cancelled() const { return with_.on_progress(done_, all_); }

    Result<Verified> attempt() {
        auto uploaded = upload();
        with_.peers->end(with_.peers->members(), with_.job.run);
        Verified made;
        QD_ASSIGN(made.manifest, std::move(uploaded));
        auto entries = catalog_.entries;
        entries.push_back(catalog_entry(made.manifest, true));
        made.expired = expired_backups(entries, with_.options->keep);
        if (!with_.options->verify && made.expired.empty()) made.depth = VerifyDepth::kListing;
        std::atomic<std::uint64_t> read{0};
        const TransferContext reading{with_.readers, [this] { return check_cancelled(); }, &read};
        QD_ASSIGN(const auto corrupt, count_corrupt_parts(target_, made.manifest, reading, made.depth));
        if (corrupt == 0) return made;
        // The corrupt parts are marked now, so another attempt uploads them again.
        return Error{ErrorCode::kUnavailable,
                     fmt::format("{} parts of the backup are missing or corrupt in {}; check that "
                                 "storage",
                                 corrupt, target_.name())};
    }

    /// One cut, and what the peers store of it.
    Result<BackupManifest> upload() {
        const auto& peers = *with_.peers;
        const auto run = with_.job.run;
        QD_ASSIGN(const auto cut, make_consistent_cut(peers, with_.job.coordinator, *with_.log, run,
                                           with_.collections, [this] { return check_cancelled(); }));
        std::vector<PeerId> storing;
        for (const auto& [peer, shards] : cut.shards)
            storing.push_back(peer);
        QD_TRY(first_peer_error(
            peers.broadcast(storing, {BackupStep::kStore, run, 0, {}, {}}, kStartUploadTime)));
        const auto note_progress = [this](const BackupResponse& sums) {
            done_ = sums.done;
            all_ = sums.total;
            return check_cancelled();
        };
        QD_ASSIGN(const auto answers, peers.wait_for_work(storing, run, note_progress));
        BackupManifest manifest;
        std::vector<BackedUpShard> stored;
        for (const auto& [peer, answer] : answers) {
            stored.insert(stored.end(), answer.shards.begin(), answer.shards.end());
            new_bytes_ += answer.uploaded_bytes;
        }
        QD_ASSIGN(manifest.collections, check_shards(cut, stored));
        for (const auto& [alias, collection] : cut.metadata->state.aliases()) {
            if (cut.scope.covers(collection)) manifest.aliases.emplace(alias, collection);
        }
        manifest.name = with_.job.name;
        manifest.time_sec = with_.job.started_sec;
        manifest.cluster = with_.job.cluster;
        manifest.sequence = catalog_.next_sequence();
        manifest.partial = !with_.collections.empty();
        manifest.without_quorum = !cut.scope.has_quorum;
        manifest.pause_ms = cut.pause_ms;
        manifest.new_bytes = new_bytes_;
        return manifest;
    }

    /// What cannot be removed now is removed by the next backup.
    void clean_up(const std::vector<std::string>& expired) {
        const auto cleaned = [&]() -> Status {
            QD_ASSIGN(const auto pinned, with_.claim->pinned_backups());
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
            log_warn("cluster", "backups_not_tidied", "error={:?}", describe(cleaned.error()));
    }

    const BackupJobContext& with_;
    BackupStore& target_;
    Catalog catalog_;
    std::uint64_t done_ = 0, all_ = 0, new_bytes_ = 0;
};

}  // namespace

Result<BackupDescription> make_backup(const BackupJobContext& with) { return BackupMaker(with).run(); }

void store_verification(BackupStore& target, const std::string& name,
                   const BackupDescription::Verified& verdict) {
    const auto stored = target.put(kVerificationPrefix + name, encode(verdict));
    if (!stored.ok()) {
        log_warn("cluster", "backup_verdict_not_stored", "name={} error={:?}", name,
                 describe(stored.error()));
    }
}

}  // namespace qdrantd::cluster
