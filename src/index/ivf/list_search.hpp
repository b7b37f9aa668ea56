// SPDX-License-Identifier: Apache-2.0
// One search: it estimates the similarities of the entries in the best lists, and then rescores the
// original vectors of those whose error bound reaches the top k.
// Thread safety: none. Ownership: borrows the version and the query.
#pragma once

#include <queue>

#include "index/ivf/run.hpp"

namespace qdrantd::index::ivf {

/// What searches read. A published version is immutable, except that its buffer grows.
struct Version {
    std::shared_ptr<const Centroids> centroids;
    std::vector<std::shared_ptr<const Run>> runs;  // They cover the slots before the buffer's.
    std::shared_ptr<EntryBuffer> buffer;
    std::size_t probes = 0;
    /// Set when a read fails. All versions with the same centroids share the flag.
    std::shared_ptr<std::atomic<bool>> is_corrupt = std::make_shared<std::atomic<bool>>(false);
};

class ListSearch {
  public:
    struct Hit {
        Slot slot = kNoSlot;
        std::uint32_t probe = 0;  // The number of lists that were probed before it was found.
        float score = 0;          // An estimate until it is rescored.
        float margin = 0;
        [[nodiscard]] float upper_bound() const { return score + margin; }
    };

    /// Searches the slots below `end`. REQUIRES: 0 < k <= end.
    ListSearch(const Version& version, Slot end, const float* query, std::size_t k,
               SlotFilter filter, const ScoringOptions& scoring, IvfSearchCost& cost);

    /// Probes the best lists that have not been probed yet, until `count` lists have been.
    Status probe(std::size_t count);
    /// Probes as many lists as `k` and the filter require, if `probes` suffice for 10 unfiltered
    /// results. Returns false if that would exceed the filter's work limit.
    Result<bool> probe_adaptively(double probes);
    /// Returns the best hits with their raw similarities, best first.
    std::vector<Hit> finish();

  private:
    static constexpr std::size_t kBatchEntries = 64;

    Status scan_list(std::uint32_t list);
    void add_entry(const char* entry);
    void score_batch();
    void trim_candidates();
    void merge_duplicates();
    std::vector<Hit> rescore();
    [[nodiscard]] bool accepts(Slot slot) const { return slot < end_ && filter_(slot); }
    [[nodiscard]] bool is_cancelled() const {
        return filter_.is_cancelled != nullptr && filter_.is_cancelled(filter_.context);
    }

    const Version& version_;
    const ResidualCodec& codec_;
    const Slot end_;
    const float* const vector_;
    const std::size_t k_;
    const SlotFilter filter_;
    const bool filters_first_;  // Otherwise, the filter only sees entries with a good estimate.
    const bool rescores_;
    const std::size_t rescored_min_;
    const std::size_t candidates_max_;
    IvfSearchCost& cost_;
    const ResidualCodec::Query query_;
    const BytePoint rounded_;

    std::vector<bool> is_probed_;
    std::uint32_t probed_ = 0;
    std::size_t seen_ = 0;
    std::size_t tested_ = 0;  // The entries that measure the selectivity near the query.
    std::size_t accepted_ = 0;
    ResidualCodec::ListTerms terms_;
    std::string read_buffer_;
    std::array<const std::uint8_t*, kBatchEntries> batch_;
    std::size_t batch_size_ = 0;
    std::priority_queue<float, std::vector<float>, std::greater<>> lower_bounds_;
    float floor_ = -FLT_MAX;  // An entry whose upper bound is lower cannot be a result.
    std::vector<Hit> candidates_;
};

}  // namespace qdrantd::index::ivf
