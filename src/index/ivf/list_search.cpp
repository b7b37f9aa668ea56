// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/list_search.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <qdrantd/vector/disk_prefetcher.hpp>

namespace qdrantd::index::ivf {
namespace {

/// The error bound in standard errors.
constexpr float kBoundErrors = 1.9F;
/// Finding n times as many neighbours takes n to this power times as many probes. A filter that
/// accepts one entry in n has the same effect.
constexpr double kProbeExponent = 0.33;
constexpr double kCalibratedResults = 10;
/// Reading a list costs about as much as reading this many original vectors from disk.
constexpr std::size_t kVectorsPerProbe = 8;
/// Probing continues until the filter has accepted this many entries for each result.
constexpr std::size_t kMatchesPerResult = 12;
constexpr std::size_t kSelectivitySampleInterval = 16;
constexpr std::size_t kPrefetchedLists = 64;
constexpr std::size_t kRescoreBatch = 32;
/// These bound the memory and the disk reads of a search whose estimates cannot be told apart.
constexpr std::size_t kCandidatesPerResult = 16;
constexpr std::size_t kCandidatesExtra = 2048;

using Hit = ListSearch::Hit;

constexpr auto kByScore = [](const Hit& a, const Hit& b) {
    return a.score != b.score ? a.score > b.score : a.slot < b.slot;
};
constexpr auto kByUpperBound = [](const Hit& a, const Hit& b) {
    return a.upper_bound() > b.upper_bound();
};

void keep_best(std::vector<Hit>& hits, std::size_t k) {
    std::sort(hits.begin(), hits.end(), kByScore);
    hits.resize(std::min(hits.size(), k));
}

}  // namespace

ListSearch::ListSearch(const Version& version, Slot end, const float* query, std::size_t k,
                       SlotFilter filter, const ScoringOptions& scoring, IvfSearchCost& cost)
    : version_(version),
      codec_(version.centroids->codec),
      end_(end),
      vector_(query),
      k_(k),
      filter_(filter),
      filters_first_(filter.selectivity < kPostFilterSelectivityMin),
      rescores_(scoring.ignore_quantization || scoring.rescored.value_or(true)),
      rescored_min_(static_cast<std::size_t>(std::min<double>(
          end, static_cast<double>(k) * std::max(1.0, scoring.oversampling.value_or(1))))),
      candidates_max_(2 * rescored_min_ + kCandidatesPerResult * k + kCandidatesExtra),
      cost_(cost),
      query_(codec_.query(query)),
      rounded_(query_.point, 127),
      is_probed_(version.centroids->lists.size()) {}

Result<bool> ListSearch::probe_adaptively(double probes) {
    const std::size_t lists = is_probed_.size() - 1;
    const auto needed = [&](double selectivity) {
        const double neighbours =
            std::max(static_cast<double>(k_), kCalibratedResults) / std::max(selectivity, 1e-9);
        const double count = probes * std::pow(neighbours / kCalibratedResults, kProbeExponent);
        return static_cast<std::size_t>(std::clamp(count, 1.0, static_cast<double>(lists)));
    };
    for (std::size_t count = needed(filter_.selectivity);;) {
        if (filter_.work_limit != 0 && count * kVectorsPerProbe > filter_.work_limit) return false;
        QD_TRY(probe(count));
        if (count == lists || is_cancelled()) return true;
        // A filter that correlates with the vectors can reject far more entries near the query
        // than its overall selectivity suggests.
        const std::size_t matches = accepted_ * (filters_first_ ? 1 : kSelectivitySampleInterval);
        const bool has_enough = lower_bounds_.size() >= 2 * k_ && matches >= kMatchesPerResult * k_;
        const double selectivity =
            static_cast<double>(accepted_ + 1) / static_cast<double>(tested_ + 1);
        const std::size_t wanted = has_enough ? needed(selectivity) : lists;
        if (has_enough && wanted <= count + count / 4) return true;
        count = std::min(wanted, 2 * count);
    }
}

Status ListSearch::probe(std::size_t count) {
    std::vector<std::uint32_t> lists;
    if (probed_ == 0) lists.push_back(Centroids::kLongVectorList);
    for (const auto& ranked : version_.centroids->rank(query_.point, count)) {
        if (!is_probed_[ranked.row]) lists.push_back(ranked.row);
    }
    for (std::size_t i = 0, prefetched = 0; i < lists.size() && !is_cancelled(); ++i) {
        for (; prefetched < std::min(lists.size(), i + kPrefetchedLists); ++prefetched) {
            for (const auto& run : version_.runs)
                run->prefetch(lists[prefetched], lists[prefetched] + 1);
        }
        if (auto scanned = scan_list(lists[i]); !scanned.ok()) {
            *version_.is_corrupt = true;
            return scanned;
        }
        is_probed_[lists[i]] = true;
        ++probed_;
        ++cost_.lists;
    }
    return {};
}

Status ListSearch::scan_list(std::uint32_t list) {
    const PointMatrix& centroids = version_.centroids->lists;
    terms_ = codec_.list_terms(query_, centroids.product(query_.point, list),
                               centroids.squared_norm(list));
    const std::size_t entry_bytes = codec_.entry_bytes();
    for (const auto& run : version_.runs) {
        for (std::uint64_t position = 0; position < run->list_bytes(list) && !is_cancelled();) {
            QD_ASSIGN(const auto entries, run->read(list, position, read_buffer_));
            for (std::size_t at = 0; at < entries.size(); at += entry_bytes)
                add_entry(entries.data() + at);
            score_batch();
            cost_.list_bytes += entries.size() + kExtentOverhead;
        }
    }
    version_.buffer->for_each(list, [this](const char* entry) { add_entry(entry); });
    score_batch();
    return {};
}

inline void ListSearch::add_entry(const char* entry) {
    if (filters_first_ || ++seen_ % kSelectivitySampleInterval == 0) {
        const bool is_accepted = accepts(EntryHeader::of(entry).slot);
        ++tested_;
        if (!is_accepted) return;
        ++accepted_;
    }
    batch_[batch_size_++] = reinterpret_cast<const std::uint8_t*>(entry) + sizeof(EntryHeader);
    if (batch_size_ == kBatchEntries) score_batch();
}

void ListSearch::score_batch() {
    const std::size_t count = std::exchange(batch_size_, 0);
    if (count == 0) return;
    std::array<std::int32_t, kBatchEntries> products;
    vec::kernels().dot_codes_many(codec_.bits())(rounded_.codes.data(), batch_.data(), count,
                                                 codec_.code_bytes(), products.data());
    cost_.scored += count;
    // A code c stands for the level 2 * c - (2^bits - 1).
    const std::int32_t offset = ((1 << codec_.bits()) - 1) * rounded_.sum;
    const auto [base, distance, rounding] = terms_;
    const float step = rounded_.step;
    for (std::size_t i = 0; i < count; ++i) {
        const auto entry = EntryHeader::of(batch_[i] - sizeof(EntryHeader));
        const float product = step * static_cast<float>(2 * products[i] - offset);
        const Hit hit{entry.slot, probed_, base + entry.bias + entry.scale * product,
                      entry.error * (kBoundErrors * distance) + rounding};
        if (!(hit.upper_bound() >= floor_) || !(filters_first_ || accepts(hit.slot))) continue;
        candidates_.push_back(hit);
        // Each vector can appear twice, so twice as many bounds are needed.
        lower_bounds_.push(hit.score - hit.margin);
        if (lower_bounds_.size() > 2 * rescored_min_) {
            lower_bounds_.pop();
            floor_ = std::max(floor_, lower_bounds_.top());
        }
    }
    if (candidates_.size() >= 2 * candidates_max_) trim_candidates();
}

void ListSearch::trim_candidates() {
    std::erase_if(candidates_, [this](const Hit& hit) { return hit.upper_bound() < floor_; });
    if (candidates_.size() <= candidates_max_) return;
    const auto end = candidates_.begin() + static_cast<std::ptrdiff_t>(candidates_max_);
    std::nth_element(candidates_.begin(), end, candidates_.end(), kByUpperBound);
    candidates_.erase(end, candidates_.end());
}

void ListSearch::merge_duplicates() {
    std::sort(candidates_.begin(), candidates_.end(), [](const Hit& a, const Hit& b) {
        return a.slot != b.slot ? a.slot < b.slot : a.probe < b.probe;
    });
    std::size_t kept = 0;
    for (const Hit& hit : candidates_) {
        if (kept == 0 || candidates_[kept - 1].slot != hit.slot) {
            candidates_[kept++] = hit;
            continue;
        }
        // The two estimates have nearly independent errors, so their weighted mean is tighter.
        Hit& first = candidates_[kept - 1];
        const float both = std::hypot(first.margin, hit.margin);
        const float share = both > 0 ? first.margin / both : 0;
        first.score += share * share * (hit.score - first.score);
        first.margin = share * hit.margin;
    }
    candidates_.resize(kept);
}

std::vector<Hit> ListSearch::rescore() {
    std::sort(candidates_.begin(), candidates_.end(), kByUpperBound);
    const vec::VectorStorage& rows = codec_.rows();
    vec::VectorScorer scorer(rows.codec());
    scorer.set_vector(vector_);
    const vec::DiskPrefetcher prefetcher;
    std::vector<Hit> best;  // A heap with the worst hit first.
    const auto is_promising = [&](std::size_t at) {
        return at < candidates_.size() &&
               (at < rescored_min_ || best.size() < k_ ||
                candidates_[at].upper_bound() >= best.front().score * query_.factor);
    };
    for (std::size_t at = 0, prefetched = 0; is_promising(at); ++at) {
        if (at == prefetched) {
            if (is_cancelled()) break;
            for (; prefetched < at + kRescoreBatch && is_promising(prefetched); ++prefetched)
                prefetcher.read_ahead(
                    {rows.encoded(candidates_[prefetched].slot), rows.codec().encoded_bytes()});
        }
        best.push_back(candidates_[at]);
        best.back().score = scorer.raw(rows.encoded(best.back().slot));
        ++cost_.scored;
        ++cost_.rows;
        std::push_heap(best.begin(), best.end(), kByScore);
        if (best.size() <= k_) continue;
        std::pop_heap(best.begin(), best.end(), kByScore);
        best.pop_back();
    }
    return best;
}

std::vector<Hit> ListSearch::finish() {
    trim_candidates();
    merge_duplicates();
    if (rescores_) {
        candidates_ = rescore();
    } else {
        for (Hit& hit : candidates_)
            hit.score = static_cast<float>(
                std::clamp<double>(hit.score / query_.factor, -FLT_MAX, FLT_MAX));
    }
    keep_best(candidates_, k_);
    return std::move(candidates_);
}

}  // namespace qdrantd::index::ivf
