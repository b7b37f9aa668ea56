// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/trainer.hpp"

#include <algorithm>
#include <cmath>

#include <qdrantd/vector/disk_prefetcher.hpp>

namespace qdrantd::index::ivf {
namespace {

constexpr std::size_t kLloydIterations = 8;
constexpr std::size_t kPointsPerStep = 256;
constexpr Slot kSlotsPerStep = 65536;
constexpr std::size_t kReservoirSlots = 32768;
constexpr std::size_t kCentreSample = 127;
constexpr std::size_t kSamplePerList = 32;
constexpr std::size_t kSamplePerGroup = 64;
constexpr std::size_t kGroupSampleMin = 2048;
constexpr std::size_t kListsPerGroup = 256;
/// k-means needs six bytes per dimension for a cluster, and one for each of its sampled points.
constexpr std::size_t kClusterCost = 6;
constexpr std::size_t kSamplePerClusterMin = 10;
/// Vectors that are clearly longer than this share of the sample count as long.
constexpr double kLongNormQuantile = 0.998;
constexpr float kLongNormMargin = 1.05F;

float quantile_of(std::vector<float> values, double share) {
    if (values.empty()) return 0;
    const auto at =
        values.begin() + static_cast<std::ptrdiff_t>(share * static_cast<double>(values.size()));
    std::nth_element(values.begin(), at, values.end());
    return *at;
}

/// Small lists read fewer bytes for the same recall, but each costs a centroid in RAM and a disk
/// read. They hold 256 vectors from a million vectors on.
std::size_t list_count(std::size_t vectors, std::size_t vectors_per_list) {
    if (vectors_per_list == 0) {
        const auto root = static_cast<std::size_t>(std::sqrt(static_cast<double>(vectors)));
        vectors_per_list = std::clamp<std::size_t>(root / 4, 32, 256);
    }
    return std::max<std::size_t>(vectors / vectors_per_list, 1);
}

/// Returns at most `count` random slots, in random order.
std::vector<Slot> draw_slots(std::vector<Slot> slots, std::size_t count, Random& random) {
    count = std::min(count, slots.size());
    for (std::size_t i = 0; i < count; ++i)
        std::swap(slots[i], slots[i + random.below(slots.size() - i)]);
    slots.resize(count);
    return slots;
}

/// Centres on medians, because one huge vector would move a mean away from all others.
ResidualCodec fit_codec(const vec::VectorStorage& rows, const std::vector<Slot>& sample) {
    std::vector<std::vector<float>> vectors;
    std::vector<float> values;
    for (const Slot slot : sample) {
        float squared_norm = 0;
        for (const float value : vectors.emplace_back(ResidualCodec::original(rows, slot)))
            squared_norm += value * value;
        values.push_back(std::sqrt(squared_norm));
    }
    const float norm = quantile_of(values, 0.5);
    std::vector<float> centre(rows.dimension());
    for (std::size_t i = 0; i < centre.size(); ++i) {
        for (std::size_t row = 0; row < vectors.size(); ++row)
            values[row] = vectors[row][i];
        centre[i] = quantile_of(values, 0.5);
    }
    return {rows, std::move(centre), norm > 0 ? norm : 1};
}

void prefetch_vectors(const vec::DiskPrefetcher& prefetcher, const vec::VectorStorage& rows,
                      std::span<const Slot> slots) {
    for (const Slot slot : slots)
        prefetcher.read_ahead({rows.encoded(slot), rows.codec().encoded_bytes()});
}

}  // namespace

KMeans::KMeans(const ResidualCodec& codec, std::vector<Slot> sample, std::size_t clusters,
               Random& random)
    : codec_(codec),
      random_(random),
      sample_(std::move(sample)),
      points_(codec.size(), sample_.size()),
      clusters_(std::max<std::size_t>(std::min(clusters, sample_.size()), 1),
                Cluster{Point(codec.size())}),
      centroids_(codec.size(), 0) {}

void KMeans::read_sample() {
    const auto rest = std::span(sample_).subspan(points_.size());
    const auto slots = rest.first(std::min(rest.size(), kPointsPerStep));
    const vec::DiskPrefetcher prefetcher;
    prefetch_vectors(prefetcher, codec_.rows(), slots);
    for (const Slot slot : slots) {
        const Point point = codec_.point(slot);
        const Point original = codec_.uncentred(point);
        points_.append(point);
        norms_.push_back(std::sqrt(dot(original, original)));
    }
}

bool KMeans::step() {
    if (points_.size() < sample_.size()) {
        read_sample();
    } else if (updates_ == 0 || next_ == sample_.size()) {
        update_centroids();
    } else {
        for (const auto end = std::min(next_ + kPointsPerStep, sample_.size()); next_ < end;
             ++next_) {
            const Point point = points_.point(next_);
            Cluster& cluster = clusters_[centroids_.nearest(point)];
            std::transform(point.begin(), point.end(), cluster.sum.begin(), cluster.sum.begin(),
                           std::plus<>());
            cluster.norm_sum += norms_[next_];
            ++cluster.size;
        }
    }
    return updates_ > kLloydIterations;
}

void KMeans::update_centroids() {
    centroids_ = PointMatrix(codec_.size(), clusters_.size());
    for (Cluster& cluster : clusters_) {
        if (cluster.size > 0) {
            const auto size = static_cast<float>(cluster.size);
            for (float& value : cluster.sum)
                value /= size;
            // The mean of a wide cluster is short, and would lose against those of tight clusters
            // in every dot product (spherical k-means).
            if (!codec_.is_euclid()) codec_.set_norm(cluster.sum, cluster.norm_sum / size);
        } else if (!sample_.empty()) {
            // The sample is in random order, so its first points are distinct random seeds.
            cluster.sum =
                points_.point(updates_ == 0 ? centroids_.size() : random_.below(sample_.size()));
        }
        centroids_.append(cluster.sum);
        cluster = Cluster{Point(codec_.size())};
    }
    next_ = 0;
    ++updates_;
}

Trainer::Trainer(const IvfOptions& options, const vec::VectorStorage& rows, Slot end,
                 std::size_t memory_bytes)
    : options_(options),
      rows_(rows),
      end_(end),
      memory_bytes_(memory_bytes),
      random_(options.seed) {}

std::shared_ptr<Centroids> Trainer::step(const SlotPredicate& is_indexable) {
    switch (phase_) {
        case Phase::kCount:
            count(is_indexable);
            break;
        case Phase::kGroups:
            if (k_means_->step()) finish_groups();
            break;
        case Phase::kPartition:
            partition(is_indexable);
            break;
        case Phase::kLists:
            if (train_lists()) return result_;
            break;
    }
    return nullptr;
}

void Trainer::count(const SlotPredicate& is_indexable) {
    for (const Slot stop = next_ + std::min(kSlotsPerStep, end_ - next_); next_ < stop; ++next_) {
        if (!is_indexable(next_)) continue;
        if (++vectors_ <= kReservoirSlots) {
            reservoir_.push_back(next_);
        } else if (const auto at = random_.below(vectors_); at < kReservoirSlots) {
            reservoir_[at] = next_;
        }
    }
    if (next_ == end_) begin_groups();
}

// Three quarters of the memory are for k-means, and the rest for the sampled slots.
std::size_t Trainer::points_max() const {
    return memory_bytes_ / 4 * 3 / (result_->codec.size() + 16);
}

void Trainer::start_k_means(std::vector<Slot> slots, std::size_t sample, std::size_t clusters) {
    clusters = std::min(clusters, points_max() / (kClusterCost + kSamplePerClusterMin));
    sample = std::min(sample, points_max() - kClusterCost * clusters);
    k_means_.emplace(result_->codec, draw_slots(std::move(slots), sample, random_), clusters,
                     random_);
}

void Trainer::begin_groups() {
    lists_ = list_count(vectors_, options_.vectors_per_list);
    const std::size_t centre_sample =
        std::min(kCentreSample, memory_bytes_ / 2 / (rows_.dimension() * sizeof(float)));
    result_ = std::make_shared<Centroids>(
        fit_codec(rows_, draw_slots(reservoir_, centre_sample, random_)), 0);
    result_->trained_vectors = vectors_;
    result_->trained_end = end_;
    // Prefer more groups to thinner samples when memory is short.
    const auto root = static_cast<std::size_t>(std::sqrt(static_cast<double>(lists_)));
    const std::size_t lists_per_group = std::clamp<std::size_t>(
        points_max() / (kClusterCost + kSamplePerList), 1, std::max(kListsPerGroup, root));
    const std::size_t groups = (lists_ + lists_per_group - 1) / lists_per_group;
    start_k_means(std::move(reservoir_), std::max(kGroupSampleMin, kSamplePerGroup * groups),
                  groups);
    phase_ = Phase::kGroups;
}

void Trainer::finish_groups() {
    result_->groups = k_means_->centroids();
    result_->long_norm = kLongNormMargin * quantile_of(k_means_->norms(), kLongNormQuantile);
    k_means_.reset();
    members_.resize(result_->groups.size());
    result_->lists = PointMatrix(result_->codec.size(), 1 + lists_ + members_.size());
    result_->lists.append(Point(result_->codec.size()));
    result_->group_starts = {result_->lists.size()};
    next_ = 0;
    phase_ = Phase::kPartition;
}

void Trainer::partition(const SlotPredicate& is_indexable) {
    // A growing vector may have twice the capacity that it needs.
    const std::size_t sample =
        std::min(lists_ * kSamplePerList, memory_bytes_ / 4 / (2 * sizeof(Slot)));
    const double share = static_cast<double>(sample) / std::max(vectors_, 1U);
    std::vector<Slot> slots;
    for (const Slot stop = next_ + std::min(kSlotsPerStep, end_ - next_);
         next_ < stop && slots.size() < kPointsPerStep; ++next_) {
        if (random_.chance(share) && is_indexable(next_)) slots.push_back(next_);
    }
    const vec::DiskPrefetcher prefetcher;
    prefetch_vectors(prefetcher, rows_, slots);
    for (const Slot slot : slots)
        members_[result_->groups.nearest(result_->codec.point(slot))].push_back(slot);
    partitioned_ += slots.size();
    if (next_ == end_) phase_ = Phase::kLists;
}

bool Trainer::train_lists() {
    if (!k_means_) {
        auto& members = members_[result_->group_starts.size() - 1];
        const std::size_t size = members.size();
        start_k_means(std::move(members), size,
                      lists_ * size / std::max<std::size_t>(partitioned_, 1));
    }
    if (!k_means_->step()) return false;
    for (std::uint32_t row = 0; row < k_means_->centroids().size(); ++row)
        result_->lists.append(k_means_->centroids().point(row));
    result_->group_starts.push_back(result_->lists.size());
    k_means_.reset();
    return result_->group_starts.size() > members_.size();
}

}  // namespace qdrantd::index::ivf
