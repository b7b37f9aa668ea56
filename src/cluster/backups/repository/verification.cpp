// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/verification.hpp"

#include <optional>
#include <unordered_set>

#include <qdrantd/base/concurrency/bounded_tasks.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Nothing if the part is corrupt.
Result<std::optional<std::string>> read_or_mark(ObjectStore& target, ContentStore& objects,
                                                const std::string& digest) {
    auto bytes = objects.get(digest);
    if (bytes.ok()) return std::optional(*std::move(bytes));
    if (bytes.error().code != ErrorCode::kChecksum) return bytes.error();
    log_error("cluster", "backup_corrupt", "error={:?}", describe(bytes.error()));
    // A read-only target can be verified, too.
    if (const auto marked = target.put(kCorruptMarkPrefix + digest, "-"); !marked.ok())
        log_warn("cluster", "backup_part_not_marked", "error={:?}", describe(marked.error()));
    return std::optional<std::string>();
}

void log_absent_part(const std::string& digest) {
    log_error("cluster", "backup_corrupt",
              "error=\"part {} of the backup is missing, truncated or archived\"", digest);
}

}  // namespace

Result<std::uint64_t> count_corrupt_parts(ObjectStore& target, const BackupManifest& manifest,
                                          const TransferContext& transfer, VerifyDepth depth) {
    ContentStore objects(target);
    QD_TRY(objects.load_index());
    std::atomic<std::uint64_t> corrupt{0};
    std::unordered_set<std::string> seen;
    TaskQueue queue(
        {.name = "backup-verify", .concurrency = kPartsInFlight, .priority = TaskPriority::kLow});
    BoundedTasks reads(queue, kPartsInFlight);
    const auto check = [&](const std::string& digest, std::uint64_t bytes) -> Status {
        QD_TRY(transfer.check_cancelled());
        const bool first = seen.insert(digest).second;
        const bool listed = objects.listed_size(digest) == bytes;
        if (first && !listed) {
            log_absent_part(digest);
            ++corrupt;
        }
        if (!first || !listed || depth == VerifyDepth::kListing) {
            transfer.add_done(bytes);
            return {};
        }
        reads.start([&target, &objects, &corrupt, &transfer, digest, bytes]() -> Status {
            QD_ASSIGN(const auto part, read_or_mark(target, objects, digest));
            if (!part) ++corrupt;
            transfer.add_done(bytes);
            return {};
        });
        return reads.error();
    };
    for (const auto& collection : manifest.collections) {
        for (const auto& shard : collection.shards) {
            std::optional<std::string> list;
            if (objects.listed_size(shard.digest)) {
                QD_ASSIGN(list, read_or_mark(target, objects, shard.digest));
            } else {
                log_absent_part(shard.digest);
            }
            if (!list) {
                ++corrupt;
                continue;
            }
            QD_ASSIGN(const auto stored, decode_stored_shard(*list));
            for (const auto& part : stored.all_parts())
                QD_TRY(check(part.name, part.bytes));
        }
    }
    QD_TRY(reads.wait());
    return corrupt.load();
}

}  // namespace qdrantd::cluster
