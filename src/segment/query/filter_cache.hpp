// SPDX-License-Identifier: Apache-2.0
// What payload indexes said to the filters of late, as long as nothing was written since: people
// and programs ask with the same few filters over and over. How to use: of() in place of asking the
// index; invalidate() whenever that has changed. Thread safety: all methods. Ownership: shares what it
// gives.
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

/// What the indexes say, for those who look at all of them, and as bits for those who ask about
/// thousands of others.
class FilterCandidates : public index::Candidates {
  public:
    /// Slots from `end` on are of no interest.
    FilterCandidates(index::Candidates found, Slot end)
        : index::Candidates(std::move(found)), end_(end) {}
    /// One for each slot below `end`, 64 in a number; made when first asked for.
    [[nodiscard]] const std::vector<std::uint64_t>& bits() const;

  private:
    const Slot end_;
    mutable std::once_flag bits_once_;
    mutable std::vector<std::uint64_t> bits_;
};

class FilterCache {
  public:
    using Found = std::shared_ptr<const FilterCandidates>;

    /// What `ask` says of the filter, now or earlier for an equal view. Null where indexes cannot
    /// narrow the filter.
    Found of(const model::Filter& filter, const ReadView& view,
             const std::function<std::optional<index::Candidates>()>& ask);
    /// After every change of the indexes: payloads may change, and fields come, go and get other
    /// meanings, without a new state for readers.
    void invalidate();

  private:
    struct CacheEntry {
        std::string filter;
        std::uint64_t seq;
        Slot slots;
        Found found;
        std::size_t bytes;
    };
    /// `changes`: as of now, for keep().
    Found find(const std::string& key, const ReadView& view, std::uint64_t& changes);
    /// Unless the indexes have changed since they were asked.
    void keep(CacheEntry one, std::uint64_t changes);

    std::mutex mutex_;
    std::vector<CacheEntry> entries_;     // used last in front
    std::uint64_t changes_ = 0;  // calls of invalidate()
};

}  // namespace qdrantd::segment
