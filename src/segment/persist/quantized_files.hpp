// SPDX-License-Identifier: Apache-2.0
// Persists the quantized vectors of a graph, so that start-up need not quantize everything again.
// Each file has exactly 32 MiB and is written once; the vectors after the last file are quantized
// again. Call load() first if there are files, and save() followed by list() at checkpoints.
// docs/formats/vector-chunks.md describes the format.
//
// Thread safety: one checkpointer.
// Ownership: owns the files.
// Errors: kIo, kInsufficientStorage. The contents of missing or corrupt files are recomputed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <qdrantd/index/quantized_pages.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

namespace qdrantd::segment {

class QuantizedFiles {
  public:
    /// `number` is the column's file number.
    QuantizedFiles(std::string directory, std::uint32_t number);

    /// Returns null if the manifest lists no such files.
    std::shared_ptr<const index::SavedQuantizedPages> load(const SegmentManifest& manifest);
    /// Saves the quantized vectors of the slots below `indexed_end`.
    Status save(const index::QuantizedPages& pages, Slot indexed_end);
    void list(SegmentManifest& manifest) const;
    void invalidate() { files_.clear(); }

  private:
    class Saved;
    Result<SegmentManifest::File> write(const index::QuantizedPages& pages, std::size_t first);

    const std::string directory_;
    const std::string prefix_;
    std::uint64_t last_number_ = 0;
    std::vector<SegmentManifest::File> files_;
    std::shared_ptr<const Saved> loaded_;  // held until the next save()
};

}  // namespace qdrantd::segment
