// SPDX-License-Identifier: Apache-2.0
// Trains the centroids in short steps and bounded memory, by k-means on two levels: one sample
// yields the groups, and a larger sample, of which only one group's part is in memory at a time,
// yields the lists of each group.
// How to use: call step() until it returns the centroids. Thread safety: none.
#pragma once

#include <optional>

#include <qdrantd/base/random.hpp>

#include "index/ivf/centroids.hpp"

namespace qdrantd::index::ivf {

using SlotPredicate = std::function<bool(Slot)>;

/// Lloyd's algorithm over a sample of the stored vectors.
class KMeans {
  public:
    /// Without a sample, the result is one centroid at the centre.
    KMeans(const ResidualCodec& codec, std::vector<Slot> sample, std::size_t clusters,
           Random& random);
    /// Returns true when the centroids are final.
    bool step();
    [[nodiscard]] const PointMatrix& centroids() const { return centroids_; }
    /// The lengths of the sampled vectors.
    [[nodiscard]] const std::vector<float>& norms() const { return norms_; }

  private:
    struct Cluster {
        Point sum;
        float norm_sum = 0;
        std::uint32_t size = 0;
    };
    void read_sample();
    void update_centroids();

    const ResidualCodec& codec_;
    Random& random_;
    const std::vector<Slot> sample_;
    PointMatrix points_;
    std::vector<float> norms_;
    std::vector<Cluster> clusters_;
    PointMatrix centroids_;
    std::size_t next_ = 0;
    std::size_t updates_ = 0;
};

class Trainer {
  public:
    /// Trains on the slots below `end`, in at most `memory_bytes` besides the result.
    Trainer(const IvfOptions& options, const vec::VectorStorage& rows, Slot end,
            std::size_t memory_bytes);
    /// Returns null until the training is complete.
    std::shared_ptr<Centroids> step(const SlotPredicate& is_indexable);

  private:
    enum class Phase : std::uint8_t { kCount, kGroups, kPartition, kLists };
    void count(const SlotPredicate& is_indexable);
    /// The number of sampled points that fit into the memory for k-means.
    [[nodiscard]] std::size_t points_max() const;
    void start_k_means(std::vector<Slot> slots, std::size_t sample, std::size_t clusters);
    void begin_groups();
    void finish_groups();
    void partition(const SlotPredicate& is_indexable);
    bool train_lists();

    const IvfOptions& options_;
    const vec::VectorStorage& rows_;
    const Slot end_;
    const std::size_t memory_bytes_;
    Random random_;
    Phase phase_ = Phase::kCount;
    Slot next_ = 0;
    std::uint32_t vectors_ = 0;
    std::size_t lists_ = 0;
    std::size_t partitioned_ = 0;
    std::vector<Slot> reservoir_;
    std::vector<std::vector<Slot>> members_;  // The sampled slots of each group.
    std::shared_ptr<Centroids> result_;
    std::optional<KMeans> k_means_;
};

}  // namespace qdrantd::index::ivf
