// SPDX-License-Identifier: Apache-2.0
// A disk-resident index over one dense vector field: an inverted file (IVF) of RaBitQ residual
// codes (Gao and Long, 2024), in which each vector joins a second list chosen by SOAR (Sun et al.,
// 2023). Only the centroids and the newest entries are in RAM; docs/formats/ivf-index.md has the
// files.
//
// How to use: background threads call index_pending() while pending() is nonzero. A search takes a
// reader(), searches it for the slots below its indexed_end(), and scans the rest. A checkpoint
// lists the files that save() returns, and afterwards deletes the unlisted files that may_use()
// rejects. To cancel a build, destroy the index, which deletes the files that were never saved.
// Thread safety: all methods are thread-safe. Searches never wait for indexing.
// Ownership: the index and its readers borrow the vector storage, which must outlive them.
// Errors: those of storage/file.hpp, and kChecksum or kFormat for a corrupt or incompatible file.
// After a search or a merge fails to read a file, the index is empty until it has rebuilt itself.
// Invariants: files never change once they are written. The caller filters out deleted slots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/index/hnsw_index.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index {

namespace ivf {
struct Version;
}

struct IvfOptions {
    static constexpr std::size_t kBuildBytesMin = std::size_t{16} << 20;

    std::string directory;
    std::string file_prefix = "ivf-";  // A file name is this prefix and a number.
    /// Bounds the memory for training, buffered entries and merges. The centroids and the list
    /// offsets come on top. Smaller values than kBuildBytesMin count as kBuildBytesMin.
    std::size_t build_bytes = std::size_t{64} << 20;
    /// The mean number of vectors whose nearest centroid is the same. 0 derives it from the size.
    std::uint32_t vectors_per_list = 0;
    std::uint64_t seed = 1;
};

/// A complete, synced file of the index.
struct IvfFile {
    static constexpr std::size_t kChecksumBytes = std::size_t{1} << 20;

    std::string name;
    std::uint64_t bytes = 0;
    std::vector<std::uint64_t> checksums;  // One per kChecksumBytes, as in the segment's manifest.
    bool operator==(const IvfFile&) const = default;
};

struct IvfSearchCost : SearchCost {
    std::size_t lists = 0;       // Lists probed.
    std::size_t list_bytes = 0;  // Bytes read from the index files.
};

/// The index at one point in time. It keeps its files open, even if they are deleted.
class IvfReader {
  public:
    /// The `ef` that selects the probe count that was calibrated for a recall of 0.95.
    static constexpr std::size_t kDefaultEf = 100;

    /// All slots below the result are indexed or need no indexing.
    [[nodiscard]] Slot indexed_end() const { return end_; }
    /// Returns up to `k` accepted slots, closest first. The number of probed lists is proportional
    /// to `ef`, and grows with `k` and with the share of entries that the filter rejects. Unless
    /// rescoring is turned off, scores are bit-identical to those of vec::VectorScorer. Adds the
    /// work done to `cost`, if set. After an error, the caller should scan all slots.
    [[nodiscard]] Result<std::vector<ScoredSlot>> search(const float* query, std::size_t k,
                                                         std::size_t ef, SlotFilter filter,
                                                         const ScoringOptions& scoring = {},
                                                         IvfSearchCost* cost = nullptr) const;

  private:
    friend class IvfIndex;
    std::shared_ptr<const ivf::Version> version_;  // Null if the index is empty.
    Slot end_ = 0;
};

class IvfIndex {
  public:
    /// Manhattan distance has no estimator for residual codes.
    static bool supports(model::Distance distance) {
        return distance != model::Distance::kManhattan;
    }
    /// REQUIRES: the distance of `rows` is supported, and the directory exists.
    IvfIndex(IvfOptions options, const vec::VectorStorage& rows);
    ~IvfIndex();
    /// Opens the files that save() returned, in any order. `slots` is the number of slots in
    /// `rows`. Lists are verified when they are read, so loading reads only a few bytes per vector.
    static Result<std::unique_ptr<IvfIndex>> load(IvfOptions options,
                                                  const vec::VectorStorage& rows, Slot slots,
                                                  const std::vector<IvfFile>& files);

    /// Trains, inserts, merges or calibrates for about as long as `limit` inserts take, and returns
    /// the work done in that unit. Returns 0 if there is no work or another thread is doing it.
    /// The vectors below `end` must be fully written. `is_indexable` accepts the slots that have a
    /// vector and that a search may still return; merges drop the others. Can be retried after an
    /// error.
    Result<std::size_t> index_pending(std::size_t limit, Slot end,
                                      const std::function<bool(Slot)>& is_indexable);
    /// The number of slots below `end` that are not indexed yet, plus 1 if other work is due.
    [[nodiscard]] std::size_t pending(Slot end) const;
    [[nodiscard]] IvfReader reader() const;

    /// Returns the files to list in a checkpoint; the caller syncs the directory. Buffered entries
    /// are written only with `flush`, and are otherwise indexed again after a restart.
    /// REQUIRES: the checkpoint covers every slot that was indexed before this call returned.
    Result<std::vector<IvfFile>> save(bool flush);
    /// Whether the file is in use or being written.
    [[nodiscard]] bool may_use(const std::string& file_name) const;

    struct Stats {
        std::size_t vectors = 0;  // Inserted since the centroids were trained.
        std::size_t lists = 0;
        std::size_t runs = 0;
        std::size_t probes = 0;  // For 10 results at the default `ef`, without a filter.
        std::size_t ram_bytes = 0;
        std::uint64_t disk_bytes = 0;
    };
    /// Describes the index that serves searches, without a replacement that is being built.
    [[nodiscard]] Stats stats() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::index
