// SPDX-License-Identifier: Apache-2.0
// The append-only file with the values of a segment's indexed payload fields. A checkpoint appends
// the slots that changed, and opening the segment fills the indexes from the file instead of the
// payloads. An entry is used only if its point has not been written since, so a stale, partial or
// missing file costs time but never changes a result. docs/formats/segment.md has the format.
//
// Thread safety: one thread at a time calls load_some(), and after that save(). list() may run
// concurrently with either.
// Ownership: borrows all constructor arguments.
#pragma once

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/points/payload_storage.hpp"
#include "segment/points/read_view.hpp"

namespace qdrantd::segment {

/// Every version removes the files named `graph-*` that its manifest does not list, so a version
/// that does not know this file drops it at its first checkpoint.
inline constexpr std::string_view kIndexValuesPrefix = "graph-payload-";

class IndexValuesFile {
  public:
    IndexValuesFile(const std::string& directory, const SlotColumns& columns,
                    const PayloadStorage& payloads)
        : directory_(directory), columns_(columns), payloads_(payloads) {}

    /// Adopts the manifest's file, if it has one.
    void open(const SegmentManifest& manifest);
    /// Passes the next block of the file to the index, and returns whether more remain. A file that
    /// cannot be read is discarded with a warning.
    bool load_some(index::PayloadIndex& index);
    /// Saves the values of the `changed` slots, or postpones that while they are few. `changed` has
    /// an entry for every field to keep. REQUIRES: `view` is not older than those changes.
    /// Errors: those of the store and the disk, after which the next call tries again.
    Status save(index::SlotsByField changed, const ReadView& view);
    void list(SegmentManifest& manifest) const;

  private:
    using File = SegmentManifest::File;

    Status load_block(const File& file, index::PayloadIndex& index);
    void discard(const Error& reason);
    /// Appends the `fields` to `file`, whose last partial block is `tail`. Returns the number of
    /// new entries.
    Result<std::uint64_t> append(File& file, std::string tail, const index::SlotsByField& fields,
                                 const ReadView& view) const;
    Status extend(File file, const ReadView& view);
    Status rewrite(const ReadView& view);

    const std::string& directory_;
    const SlotColumns& columns_;
    const PayloadStorage& payloads_;
    Guarded<std::optional<File>> file_;
    std::uint64_t entries_ = 0;  // in the file, including stale ones
    std::uint64_t file_number_ = 0;
    std::size_t next_block_ = 0;
    std::string partial_record_;   // continues in the next block
    index::SlotsByField unsaved_;  // the slots that the file lacks
};

}  // namespace qdrantd::segment
