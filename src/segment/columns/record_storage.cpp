// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/record_storage.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Stored at the end of a record's aligned extent.
struct Footer {
    Slot slot = 0;
    std::uint32_t bytes = 0;
};
constexpr std::size_t kFirstChunkBytes = std::size_t{64} << 10;
constexpr std::size_t kChunkBytesMax = std::size_t{4} << 20;
constexpr std::size_t kPageBytes = 4096;
/// A record holds one vector from one request, so this limit is generous.
constexpr std::size_t kRecordBytesMax = std::size_t{1} << 30;

Error corrupt_records(const std::string& problem) {
    return {ErrorCode::kChecksum, "vector records are corrupt: " + problem};
}

Footer footer_at(const std::byte* end) {
    Footer footer;
    std::memcpy(&footer, end - sizeof(Footer), sizeof(Footer));
    return footer;
}

}  // namespace

std::size_t RecordStorage::aligned_size(std::size_t bytes) const {
    return vec::round_up(bytes + sizeof(Footer), alignment_);
}

std::span<const std::byte> RecordStorage::at(Slot slot) const noexcept {
    const auto position = ends_[slot];
    const auto previous = before(slot);
    if (position == previous) return {};
    const auto* base = bases_.load(position.chunk);
    const auto begin = previous.chunk == position.chunk ? previous.end : 0;
    return {base + begin, footer_at(base + position.end).bytes};
}

Status RecordStorage::add_chunk(std::size_t bytes) {
    const auto chunk = chunks_.size();
    const auto default_size = chunk < 6 ? kFirstChunkBytes << chunk : kChunkBytesMax;
    QD_ASSIGN(const auto memory,
              chunk_files_.chunk(chunk, std::max(default_size, vec::round_up(bytes, kPageBytes))));
    append_chunk(memory);
    return {};
}

void RecordStorage::append_chunk(std::span<std::byte> memory) {
    const auto chunk = static_cast<Slot>(chunks_.size());
    bases_.reserve(chunk);
    used_.reserve(chunk);
    bases_.store(chunk, memory.data());
    chunks_.push_back(memory);
}

Result<std::span<std::byte>> RecordStorage::add(Slot slot, std::size_t bytes) {
    if (bytes > kRecordBytesMax)
        return Error{ErrorCode::kInsufficientStorage, "a vector is too large to be stored"};
    const auto size = aligned_size(bytes);
    auto position = before(slot);
    while (true) {
        if (position.chunk == chunks_.size()) QD_TRY(add_chunk(size));
        if (position.end + size <= chunks_[position.chunk].size()) break;
        used_.store(position.chunk, position.end);
        position = {position.chunk + 1, 0};
    }
    auto* begin = chunks_[position.chunk].data() + position.end;
    position.end += static_cast<std::uint32_t>(size);
    std::memset(begin + bytes, 0, size - bytes - sizeof(Footer));
    const Footer footer{slot, static_cast<std::uint32_t>(bytes)};
    std::memcpy(begin + size - sizeof(Footer), &footer, sizeof(Footer));
    ends_[slot] = position;
    count_bytes(position);
    return std::span(begin, bytes);
}

void RecordStorage::count_bytes(RecordEnd last) {
    if (last.chunk != counted_.chunk) {
        counted_ = {last.chunk, 0};
        full_bytes_ = 0;
        for (std::uint32_t chunk = 0; chunk < last.chunk; ++chunk)
            full_bytes_ += used_.load(chunk);
    }
    bytes_.store(full_bytes_ + last.end, std::memory_order_relaxed);
}

Status RecordStorage::load_chunk(const SegmentManifest::File& file, bool is_last) {
    // Nothing is appended to a full chunk, so it can be read from its file.
    const auto mapped = is_last ? std::span<const std::byte>() : chunk_files_.preload(file, 0);
    if (mapped.empty()) {
        QD_TRY(add_chunk(file.bytes));
    } else {
        append_chunk({const_cast<std::byte*>(mapped.data()), mapped.size()});
    }
    // Verify with read() rather than through the mapping, which reports I/O errors.
    if (on_disk() || !mapped.empty()) return verify_file(chunk_files_.directory(), file);
    return read_verified(chunk_files_.directory(), file, chunks_.back().first(file.bytes));
}

Status RecordStorage::find_records(std::uint32_t chunk, std::size_t bytes, Slot slots, Slot& next) {
    const auto* base = chunks_[chunk].data();
    struct Located {
        Slot slot;
        std::uint32_t end;
    };
    std::vector<Located> located;  // in reverse order
    for (auto end = bytes; end > 0;) {
        if (end < sizeof(Footer)) return corrupt_records("truncated record");
        const auto footer = footer_at(base + end);
        const auto size = aligned_size(footer.bytes);
        const auto limit = located.empty() ? slots : located.back().slot;
        if (size > end || footer.slot >= limit || footer.slot < next)
            return corrupt_records("invalid record footer");
        located.push_back({footer.slot, static_cast<std::uint32_t>(end)});
        end -= size;
    }
    std::reverse(located.begin(), located.end());
    for (const auto& record : located) {
        for (; next < record.slot; ++next)
            skip(next);
        ends_[next++] = {chunk, record.end};
    }
    return {};
}

Status RecordStorage::load(const SegmentManifest& manifest) {
    if (manifest.slots == 0) return {};
    reserve(manifest.slots - 1);
    const auto& prefix = chunk_files_.prefix();
    for (const auto& file : manifest.files) {
        if (!file.name.starts_with(prefix)) continue;
        std::uint32_t chunk = 0;
        const auto* end = file.name.data() + file.name.size();
        const auto read = std::from_chars(file.name.data() + prefix.size(), end, chunk);
        if (read.ec != std::errc() || read.ptr != end || file.bytes > UINT32_MAX)
            return corrupt_records("the manifest lists an invalid file");
        files_[chunk] = file;
    }
    Slot next = 0;
    for (const auto& [chunk, file] : files_) {
        // A chunk that was never used has no file.
        while (chunks_.size() < chunk)
            QD_TRY(add_chunk(0));
        QD_TRY(load_chunk(file, chunk == files_.rbegin()->first));
        QD_TRY(find_records(chunk, file.bytes, manifest.slots, next));
        used_.store(chunk, static_cast<std::uint32_t>(file.bytes));
    }
    for (; next < manifest.slots; ++next)
        skip(next);
    count_bytes(ends_[manifest.slots - 1]);
    loaded_chunks_ = static_cast<std::uint32_t>(chunks_.size());
    return {};
}

Status RecordStorage::save(Slot slots, SegmentManifest& manifest, bool offloads_to_disk) {
    if (slots == 0) return {};
    const auto last = ends_[slots - 1];
    for (std::uint32_t chunk = 0; chunk <= last.chunk; ++chunk) {
        const auto bytes = chunk == last.chunk ? last.end : used_.load(chunk);
        if (bytes == 0) continue;
        auto& file = files_[chunk];
        auto* begin = bases_.load(chunk);
        QD_TRY(chunk_files_.save(chunk, {begin, bytes}, file));
        if (offloads_to_disk && chunk < last.chunk && chunk >= loaded_chunks_)
            chunk_files_.offload(chunk, file, {begin, vec::round_up(bytes, kPageBytes)});
        manifest.files.push_back(file);
    }
    return {};
}

}  // namespace qdrantd::segment
