// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/mapped_chunks.hpp"

#include <fcntl.h>
#include <sys/mman.h>

#include <atomic>
#include <cerrno>
#include <fstream>

#include <fmt/core.h>

#include <qdrantd/index/file_handle.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::segment {
namespace {

constexpr std::size_t kUsualMappings = 65'530;  // Linux, proc(5): max_map_count
constexpr std::size_t kOtherMappings = 4096;

std::atomic<std::size_t> chunks_mapped{0};  // process-wide

/// Not cached, because an operator may raise the limit while the server runs.
std::size_t mappings_allowed() {
    std::ifstream file("/proc/sys/vm/max_map_count");
    std::size_t allowed = 0;
    return file >> allowed ? allowed : kUsualMappings;
}

Status check_mappings(const std::string& path) {
    // Avoid reading /proc while far below any realistic limit.
    const auto mapped = chunks_mapped.load();
    if (mapped < kOtherMappings) return {};
    const auto allowed = mappings_allowed();
    if (mapped < MappedChunks::chunks_max(allowed)) return {};
    return Error{ErrorCode::kInsufficientStorage,
                 fmt::format("cannot map {}: {} files with vectors are mapped, and the system "
                             "allows {} mappings; raise vm.max_map_count",
                             path, mapped, allowed)};
}

}  // namespace

std::size_t MappedChunks::chunks_max(std::size_t mappings) {
    return mappings > 2 * kOtherMappings ? mappings - kOtherMappings : mappings / 2;
}

MappedChunks::~MappedChunks() {
    for (auto& chunk : chunks_) {
        if (chunk.memory.empty()) continue;
        chunk.guard = {};
        ::munmap(chunk.memory.data(), chunk.memory.size());
        chunks_mapped.fetch_sub(1);
    }
}

Result<std::span<std::byte>> MappedChunks::chunk(std::size_t index, std::size_t size) {
    if (index < chunks_.size() && !chunks_[index].memory.empty()) return chunks_[index].memory;
    const auto path = prefix_ + std::to_string(index);
    QD_TRY(check_mappings(path));
    QD_ASSIGN(const auto file, index::FileHandle::open(path, O_RDWR | O_CREAT));
    if (const int code = ::posix_fallocate(file.descriptor(), 0, static_cast<off_t>(size)))
        return storage::file_error(code, "cannot allocate space for", path);
    auto* memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file.descriptor(), 0);
    if (memory == MAP_FAILED) return storage::file_error(errno, "cannot map", path);
    chunks_mapped.fetch_add(1);
    if (index >= chunks_.size()) chunks_.resize(index + 1);
    const std::span bytes(static_cast<std::byte*>(memory), size);
    chunks_[index] = {bytes, MappingGuard(bytes, prefix_.substr(0, prefix_.rfind('/')))};
    return bytes;
}

Status MappedChunks::sync(std::size_t index, std::span<const std::byte> content,
                          std::uint64_t durable) {
    const auto path = prefix_ + std::to_string(index);
    if (sync_failed_)
        return Error{ErrorCode::kIo, "cannot sync " + path + ": an earlier sync failed"};
    QD_ASSIGN(const auto file, index::FileHandle::open(path, O_RDWR));
    if (is_detached(content)) QD_TRY(file.write_at(durable, content.subspan(durable)));
    auto synced = storage::sync_file(file.descriptor(), path);
    // After a failed fsync, the kernel may have dropped the dirty pages and marked them clean.
    sync_failed_ = !synced.ok();
    return synced;
}

}  // namespace qdrantd::segment
