// SPDX-License-Identifier: Apache-2.0
// Memory and disk usage of a segment. Each component reports its own memory. Files are attributed
// by name, which contains the number of their column (docs/formats/segment.md).
#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/storage/file.hpp>

#include "segment/columns/multi_vector_column.hpp"
#include "segment/segment_impl.hpp"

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

void GraphManager::add_memory(model::VectorMemory& usage) const {
    const bool uses_quantization = tuning().quantization.has_value();
    const auto graphs = graphs_.read();
    for (const auto& graph : {graphs->serving, graphs->building}) {
        if (graph == nullptr) continue;
        const auto memory = graph->index().memory();
        // Quantized vectors that the user did not configure exist to speed up the graph, so they
        // count as part of the index.
        auto& quantized_usage = uses_quantization ? usage.quantized : usage.index;
        usage.index.ram_bytes += memory.edges;
        quantized_usage.ram_bytes += memory.codes;
        quantized_usage.disk_bytes += memory.mapped_quantized;
        quantized_usage.cached_bytes += memory.cached_quantized;
        quantized_usage.expected_cache_bytes += memory.mapped_quantized;
    }
}

model::VectorMemory DenseColumn::memory(Slot end) const {
    model::VectorMemory usage;
    if (mapped_ == nullptr) {
        // Only the used part of the last chunk is resident.
        const auto first = static_cast<Slot>(first_chunk() * vectors_per_chunk_);
        const auto rows =
            std::min<std::uint64_t>(storage_.bytes(), std::uint64_t{std::max(end, first) - first} *
                                                          storage_.codec().encoded_bytes());
        const std::uint64_t in_files = offloaded_.bytes() + startup_chunks_.bytes();
        usage.storage.ram_bytes = rows - std::min(rows, in_files);
        // Offloaded vectors need not be cached, because searches read the quantized ones.
        usage.storage.expected_cache_bytes = offloads_to_disk() ? 0 : std::min(rows, in_files);
    }
    graphs_.add_memory(usage);
    return usage;
}

model::VectorMemory VariableLengthColumn::memory(Slot /*end*/) const {
    model::VectorMemory usage;
    const std::uint64_t resident = storage_.resident_bytes();
    usage.storage.ram_bytes = resident;
    if (!storage_.on_disk() && !offloads_to_disk())
        usage.storage.expected_cache_bytes = storage_.mapped_bytes();
    // Whatever a subclass holds in addition to its records counts as its index.
    const std::uint64_t total_bytes = bytes();
    usage.index.ram_bytes = total_bytes - std::min(total_bytes, resident);
    return usage;
}

model::VectorMemory MultiVectorColumn::memory(Slot end) const {
    auto usage = VariableLengthColumn::memory(end);
    usage.index.ram_bytes = inner_.bytes();
    graphs_.add_memory(usage);
    return usage;
}

model::MemoryReport Segment::memory() const {
    const auto& impl = *impl_;
    const auto latest = impl.views.current();
    const DirectoryUsage files(impl.options.directory);
    model::MemoryReport report;
    const auto vector_columns = impl.vectors();
    for (const auto& [name, column] : vector_columns->visible) {
        auto usage = column->memory(latest.slots);
        const auto number = std::to_string(column->number()) + "-";
        files.add("vec-" + number, usage.storage);
        files.add("rec-" + number, usage.storage);
        files.add("graph-" + number, usage.index);
        files.add("codes-" + number, usage.quantized);
        const bool is_sparse = dynamic_cast<const SparseVectorColumn*>(column) != nullptr;
        (is_sparse ? report.sparse_vectors : report.vectors).emplace(name, usage);
    }
    const auto& store = *impl.options.store;
    add(store.family_usage(kPayloadFamily), report.payload);
    std::uint64_t fields = 0;
    for (const auto& [path, bytes] : impl.payload_index.bytes_by_field()) {
        auto& usage = report.payload_index[path];
        // A file-backed index was just written or has been read since, so assume that it is cached.
        (bytes.in_files ? usage.cached_bytes : usage.ram_bytes) = bytes.all;
        if (bytes.in_files) usage.disk_bytes = bytes.all;
        fields += bytes.all;
    }
    auto& points = report.id_tracker;
    points.ram_bytes =
        impl.id_tracker.bytes() + std::uint64_t{latest.slots} * SlotColumns::kBytesPerSlot;
    // The part of the payload index that belongs to no field: its set of all slots.
    const std::uint64_t indexes = impl.payload_index.bytes();
    points.ram_bytes += indexes - std::min(indexes, fields);
    for (const auto family : {kPointsFamily, kSlotsFamily})
        add(store.family_usage(family), points);
    files.add("points-", points);
    return report;
}

}  // namespace qdrantd::segment
