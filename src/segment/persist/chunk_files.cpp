// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/chunk_files.hpp"

#include <fcntl.h>
#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include <qdrantd/index/file_handle.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// The limit on preloaded and offloaded chunks. The default of vm.max_map_count is 65,530.
constexpr std::size_t kFileMappingsMax = 8192;

std::atomic<std::size_t> file_mapping_count{0};  // process-wide

void* address_of(std::span<const std::byte> bytes) { return const_cast<std::byte*>(bytes.data()); }

}  // namespace

ChunkFiles::ChunkFiles(std::string directory, std::string prefix, bool on_disk)
    : directory_(std::move(directory)), prefix_(std::move(prefix)) {
    source_ = on_disk ? std::make_unique<MappedChunks>(directory_ + "/" + prefix_)
                      : vec::make_anonymous_chunks();
    mapped_ = dynamic_cast<MappedChunks*>(source_.get());
}

ChunkFiles::~ChunkFiles() {
    for (auto& entry : preloaded_) {
        entry.guard = {};
        ::munmap(address_of(entry.bytes), entry.bytes.size());
    }
    file_mapping_count.fetch_sub(preloaded_.size() + offloaded_.size());
}

void* ChunkFiles::map(const SegmentManifest::File& file, void* address, std::size_t size,
                      int protection, int flags) const {
    if (file_mapping_count.fetch_add(1) < kFileMappingsMax) {
        if (const auto handle = index::FileHandle::open(directory_ + "/" + file.name, O_RDONLY)) {
            void* memory = ::mmap(address, size, protection, flags, handle->descriptor(), 0);
            if (memory != MAP_FAILED) return memory;
        }
    }
    file_mapping_count.fetch_sub(1);
    return nullptr;
}

Status ChunkFiles::save(std::size_t chunk, std::span<const std::byte> content,
                        SegmentManifest::File& file) {
    if (file.name.empty()) file.name = prefix_ + std::to_string(chunk);
    if (content.size() <= file.bytes) return {};
    QD_TRY(on_disk() ? mapped_->sync(chunk, content, file.bytes)
                     : write_durably(directory_ + "/" + file.name, file.bytes,
                                     content.subspan(file.bytes)));
    extend_checksums(file, content);
    return {};
}

void ChunkFiles::offload(std::size_t chunk, const SegmentManifest::File& file,
                         std::span<std::byte> memory) {
    // A detached page has already had an I/O error.
    if (on_disk() || offloaded_.contains(chunk) || is_detached(memory)) return;
    MappingGuard guard(memory, directory_);
    // MAP_FIXED replaces the mapping atomically for all threads.
    if (!map(file, memory.data(), memory.size(), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED))
        return;
    offloaded_.emplace(chunk, std::move(guard));
    bytes_.fetch_add(memory.size(), std::memory_order_relaxed);
}

std::span<const std::byte> ChunkFiles::preload(const SegmentManifest::File& file, Slot first) {
    const void* memory =
        on_disk() ? nullptr : map(file, nullptr, file.bytes, PROT_READ, MAP_SHARED);
    if (memory == nullptr) return {};
    const std::span bytes(static_cast<const std::byte*>(memory), file.bytes);
    preloaded_.push_back({first, file, bytes, MappingGuard(bytes, directory_)});
    bytes_.fetch_add(file.bytes, std::memory_order_relaxed);
    return bytes;
}

void ChunkFiles::release_preloaded() {
    const auto bytes = preloaded_[copied_++].bytes;
    bytes_.fetch_sub(bytes.size(), std::memory_order_relaxed);
    // A reader that still has this address faults the same bytes back in from the file. That does
    // not hold for detached pages, so a chunk with such pages is kept.
    if (!is_detached(bytes)) ::madvise(address_of(bytes), bytes.size(), MADV_DONTNEED);
}

bool ChunkFiles::is_preloaded(Slot first, const std::byte* rows) const {
    const auto found =
        std::partition_point(preloaded_.begin(), preloaded_.end(),
                             [first](const Preloaded& entry) { return entry.first < first; });
    return found != preloaded_.end() && found->first == first && found->bytes.data() == rows;
}

}  // namespace qdrantd::segment
