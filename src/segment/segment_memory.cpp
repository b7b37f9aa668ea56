// SPDX-License-Identifier: Apache-2.0
// What the parts of a segment take. Memory is counted by whoever owns it, files by their names: all
// that belong to one vector have its number (docs/formats/segment.md).
#include <algorithm>
#include <filesystem>
#include <system_error>

#include <qdrantd/storage/file.hpp>

#include "segment/columns/multi_vector_column.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

/// The files of a folder whose names begin alike.
class FileUse {
  public:
    explicit FileUse(const std::string& directory) {
        std::error_code error;
        std::filesystem::directory_iterator entries(directory, error);
        for (; !error && entries != std::filesystem::directory_iterator();
             entries.increment(error)) {
            // Files come and go; one that vanished counts nothing.
            std::error_code gone;
            const auto bytes = entries->file_size(gone);
            if (!gone) files_.push_back({entries->path().string(), bytes});
        }
    }
    void add(const std::string& prefix, model::MemoryUsage& use) const {
        for (const auto& [path, bytes] : files_) {
            if (!path.substr(path.rfind('/') + 1).starts_with(prefix)) continue;
            use.disk_bytes += bytes;
            use.cached_bytes += storage::cached_file_bytes(path);
        }
    }

  private:
    struct File {
        std::string path;
        std::uint64_t bytes;
    };
    std::vector<File> files_;
};

void add(const storage::ColumnFamilyUsage& family, model::MemoryUsage& use) {
    use.disk_bytes += family.disk;
    use.ram_bytes += family.memory;
    use.cached_bytes += family.cached;
}

}  // namespace

void GraphManager::add_memory(model::VectorMemory& use) const {
    const bool uses_quantization = tuning().quantization.has_value();
    const auto graphs = graphs_.read();
    for (const auto& graph : {graphs->serving, graphs->building}) {
        if (graph == nullptr) continue;
        const auto memory = graph->index().memory();
        // Those that nobody asked for speed the graph up.
        auto& codes = uses_quantization ? use.quantized : use.index;
        use.index.ram_bytes += memory.edges;
        codes.ram_bytes += memory.codes;
        codes.disk_bytes += memory.mapped_quantized;
        codes.cached_bytes += memory.cached_quantized;
        codes.expected_cache_bytes += memory.mapped_quantized;
    }
}

model::VectorMemory DenseColumn::memory(Slot end) const {
    model::VectorMemory use;
    if (mapped_ == nullptr) {
        // Of the last chunk what is taken: the rest was never touched.
        const auto first = static_cast<Slot>(first_chunk() * vectors_per_chunk_);
        const auto rows = std::min<std::uint64_t>(
            rows_.bytes(), std::uint64_t{std::max(end, first) - first} * rows_.codec().encoded_bytes());
        const std::uint64_t in_files = offloaded_.bytes() + startup_chunks_.bytes();
        use.storage.ram_bytes = rows - std::min(rows, in_files);
        // Codes are read in their place.
        use.storage.expected_cache_bytes = offloads_to_disk() ? 0 : std::min(rows, in_files);
    }
    graphs_.add_memory(use);
    return use;
}

model::VectorMemory VariableLengthColumn::memory(Slot /*end*/) const {
    model::VectorMemory use;
    const std::uint64_t resident = rows_.resident_bytes();
    use.storage.ram_bytes = resident;
    if (!rows_.on_disk() && !offloads_to_disk())
        use.storage.expected_cache_bytes = rows_.mapped_bytes();
    // What a kind has beside its records.
    const std::uint64_t all = bytes();
    use.index.ram_bytes = all - std::min(all, resident);
    return use;
}

model::VectorMemory MultiVectorColumn::memory(Slot end) const {
    auto use = VariableLengthColumn::memory(end);
    use.index.ram_bytes = inner_.bytes();
    graphs_.add_memory(use);
    return use;
}

model::MemoryReport Segment::memory() const {
    const auto& impl = *impl_;
    const auto now = impl.views.current();
    const FileUse files(impl.options.directory);
    model::MemoryReport report;
    const auto list = impl.vectors();
    for (const auto& [name, column] : list->visible) {
        auto use = column->memory(now.slots);
        const auto number = std::to_string(column->number()) + "-";
        files.add("vec-" + number, use.storage);
        files.add("rec-" + number, use.storage);
        files.add("graph-" + number, use.index);
        files.add("codes-" + number, use.quantized);
        const bool is_sparse = dynamic_cast<const SparseVectorColumn*>(column) != nullptr;
        (is_sparse ? report.sparse_vectors : report.vectors).emplace(name, use);
    }
    const auto& store = *impl.options.store;
    add(store.family_usage(kPayloadFamily), report.payload);
    std::uint64_t fields = 0;
    for (const auto& [path, bytes] : impl.payload_index.bytes_by_field()) {
        auto& use = report.payload_index[path];
        // Written a moment ago, or read since.
        (bytes.in_files ? use.cached_bytes : use.ram_bytes) = bytes.all;
        if (bytes.in_files) use.disk_bytes = bytes.all;
        fields += bytes.all;
    }
    auto& points = report.id_tracker;
    points.ram_bytes =
        impl.id_tracker.bytes() + std::uint64_t{now.slots} * SlotColumns::kBytesPerSlot;
    // The set of slots that no field counts as its own.
    const std::uint64_t indexes = impl.payload_index.bytes();
    points.ram_bytes += indexes - std::min(indexes, fields);
    for (const auto family : {kPointsFamily, kSlotsFamily})
        add(store.family_usage(family), points);
    files.add("points-", points);
    return report;
}

}  // namespace qdrantd::segment
