// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/startup_chunks.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <utility>

namespace qdrantd::segment {
namespace {

std::atomic<std::size_t> file_mapping_count{0};  // process-wide

void* address_of(std::span<const std::byte> bytes) { return const_cast<std::byte*>(bytes.data()); }

}  // namespace

StartupChunks::~StartupChunks() {
    for (auto& chunk : chunks_) {
        chunk.guard = {};
        ::munmap(address_of(chunk.bytes), chunk.bytes.size());
    }
    file_mapping_count.fetch_sub(chunks_.size());
}

std::span<const std::byte> StartupChunks::map(const std::string& directory,
                                              const SegmentManifest::File& file, Slot first) {
    if (file_mapping_count.fetch_add(1) >= kMappedMax) {
        file_mapping_count.fetch_sub(1);
        return {};
    }
    const int fd = ::open((directory + "/" + file.name).c_str(), O_RDONLY | O_CLOEXEC);
    void* memory = fd < 0 ? MAP_FAILED : ::mmap(nullptr, file.bytes, PROT_READ, MAP_SHARED, fd, 0);
    if (fd >= 0) ::close(fd);
    if (memory == MAP_FAILED) {
        file_mapping_count.fetch_sub(1);
        return {};
    }
    const std::span bytes(static_cast<const std::byte*>(memory), file.bytes);
    chunks_.push_back({first, file, bytes, MappingGuard(bytes, directory)});
    bytes_.fetch_add(file.bytes, std::memory_order_relaxed);
    return chunks_.back().bytes;
}

const StartupChunks::Chunk* StartupChunks::next() const {
    return done_ < chunks_.size() ? &chunks_[done_] : nullptr;
}

void StartupChunks::done() {
    const auto& chunk = chunks_[done_++];
    bytes_.fetch_sub(chunk.bytes.size(), std::memory_order_relaxed);
    // A reader that still has this address faults the same bytes back in from the file. That does
    // not hold for detached pages, so a chunk with such pages is kept.
    if (!is_detached(chunk.bytes))
        ::madvise(address_of(chunk.bytes), chunk.bytes.size(), MADV_DONTNEED);
}

bool StartupChunks::holds(Slot first, const std::byte* rows) const {
    const auto found =
        std::lower_bound(chunks_.begin(), chunks_.end(), first,
                         [](const Chunk& chunk, Slot wanted) { return chunk.first < wanted; });
    return found != chunks_.end() && found->first == first && found->bytes.data() == rows;
}

OffloadedChunks::~OffloadedChunks() { file_mapping_count.fetch_sub(guards_.size()); }

void OffloadedChunks::remap_to_file(std::size_t chunk, const std::string& directory,
                                    const SegmentManifest::File& file,
                                    std::span<std::byte> memory) {
    // A page of this chunk has already had an I/O error.
    if (is_detached(memory)) return;
    if (file_mapping_count.fetch_add(1) >= StartupChunks::kMappedMax) {
        file_mapping_count.fetch_sub(1);
        return;
    }
    MappingGuard guard(memory, directory);
    const int fd = ::open((directory + "/" + file.name).c_str(), O_RDONLY | O_CLOEXEC);
    // MAP_FIXED replaces the mapping atomically for all threads.
    void* remapped = fd < 0 ? MAP_FAILED
                            : ::mmap(memory.data(), memory.size(), PROT_READ | PROT_WRITE,
                                     MAP_PRIVATE | MAP_FIXED, fd, 0);
    if (fd >= 0) ::close(fd);
    if (remapped == MAP_FAILED) {
        file_mapping_count.fetch_sub(1);
        return;
    }
    guards_.push_back(std::move(guard));
    if (offloaded_.size() <= chunk) offloaded_.resize(chunk + 1);
    offloaded_[chunk] = true;
    bytes_.fetch_add(memory.size(), std::memory_order_relaxed);
}

}  // namespace qdrantd::segment
