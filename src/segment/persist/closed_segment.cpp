// SPDX-License-Identifier: Apache-2.0
// The operations on the files and keys of a segment that is not open.
#include <algorithm>
#include <array>

#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"
#include "segment/persist/checkpointer.hpp"
#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::size_t kRenameBatchBytes = std::size_t{4} << 20;
constexpr std::array kKeyFamilies{kPointsFamily, kSlotsFamily, kPayloadFamily};

/// Also returns true if the store cannot be read.
bool has_keys(const storage::KvStore& store, std::uint32_t segment) {
    const auto begin = segment_begin(segment);
    for (const auto family : kKeyFamilies) {
        const auto rows = store.iterate(family, begin, segment_end(segment));
        if (rows->valid() || !rows->status().ok()) return true;
    }
    return false;
}

}  // namespace

Result<std::unique_ptr<Segment>> Segment::create(SegmentOptions options) {
    // Range tombstones slow down reads for a long time, so write them only when necessary.
    if (has_keys(*options.store, options.number)) {
        storage::WriteBatch batch;
        erase_keys(options.number, batch);
        QD_TRY(options.store->write(batch, storage::Sync::kNoSync));
    }
    QD_TRY(storage::remove_tree(options.directory));
    QD_TRY(storage::create_directories_durably(options.directory));
    SegmentManifest manifest;
    manifest.number = options.number;
    QD_ASSIGN(auto segment, open(std::move(options), manifest));
    QD_TRY(segment->finish_replay(OpSeq(0)));
    return segment;
}

void Segment::erase_keys(std::uint32_t number, storage::WriteBatch& batch) {
    for (const auto family : kKeyFamilies)
        batch.erase_range(family, segment_begin(number), segment_end(number));
}

Status Segment::reclaim_keys(std::uint32_t number, storage::KvStore& store) {
    for (const auto family : kKeyFamilies)
        QD_TRY(store.reclaim(family, segment_begin(number), segment_end(number)));
    return {};
}

Status Segment::verify(const std::string& directory, const SegmentManifest& manifest,
                       const std::function<Status()>& check_cancelled) {
    for (const auto& file : manifest.files) {
        if (is_derived_file(file.name)) continue;
        QD_TRY(check_cancelled());
        QD_TRY(verify_file(directory, file, check_cancelled));
    }
    return {};
}

Result<std::vector<std::string>> Segment::dropped_vectors(const storage::KvStore& store,
                                                          const SegmentManifest& manifest) {
    std::vector<std::string> dropped;
    std::string previous;  // most points have the same vectors as their predecessor
    const auto begin = segment_begin(manifest.number);
    const auto rows = store.iterate(kPointsFamily, begin, segment_end(manifest.number));
    for (rows->seek(begin); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto row, view_point_value(rows->value()));
        if (row.slot >= manifest.slots || row.vectors == previous) continue;
        previous = row.vectors;
        QD_ASSIGN(auto names, decode_vector_names(row.vectors));
        for (auto& name : names) {
            if (manifest.find_vector(name) == nullptr &&
                std::find(dropped.begin(), dropped.end(), name) == dropped.end())
                dropped.push_back(std::move(name));
        }
    }
    QD_TRY(rows->status());
    return dropped;
}

Status Segment::rename_vectors(storage::KvStore& store, SegmentManifest& manifest,
                               const std::map<std::string, std::string>& names) {
    const auto rename = [&](std::string& name) {
        if (const auto found = names.find(name); found != names.end()) name = found->second;
    };
    for (auto& vector : manifest.vectors)
        rename(vector.name);
    // The points file contains the names too. Without it, open() reads the points from the store.
    std::erase_if(manifest.files,
                  [](const auto& file) { return file.name.starts_with(kPointsFilePrefix); });
    const auto begin = segment_begin(manifest.number);
    const auto rows = store.iterate(kPointsFamily, begin, segment_end(manifest.number));
    storage::WriteBatch batch;
    for (rows->seek(begin); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto row, view_point_value(rows->value()));
        QD_ASSIGN(auto vectors, decode_vector_names(row.vectors));
        std::erase_if(vectors, [&](const auto& name) { return !names.contains(name); });
        std::for_each(vectors.begin(), vectors.end(), rename);
        batch.put(kPointsFamily, rows->key(),
                  encode_point_value({row.slot, row.version, std::move(vectors)}));
        if (batch.bytes() < kRenameBatchBytes) continue;
        QD_TRY(store.write(batch, storage::Sync::kNoSync));
        batch.clear();
    }
    QD_TRY(rows->status());
    return store.write(batch, storage::Sync::kNoSync);
}

}  // namespace qdrantd::segment
