// SPDX-License-Identifier: Apache-2.0
// The files of a graph's codes, so that a start need not code every row anew: full ones of 32 MiB,
// which are written once. What is behind the last of them is coded again. How to use: load() before
// anything else where there are files; save() and then list() at checkpoints. Thread safety: one
// checkpointer. Ownership: owns the files. Errors: kIo, kInsufficientStorage; codes of files that
// are missing or damaged are made anew. Format: docs/formats/vector-chunks.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/index/quantized_pages.hpp>

namespace qdrantd::segment {

class QuantizedFiles {
  public:
    /// `number`: of the vector, in file names.
    QuantizedFiles(std::string directory, std::uint32_t number);

    /// Null: the manifest has none.
    std::shared_ptr<const index::SavedQuantizedPages> load(const SegmentManifest& manifest);
    /// Codes of slots below `indexed_end`.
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
    std::shared_ptr<const Saved> loaded_;  // until codes were made of it
};

}  // namespace qdrantd::segment
