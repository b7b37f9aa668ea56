// SPDX-License-Identifier: Apache-2.0
#include "segment/segment_stats.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/storage/file.hpp>

#include "segment/columns/disk_index.hpp"
#include "segment/columns/sparse_vector_column.hpp"

namespace qdrantd::segment {
namespace {

/// Sums the disk and page cache usage of a directory's files by name prefix.
class DirectoryUsage {
  public:
    explicit DirectoryUsage(const std::string& directory) {
        std::error_code error;
        std::filesystem::directory_iterator entries(directory, error);
        for (; !error && entries != std::filesystem::directory_iterator();
             entries.increment(error)) {
            // A file that was removed concurrently is skipped.
            std::error_code size_error;
            const auto bytes = entries->file_size(size_error);
            if (!size_error) files_.push_back({entries->path().string(), bytes});
        }
    }
    void add(const std::string& prefix, model::MemoryUsage& usage) const {
        for (const auto& [path, bytes] : files_) {
            if (!path.substr(path.rfind('/') + 1).starts_with(prefix)) continue;
            usage.disk_bytes += bytes;
            usage.cached_bytes += storage::cached_file_bytes(path);
        }
    }

  private:
    struct File {
        std::string path;
        std::uint64_t bytes;
    };
    std::vector<File> files_;
};

void add(const storage::ColumnFamilyUsage& family, model::MemoryUsage& usage) {
    usage.disk_bytes += family.disk;
    usage.ram_bytes += family.memory;
    usage.cached_bytes += family.cached;
}

}  // namespace

SegmentInfo collect_info(const PointTable& points, const VectorColumnSet& vectors,
                         const index::PayloadIndex& payload_index) {
    const auto latest = points.views().current();
    const auto visible = points.views().visible();
    const auto tombstoned = points.tombstoned();
    SegmentInfo info;
    info.points = visible.live;
    if (visible.slots < latest.slots) {
        const auto before = visible.slots == 0 ? 0 : tombstoned.rank(visible.slots - 1);
        const auto deferred = std::uint64_t{latest.slots} - visible.slots;
        info.deferred_points = deferred - std::min(deferred, tombstoned.cardinality() - before);
    }
    info.slots = latest.slots;
    for (const auto& column : vectors.all) {
        info.indexed_vectors += column->indexed();
        info.pending_vectors += column->unindexed(latest.slots);
        info.memory_bytes += column->bytes();
        info.vector_bytes += column->vector_bytes();
    }
    for (const auto& [name, column] : vectors.visible)
        info.vectors[name] = {column->live(), column->unindexed(latest.slots), column->indexed()};
    info.indexed_payloads = payload_index.points_indexed(tombstoned);
    info.memory_bytes += payload_index.bytes() + points.bytes();
    return info;
}

model::MemoryReport collect_memory(const SegmentOptions& options, const PointTable& points,
                                   const VectorColumnSet& vectors,
                                   const index::PayloadIndex& payload_index) {
    const DirectoryUsage files(options.directory);
    model::MemoryReport report;
    for (const auto& [name, column] : vectors.visible) {
        auto usage = column->memory(points.views().current().slots);
        const auto number = std::to_string(column->number()) + "-";
        files.add("vec-" + number, usage.storage);
        files.add("rec-" + number, usage.storage);
        files.add("graph-" + number, usage.index);
        files.add(std::string(kDiskIndexFilePrefix) + number, usage.index);
        files.add("codes-" + number, usage.quantized);
        const bool is_sparse = dynamic_cast<const SparseVectorColumn*>(column) != nullptr;
        (is_sparse ? report.sparse_vectors : report.vectors).emplace(name, usage);
    }
    const auto& store = *options.store;
    add(store.family_usage(kPayloadFamily), report.payload);
    std::uint64_t fields = 0;
    for (const auto& [path, bytes] : payload_index.bytes_by_field()) {
        auto& usage = report.payload_index[path];
        // A file-backed index was just written or has been read since, so assume that it is cached.
        (bytes.in_files ? usage.cached_bytes : usage.ram_bytes) = bytes.all;
        if (bytes.in_files) usage.disk_bytes = bytes.all;
        fields += bytes.all;
    }
    auto& table = report.id_tracker;
    // The part of the payload index that belongs to no field: its set of all slots.
    const std::uint64_t indexes = payload_index.bytes();
    table.ram_bytes = points.bytes() + indexes - std::min(indexes, fields);
    for (const auto family : {kPointsFamily, kSlotsFamily})
        add(store.family_usage(family), table);
    files.add("points-", table);
    return report;
}

}  // namespace qdrantd::segment
