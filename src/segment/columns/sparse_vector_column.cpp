// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/sparse_vector_column.hpp"

#include <algorithm>
#include <cstring>

#include <qdrantd/base/memory/low_memory.hpp>

namespace qdrantd::segment {
namespace {

/// The smallest indexed range. Fewer slots are scanned, each at the cost of about 500 postings.
constexpr Slot kPostingRangeMin = 128;
/// This many ranges of one size merge into one, which balances rebuild work and range count.
constexpr Slot kMergeFactor = 4;

bool stays_on_disk(const model::SparseVectorParams& params) {
    if (is_low_memory_mode(LowMemoryMode::kNoPopulate)) return true;
    if (!params.index) return false;
    if (params.index->memory) return *params.index->memory == model::Memory::kCold;
    return params.index->on_disk.value_or(false);
}

model::Datatype list_datatype(const model::SparseVectorParams& params) {
    const auto configured = params.index ? params.index->datatype : std::nullopt;
    return configured.value_or(model::Datatype::kFloat32);
}

}  // namespace

SparseVectorColumn::SparseVectorColumn(const ColumnOptions& options,
                                       const model::SparseVectorParams& params)
    : VariableLengthColumn(options, Kind::kSparse, nullptr, sizeof(float), stays_on_disk(params)),
      datatype_(list_datatype(params)),
      // Pruning by bounds rescores some points from their vectors, which is slow on disk.
      bounds_(stays_on_disk(params) ? index::SparsePostings::Bounds::kNever
                                    : index::SparsePostings::Bounds::kAuto),
      lists_(std::make_shared<const Lists>()) {
    if (params.uses_idf()) start_counting({});
}

index::SparseVectorView SparseVectorColumn::row(Slot slot) const noexcept {
    const auto bytes = record(slot);
    const auto n = bytes.size() / (sizeof(std::uint32_t) + sizeof(float));
    const auto* indices = reinterpret_cast<const std::uint32_t*>(bytes.data());
    return {{indices, n}, {reinterpret_cast<const float*>(indices + n), n}};
}

bool SparseVectorColumn::fits(const model::VectorValue& value) const {
    const auto* sparse = std::get_if<model::SparseVector>(&value);
    return sparse != nullptr && sparse->indices.size() == sparse->values.size();
}

model::VectorValue SparseVectorColumn::value(Slot slot) const {
    const auto view = row(slot);
    return model::SparseVector{{view.dimensions.begin(), view.dimensions.end()},
                               {view.weights.begin(), view.weights.end()}};
}

std::size_t SparseVectorColumn::record_bytes(const model::VectorValue& value) const {
    return std::get<model::SparseVector>(value).indices.size() *
           (sizeof(std::uint32_t) + sizeof(float));
}

void SparseVectorColumn::encode(const model::VectorValue& value,
                                std::span<std::byte> record) const {
    const auto& sparse = std::get<model::SparseVector>(value);
    if (record.empty()) return;
    const auto half = record.size() / 2;
    std::memcpy(record.data(), sparse.indices.data(), half);
    std::memcpy(record.data() + half, sparse.values.data(), half);
}

std::size_t SparseVectorColumn::bytes() const {
    auto sum = VariableLengthColumn::bytes();
    const auto snapshot = lists();  // keeps the lists alive during the loop
    for (const auto& postings : *snapshot)
        sum += postings->bytes();
    if (const auto counts = counts_.read(); counts->has_value()) sum += (*counts)->bytes();
    return sum;
}

void SparseVectorColumn::count_point(Slot slot, int sign) {
    VariableLengthColumn::count_point(slot, sign);
    if (!uses_idf()) return;
    if (auto counts = counts_.lock(); counts->has_value()) (*counts)->change(row(slot), sign);
}

std::uint32_t SparseVectorColumn::count(std::uint32_t dimension) const {
    const auto counts = counts_.read();
    return counts->has_value() ? (*counts)->of(dimension) : 0;
}

void SparseVectorColumn::start_counting(std::span<const Slot> live) {
    index::DimensionCounts counts;
    for (const auto slot : live) {
        if (has(slot)) counts.add(row(slot));
    }
    *counts_.lock() = std::move(counts);
}

void SparseVectorColumn::configure(const model::CollectionConfig& config) {
    datatype_.store(list_datatype(config.params.sparse_vectors.at(configured_name())));
}

std::size_t SparseVectorColumn::pending(Slot end) const {
    const auto covered = covered_.load();
    std::size_t slots = end > covered ? (end - covered) / kPostingRangeMin * kPostingRangeMin : 0;
    const auto snapshot = lists();
    for (const auto& postings : *snapshot) {
        if (postings->datatype() != datatype_.load()) slots += postings->end() - postings->begin();
    }
    return slots;
}

std::size_t SparseVectorColumn::rebuild_one_list(const index::SparsePostings::RowOf& row_of) {
    const auto datatype = datatype_.load();
    auto next = *lists();
    for (auto& postings : next) {
        if (postings->datatype() == datatype) continue;
        const auto begin = postings->begin();
        const auto end = postings->end();
        postings =
            std::make_shared<const index::SparsePostings>(begin, end, row_of, datatype, bounds_);
        *lists_.lock() = std::make_shared<const Lists>(std::move(next));
        return end - begin;
    }
    return 0;
}

std::size_t SparseVectorColumn::index_pending(std::size_t limit, Slot end,
                                              const std::function<bool(Slot)>& reachable) {
    const std::unique_lock build_lock(building_, std::try_to_lock);
    if (limit == 0 || !build_lock.owns_lock() || pending(end) == 0) return 0;
    const auto row_of = [&](Slot slot) {
        return has(slot) && reachable(slot) ? row(slot) : index::SparseVectorView();
    };
    if (const auto rebuilt = rebuild_one_list(row_of); rebuilt > 0) return rebuilt;
    const auto covered = covered_.load();
    // A range starts at a multiple of its size, so that kMergeFactor ranges form a larger one.
    auto begin = covered;
    auto size = kPostingRangeMin;
    while (size < index::SparsePostings::kSlotsMax && begin % (kMergeFactor * size) == 0 &&
           begin + kMergeFactor * size <= end) {
        size *= kMergeFactor;
    }
    const auto range_end = begin + size;
    auto next = *lists();
    while (size < index::SparsePostings::kSlotsMax && range_end % (kMergeFactor * size) == 0) {
        size *= kMergeFactor;
        begin = range_end - size;
        while (!next.empty() && next.back()->begin() >= begin)
            next.pop_back();
    }
    next.push_back(std::make_shared<const index::SparsePostings>(begin, range_end, row_of,
                                                                 datatype_.load(), bounds_));
    *lists_.lock() = std::make_shared<const Lists>(std::move(next));
    covered_.store(range_end);
    return range_end - covered;
}

}  // namespace qdrantd::segment
