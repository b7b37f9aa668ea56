// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/index_values_file.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/index/value_records.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Up to this many payloads are read at the next start instead, which takes milliseconds.
constexpr std::uint64_t kUnsavedPayloadsMax = 4096;
/// The file is rewritten before it has this many times the entries that are needed.
constexpr std::uint64_t kEntriesGrowthMax = 2;
constexpr std::size_t kValueWriteBytes = 4 * kBlockBytes;

Roaring slots_in_any(const index::SlotsByField& fields) {
    Roaring all;
    for (const auto& [field, slots] : fields)
        all |= slots;
    return all;
}

/// Writes the new part of `buffer`, which starts with the last partial block of the file and is
/// left with the new last partial block.
Status write_tail(const std::string& directory, SegmentManifest::File& file, std::string& buffer) {
    const auto bytes = std::as_bytes(std::span(buffer));
    const auto written = file.bytes % kBlockBytes;
    QD_TRY(write_durably(directory + "/" + file.name, file.bytes, bytes.subspan(written)));
    SegmentManifest::File blocks;
    extend_checksums(blocks, bytes);
    file.checksums.resize(file.bytes / kBlockBytes);
    file.checksums.insert(file.checksums.end(), blocks.checksums.begin(), blocks.checksums.end());
    file.bytes += bytes.size() - written;
    buffer.erase(0, buffer.size() - file.bytes % kBlockBytes);
    return {};
}

}  // namespace

void IndexValuesFile::open(const SegmentManifest& manifest) {
    for (const auto& file : manifest.files) {
        if (!file.name.starts_with(kIndexValuesPrefix)) continue;
        *file_.lock() = file;
        if (const auto found = check_length(directory_, file); !found.ok()) discard(found.error());
    }
}

void IndexValuesFile::discard(const Error& reason) {
    const auto file = std::exchange(*file_.lock(), std::nullopt);
    log_warn("engine", "payload_index_file_discarded",
             "file={}/{} reason={:?}; the indexes will be loaded from the payloads", directory_,
             file ? file->name : std::string(), describe(reason));
}

bool IndexValuesFile::load_some(index::PayloadIndex& index) {
    const auto file = *file_.read();
    if (!file) return false;
    const auto loaded = load_block(*file, index);
    if (loaded.ok() && next_block_ * kBlockBytes < file->bytes) return true;
    if (!loaded.ok()) {
        discard(loaded.error());
    } else if (!partial_record_.empty()) {
        discard({ErrorCode::kFormat, "its last record is truncated"});
    }
    std::string().swap(partial_record_);
    return false;
}

Status IndexValuesFile::load_block(const File& file, index::PayloadIndex& index) {
    auto& buffer = partial_record_;
    const auto kept = buffer.size();
    buffer.resize(kept +
                  std::min<std::size_t>(kBlockBytes, file.bytes - next_block_ * kBlockBytes));
    QD_TRY(read_verified(directory_, file, std::as_writable_bytes(std::span(buffer)).subspan(kept),
                         next_block_++));
    const auto last_write = [this](Slot slot) { return OpSeq(columns_.version.load(slot)); };
    std::string_view rest = buffer;
    while (const auto record = index::take_value_record(rest)) {
        QD_ASSIGN(const auto entries, index.load_record(*record, last_write));
        entries_ += entries;
    }
    buffer.erase(0, buffer.size() - rest.size());
    return {};
}

Status IndexValuesFile::save(index::SlotsByField changed, const ReadView& view) {
    std::uint64_t entries = entries_;
    for (auto& [field, slots] : changed) {
        slots |= unsaved_[field];
        entries += slots.cardinality();
    }
    unsaved_ = std::move(changed);
    const auto file = *file_.read();
    const auto needed = view.live() * unsaved_.size();
    if (file && needed > 0 && entries <= kEntriesGrowthMax * needed) {
        if (slots_in_any(unsaved_).cardinality() <= kUnsavedPayloadsMax) return {};
        QD_TRY(extend(*file, view));
    } else {
        file_.lock()->reset();
        if (needed == 0 || view.live() <= kUnsavedPayloadsMax) return {};
        QD_TRY(rewrite(view));
    }
    for (auto& [field, slots] : unsaved_)
        slots = Roaring();
    return {};
}

Status IndexValuesFile::extend(File file, const ReadView& view) {
    std::string tail(file.bytes % kBlockBytes, '\0');
    const auto read = read_verified(directory_, file, std::as_writable_bytes(std::span(tail)),
                                    file.bytes / kBlockBytes);
    if (!read.ok()) {
        discard(read.error());
        return rewrite(view);
    }
    QD_ASSIGN(const auto added, append(file, std::move(tail), unsaved_, view));
    entries_ += added;
    *file_.lock() = std::move(file);
    return {};
}

Status IndexValuesFile::rewrite(const ReadView& view) {
    index::SlotsByField all;
    for (const auto& [field, slots] : unsaved_)
        all[field].addRange(0, view.slots());
    File file{unused_file_name(directory_, std::string(kIndexValuesPrefix), file_number_), 0, {}};
    const auto added = append(file, {}, all, view);
    if (!added.ok()) {
        ignore_result(storage::remove_file(directory_ + "/" + file.name),
                      "the write error is reported instead");
        return added.error();
    }
    entries_ = *added;
    *file_.lock() = std::move(file);
    return {};
}

/// The cursor may see a payload that is newer than the view. The point's version then exceeds the
/// view's sequence number too, so that entry is never used.
Result<std::uint64_t> IndexValuesFile::append(File& file, std::string tail,
                                              const index::SlotsByField& fields,
                                              const ReadView& view) const {
    const auto slots = slots_in_any(fields);
    auto cursor = payloads_.scan(slots.minimum());
    index::ValueRecordWriter writer(fields, view.seq(), tail);
    std::uint64_t entries = 0;
    for (const auto slot : slots) {
        if (!view.is_visible(columns_, slot)) continue;
        QD_ASSIGN(const auto json, cursor.at(slot));
        entries += writer.add(slot, json);
        if (tail.size() >= kValueWriteBytes) QD_TRY(write_tail(directory_, file, tail));
    }
    writer.finish();
    QD_TRY(write_tail(directory_, file, tail));
    return entries;
}

void IndexValuesFile::list(SegmentManifest& manifest) const {
    if (const auto file = *file_.read()) manifest.files.push_back(*file);
}

}  // namespace qdrantd::segment
