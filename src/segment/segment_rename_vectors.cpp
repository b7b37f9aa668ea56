// SPDX-License-Identifier: Apache-2.0
// Renames the stored vectors of a segment that moves to another collection.
#include <algorithm>

#include <qdrantd/segment/segment.hpp>

#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::size_t kRenameBatchBytes = std::size_t{4} << 20;

}  // namespace

Status Segment::rename_vectors(storage::KvStore& store, SegmentManifest& manifest,
                               const std::map<std::string, std::string>& names) {
    const auto rename = [&](std::string& name) {
        if (const auto found = names.find(name); found != names.end()) name = found->second;
    };
    for (auto& vector : manifest.vectors)
        rename(vector.name);
    // The points file contains the names too. Without it, open() reads the points from the store.
    std::erase_if(manifest.files,
                  [](const auto& file) { return file.name.starts_with("points-"); });
    const auto begin = segment_begin(manifest.number);
    const auto rows = store.iterate(kPointsFamily, begin, segment_end(manifest.number));
    storage::WriteBatch batch;
    for (rows->seek(begin); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto row, view_point_value(rows->value()));
        QD_ASSIGN(auto vectors, decode_vector_names(row.vectors));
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
