// SPDX-License-Identifier: Apache-2.0
// Seeded vectors for the graph tests, and exact search over them as the reference.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/index/hnsw_index.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index::test {

inline std::uint64_t test_seed() {
    const char* given = std::getenv("QDRANTD_SEED");
    // The default seed is fixed, because the recall floors hold for most data but not for all.
    return given != nullptr ? std::strtoull(given, nullptr, 10) : 20261;
}

inline std::string replay(std::uint64_t seed) {
    return "replay: QDRANTD_SEED=" + std::to_string(seed) + " ./index_test";
}

/// A growable set of vectors. They are clustered, so that nearest neighbours are meaningful.
class TestVectors {
  public:
    TestVectors(std::uint32_t dimension, model::Distance distance, std::uint64_t seed)
        : distance_(distance), random_(seed), rows_(dimension, vec::make_anonymous_chunks()) {
        centres_.resize(kCentres * dimension);
        for (float& value : centres_)
            value = normal();
    }

    [[nodiscard]] const vec::VectorStorage& rows() const { return rows_; }
    [[nodiscard]] Slot size() const { return size_; }
    Random& random() { return random_; }

    Slot append(const std::function<void(float*)>& fill) {
        QD_ASSERT(rows_.reserve(size_).ok());
        float* row = rows_.mutable_row(size_);
        fill(row);
        if (distance_ == model::Distance::kCosine) normalize(row);
        return size_++;
    }
    Slot append_random() {
        return append([this](float* row) { draw(row); });
    }
    void append_random(Slot count) {
        for (Slot i = 0; i < count; ++i)
            append_random();
    }

    /// Returns an aligned query from the same distribution, valid until the next call.
    const float* query() {
        if (!queries_) {
            queries_ = std::make_unique<vec::VectorStorage>(rows_.dimension(),
                                                            vec::make_anonymous_chunks());
            QD_ASSERT(queries_->reserve(0).ok());
        }
        draw(queries_->mutable_row(0));
        if (distance_ == model::Distance::kCosine) normalize(queries_->mutable_row(0));
        return queries_->row(0);
    }

    [[nodiscard]] float similarity(const float* query, Slot slot) const {
        return vec::kernels().similarity(distance_)(query, rows_.row(slot), rows_.stride());
    }

    /// Returns the raw similarities of the `k` closest accepted slots, closest first.
    [[nodiscard]] std::vector<float> exact(
        const float* query, std::size_t k,
        const std::function<bool(Slot)>& accepts = [](Slot) { return true; }) const {
        std::vector<float> scores;
        for (Slot slot = 0; slot < size_; ++slot) {
            if (accepts(slot)) scores.push_back(similarity(query, slot));
        }
        std::sort(scores.begin(), scores.end(), std::greater<>{});
        scores.resize(std::min(scores.size(), k));
        return scores;
    }

    float normal() {
        return static_cast<float>(std::sqrt(-2 * std::log(1 - random_.unit())) *
                                  std::cos(6.283185307179586 * random_.unit()));
    }

  private:
    static constexpr std::size_t kCentres = 40;

    void draw(float* row) {
        const std::uint32_t n = rows_.dimension();
        const float* centre = centres_.data() + random_.below(kCentres) * n;
        // Dot vectors differ in length, and Euclid vectors lie far from the origin.
        const float size = distance_ == model::Distance::kDot
                               ? static_cast<float>(0.5 + 2 * random_.unit())
                               : 1.0F;
        const float shift = distance_ == model::Distance::kEuclid ? 10.0F : 0.0F;
        for (std::uint32_t i = 0; i < n; ++i)
            row[i] = size * (centre[i] + 0.6F * normal()) + shift;
    }
    void normalize(float* row) const {
        const float length = std::sqrt(vec::kernels().dot(row, row, rows_.stride()));
        for (std::uint32_t i = 0; length > 0 && i < rows_.dimension(); ++i)
            row[i] /= length;
    }

    const model::Distance distance_;
    Random random_;
    vec::VectorStorage rows_;
    std::unique_ptr<vec::VectorStorage> queries_;
    std::vector<float> centres_;
    Slot size_ = 0;
};

/// Counts the hits that are as close as the exact results. Ties count as correct.
inline std::size_t count_correct(const std::vector<ScoredSlot>& hits,
                                 const std::vector<float>& exact) {
    if (exact.empty()) return 0;
    const float last = exact.back();
    const float tie = 1e-5F * (1 + std::fabs(last));
    std::size_t correct = 0;
    for (const ScoredSlot& hit : hits)
        correct += hit.raw >= last - tie ? 1U : 0U;
    return std::min(correct, exact.size());
}

}  // namespace qdrantd::index::test
