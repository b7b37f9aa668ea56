// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/record_storage.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Behind the bytes of a record, at the end of the room it takes.
struct Footer {
    Slot slot = 0;
    std::uint32_t bytes = 0;
};
constexpr std::size_t kFirstChunkBytes = std::size_t{64} << 10;
constexpr std::size_t kChunkBytesMax = std::size_t{4} << 20;
constexpr std::size_t kPageBytes = 4096;
/// A record is the vector of one point, which a request brought.
constexpr std::size_t kRecordBytesMax = std::size_t{1} << 30;

std::string record_prefix(std::uint32_t number) { return "rec-" + std::to_string(number) + "-"; }

std::size_t rounded_up(std::size_t bytes, std::size_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

Error damaged_records(const std::string& what) {
    return {ErrorCode::kChecksum, "vector records are damaged: " + what};
}

Footer footer_at(const std::byte* end) {
    Footer footer;
    std::memcpy(&footer, end - sizeof(Footer), sizeof(Footer));
    return footer;
}

}  // namespace

RecordStorage::RecordStorage(Options options) : options_(std::move(options)) {
    if (options_.on_disk) {
        auto mapped =
            std::make_unique<MappedChunks>(options_.directory + "/" + record_prefix(options_.number));
        mapped_ = mapped.get();
        source_ = std::move(mapped);
    } else {
        source_ = vec::make_anonymous_chunks();
    }
}

std::size_t RecordStorage::aligned_size(std::size_t bytes) const {
    return rounded_up(bytes + sizeof(Footer), options_.alignment);
}

std::span<const std::byte> RecordStorage::at(Slot slot) const noexcept {
    const auto place = places_[slot];
    const auto previous = before(slot);
    if (place == previous) return {};
    const auto* base = bases_.load(place.chunk);
    const auto begin = previous.chunk == place.chunk ? previous.end : 0;
    return {base + begin, footer_at(base + place.end).bytes};
}

Status RecordStorage::add_chunk(std::size_t bytes) {
    const auto chunk = chunks_.size();
    const auto usual = chunk < 6 ? kFirstChunkBytes << chunk : kChunkBytesMax;
    QD_ASSIGN(const auto memory,
              source_->chunk(chunk, std::max(usual, rounded_up(bytes, kPageBytes))));
    bases_.reserve(static_cast<Slot>(chunk));
    used_.reserve(static_cast<Slot>(chunk));
    bases_.store(static_cast<Slot>(chunk), memory.data());
    chunks_.push_back({memory.data(), memory.size()});
    return {};
}

Result<std::span<std::byte>> RecordStorage::add(Slot slot, std::size_t bytes) {
    if (bytes > kRecordBytesMax)
        return Error{ErrorCode::kInsufficientStorage, "a vector is too large to be stored"};
    const auto size = aligned_size(bytes);
    auto place = before(slot);
    while (true) {
        if (place.chunk == chunks_.size()) QD_TRY(add_chunk(size));
        if (place.end + size <= chunks_[place.chunk].capacity) break;
        used_.store(place.chunk, place.end);
        place = {place.chunk + 1, 0};
    }
    auto* begin = chunks_[place.chunk].base + place.end;
    place.end += static_cast<std::uint32_t>(size);
    std::memset(begin + bytes, 0, size - bytes - sizeof(Footer));
    const Footer footer{slot, static_cast<std::uint32_t>(bytes)};
    std::memcpy(begin + size - sizeof(Footer), &footer, sizeof(Footer));
    places_[slot] = place;
    count_bytes(place);
    return std::span(begin, bytes);
}

void RecordStorage::count_bytes(Place last) {
    if (last.chunk != counted_.chunk) {
        counted_ = {last.chunk, 0};
        full_bytes_ = 0;
        for (std::uint32_t chunk = 0; chunk < last.chunk; ++chunk)
            full_bytes_ += used_.load(chunk);
    }
    bytes_.store(full_bytes_ + last.end, std::memory_order_relaxed);
}

Status RecordStorage::load_chunk(const SegmentManifest::File& file, bool is_last) {
    if (mapped_ == nullptr && !is_last) {
        // Nothing is added to it, so it can be read from its file from now on.
        const auto memory = startup_chunks_.map(options_.directory, file, 0);
        if (!memory.empty()) {
            const auto chunk = static_cast<Slot>(chunks_.size());
            bases_.reserve(chunk);
            used_.reserve(chunk);
            bases_.store(chunk, const_cast<std::byte*>(memory.data()));
            chunks_.push_back({const_cast<std::byte*>(memory.data()), memory.size()});
            return verify_file(options_.directory, file);
        }
    }
    QD_TRY(add_chunk(file.bytes));
    const std::span content(chunks_.back().base, file.bytes);
    // By reading, which says what the disk refuses and why.
    if (mapped_ != nullptr) return verify_file(options_.directory, file);
    return read_verified(options_.directory + "/" + file.name, file, content);
}

