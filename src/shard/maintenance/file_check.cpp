// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/file_check.hpp"

#include <fmt/core.h>

#include <qdrantd/shard/snapshot_check.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kRowsPerCancelCheck = 1024;
constexpr std::size_t kCheckCacheBytes = std::size_t{1} << 20;

Status read_rows(const storage::KvStore& store, const std::function<Status()>& check_cancelled) {
    for (const auto family : {segment::kLogFamily, segment::kPointsFamily, segment::kSlotsFamily,
                              segment::kPayloadFamily, segment::kMetaFamily}) {
        const auto rows = store.iterate(family);
        for (std::size_t n = 1; rows->valid(); rows->next(), ++n) {
            if (n % kRowsPerCancelCheck == 0) QD_TRY(check_cancelled());
        }
        QD_TRY(rows->status());
    }
    return {};
}

}  // namespace

Status verify_files(const ShardData& data, const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto manifest, read_manifest(data.store()));
    auto checked = segment::Segment::verify(data.segment_directory(manifest.number), manifest,
                                            check_cancelled);
    if (!checked.ok()) {
        // A concurrent vacuum removes the files of the segment that it replaces.
        QD_ASSIGN(const auto current, read_manifest(data.store()));
        if (current.number == manifest.number) return checked;
    }
    return read_rows(data.store(), check_cancelled);
}

Status check_linked_snapshot(const std::string& directory,
                             const std::function<Status()>& check_cancelled) {
    // The block cache of the process may hold intact blocks of a table that is corrupt on disk.
    storage::SharedResources::Options options;
    options.block_cache_bytes = kCheckCacheBytes;
    storage::SharedResources uncached(options);
    QD_ASSIGN(const auto linked,
              storage::open_rocksdb(fmt::format("{}/{}", directory, kStoreDirectory),
                                    store_families(), uncached, storage::OpenMode::kReadOnly));
    QD_ASSIGN(const auto manifest, read_manifest(*linked));
    QD_TRY(segment::Segment::verify(
        fmt::format("{}/{}/{}", directory, kSegmentsDirectory, manifest.number), manifest,
        check_cancelled));
    return read_rows(*linked, check_cancelled);
}

}  // namespace qdrantd::shard
