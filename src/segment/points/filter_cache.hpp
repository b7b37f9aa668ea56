// SPDX-License-Identifier: Apache-2.0
// Caches the payload index's candidates for recent filters until the next write, because clients
// tend to repeat a few filters. Call of() instead of querying the index, and invalidate() whenever
// the index changes.
// Thread safety: all methods are thread-safe.
// Ownership: results are shared.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/model/filter/filter.hpp>

#include "segment/points/read_view.hpp"

namespace qdrantd::segment {

/// The candidates of a filter, with a plain bitmap for callers that test thousands of slots.
class FilterCandidates : public index::Candidates {
  public:
    /// The bitmap covers only the slots below `end`.
    FilterCandidates(index::Candidates found, Slot end)
        : index::Candidates(std::move(found)), end_(end) {}
    /// One bit per slot below `end`, built on first use.
    [[nodiscard]] const std::vector<std::uint64_t>& bits() const;

  private:
    const Slot end_;
    mutable std::once_flag bits_once_;
    mutable std::vector<std::uint64_t> bits_;
};

class FilterCache {
  public:
    using Found = std::shared_ptr<const FilterCandidates>;

    /// Returns the cached candidates for this filter and view, or else calls `compute`. The result
    /// is null if the indexes cannot narrow the filter.
    Found of(const model::Filter& filter, const ReadView& view,
             const std::function<std::optional<index::Candidates>()>& compute);
    /// Call after every change of the indexes. Payloads and indexed fields can change without a new
    /// state becoming visible to readers.
    void invalidate();

  private:
    struct CacheEntry {
        std::string filter;
        std::uint64_t seq;
        Slot slots;
        Found found;
        std::size_t bytes;
    };
    /// Also returns the current invalidation count in `changes`, for insert().
    Found find(const std::string& key, const ReadView& view, std::uint64_t& changes);
    /// Does nothing if the cache was invalidated since `changes` was read.
    void insert(CacheEntry entry, std::uint64_t changes);

    std::mutex mutex_;
    std::vector<CacheEntry> entries_;  // most recently used first
    std::uint64_t changes_ = 0;        // counts calls of invalidate()
};

}  // namespace qdrantd::segment