Status RecordStorage::find_records(std::uint32_t chunk, std::size_t bytes, Slot slots, Slot& next) {
    const auto* base = chunks_[chunk].base;
    struct Found {
        Slot slot;
        std::uint32_t end;
    };
    std::vector<Found> found;  // the last record first
    for (auto end = bytes; end > 0;) {
        if (end < sizeof(Footer)) return damaged_records("a cut record");
        const auto footer = footer_at(base + end);
        const auto size = aligned_size(footer.bytes);
        const auto limit = found.empty() ? slots : found.back().slot;
        if (size > end || footer.slot >= limit || footer.slot < next)
            return damaged_records("an impossible record");
        found.push_back({footer.slot, static_cast<std::uint32_t>(end)});
        end -= size;
    }
    std::reverse(found.begin(), found.end());
    for (const auto& one : found) {
        for (; next < one.slot; ++next)
            skip(next);
        places_[next++] = {chunk, one.end};
    }
    return {};
}

Status RecordStorage::load(const SegmentManifest& manifest) {
    if (manifest.slots == 0) return {};
    reserve(manifest.slots - 1);
    const auto prefix = record_prefix(options_.number);
    for (const auto& file : manifest.files) {
        if (!file.name.starts_with(prefix)) continue;
        std::uint32_t chunk = 0;
        const auto* end = file.name.data() + file.name.size();
        const auto read = std::from_chars(file.name.data() + prefix.size(), end, chunk);
        if (read.ec != std::errc() || read.ptr != end || file.bytes > UINT32_MAX)
            return damaged_records("the manifest names a strange file");
        files_[chunk] = file;
    }
    Slot next = 0;
    for (const auto& [chunk, file] : files_) {
        // One that was never filled has no file.
        while (chunks_.size() < chunk)
            QD_TRY(add_chunk(0));
        QD_TRY(load_chunk(file, chunk == files_.rbegin()->first));
        QD_TRY(find_records(chunk, file.bytes, manifest.slots, next));
        used_.store(chunk, static_cast<std::uint32_t>(file.bytes));
    }
    for (; next < manifest.slots; ++next)
        skip(next);
    count_bytes(places_[manifest.slots - 1]);
    loaded_chunks_ = static_cast<std::uint32_t>(chunks_.size());
    return {};
}

std::size_t RecordStorage::mapped_bytes() const {
    return std::min(bytes(), offloaded_.bytes() + startup_chunks_.bytes());
}

std::size_t RecordStorage::resident_bytes() const {
    return mapped_ != nullptr ? 0 : bytes() - mapped_bytes();
}

Status RecordStorage::save(Slot slots, SegmentManifest& manifest, bool offloads_to_disk) {
    if (slots == 0) return {};
    const auto last = places_[slots - 1];
    for (std::uint32_t chunk = 0; chunk <= last.chunk; ++chunk) {
        const auto bytes = chunk == last.chunk ? last.end : used_.load(chunk);
        if (bytes == 0) continue;
        auto& file = files_[chunk];
        if (file.name.empty()) {
            file.name = record_prefix(options_.number) + std::to_string(chunk);
        }
        if (bytes > file.bytes) {
            const std::span<const std::byte> content(bases_.load(chunk), bytes);
            if (mapped_ != nullptr) {
                QD_TRY(mapped_->sync(chunk, content, file.bytes));
            } else {
                QD_TRY(write_durably(options_.directory + "/" + file.name, file.bytes,
                                     content.subspan(file.bytes)));
            }
            extend_checksums(file, content);
        }
        if (offloads_to_disk && mapped_ == nullptr && chunk < last.chunk && chunk >= loaded_chunks_ &&
            !offloaded_.has(chunk)) {
            auto* begin = bases_.load(chunk);
            offloaded_.remap_to_file(chunk, options_.directory, file,
                                   {begin, rounded_up(bytes, kPageBytes)});
        }
        manifest.files.push_back(file);
    }
    return {};
}

}  // namespace qdrantd::segment
