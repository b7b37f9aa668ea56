// SPDX-License-Identifier: Apache-2.0
#include "index/quantization/rescoring.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include <qdrantd/vector/disk_prefetcher.hpp>

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kBlock = 8;
// Three times the root mean square error misses one in several hundred borderline candidates.
constexpr float kMarginErrors = 3.0F;
/// The number of vectors to read ahead from disk, beyond those that are certain to be rescored.
constexpr std::size_t kReadAhead = 2 * kBlock;

}  // namespace

std::size_t rescore(const vec::VectorScorer& query, const vec::VectorStorage& rows,
                    std::span<const Candidate> candidates, std::size_t k, std::size_t count_min,
                    CandidateHeap& best) {
    const std::size_t certain = std::max({k, kBlock, count_min});
    const vec::DiskPrefetcher prefetcher;
    std::size_t prefetched = prefetcher.from_disk() ? 0 : candidates.size();
    best.reset(k);
    double squared_errors = 0;
    std::size_t done = 0;
    std::array<const std::byte*, kBlock> pointers;
    std::array<float, kBlock> exact;
    while (done < candidates.size()) {
        if (done >= certain) {
            const auto error =
                static_cast<float>(std::sqrt(squared_errors / static_cast<double>(done)));
            if (candidate_similarity(candidates[done]) + kMarginErrors * error <
                candidate_similarity(best.worst())) {
                return done;
            }
        }
        const std::size_t batch = std::min(kBlock, candidates.size() - done);
        if (done + batch > prefetched) {
            const std::size_t end =
                std::min(std::max(certain, done + kReadAhead), candidates.size());
            for (; prefetched < end; ++prefetched)
                prefetcher.read_ahead({rows.encoded(candidate_slot(candidates[prefetched])),
                                       rows.codec().encoded_bytes()});
        }
        for (std::size_t i = 0; i < batch; ++i)
            pointers[i] = rows.encoded(candidate_slot(candidates[done + i]));
        query.score_batch(pointers.data(), batch, exact.data());
        for (std::size_t i = 0; i < batch; ++i) {
            const Candidate estimate = candidates[done + i];
            const double error =
                static_cast<double>(exact[i]) - static_cast<double>(candidate_similarity(estimate));
            squared_errors += error * error;
            best.insert(make_candidate(exact[i], candidate_slot(estimate)));
        }
        done += batch;
    }
    return done;
}

}  // namespace qdrantd::index::hnsw
