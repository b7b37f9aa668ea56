// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/sparse_vector_column.hpp"

#include <algorithm>
#include <cstring>

#include <qdrantd/base/memory/low_memory.hpp>
#include <qdrantd/model/config/vector_generations.hpp>

namespace qdrantd::segment {
namespace {

/// Fewer slots than this are compared one by one, each for about as long as 500 entries of lists
/// are walked.
constexpr Slot kFewestListed = 128;
/// So many lists of one size become one: few are made anew often, and few are there.
constexpr Slot kJoined = 4;

SegmentManifest::Vector sparse_vector(const SparseVectorColumn::Options& options) {
    SegmentManifest::Vector self;
    self.name = options.name;
    self.file_number = options.number;
    self.kind = SegmentManifest::Kind::kSparse;
    return self;
}

bool stays_on_disk(const model::SparseVectorParams& params) {
    if (is_low_memory_mode(LowMemoryMode::kNoPopulate)) return true;
    if (!params.index) return false;
    if (params.index->memory) return *params.index->memory == model::Memory::kCold;
    return params.index->on_disk.value_or(false);
}

model::Datatype list_datatype(const model::SparseVectorParams& params) {
    const auto given = params.index ? params.index->datatype : std::nullopt;
    return given.value_or(model::Datatype::kFloat32);
}

}  // namespace

SparseVectorColumn::SparseVectorColumn(const Options& options)
    : VariableLengthColumn(sparse_vector(options),
                  {options.directory, options.number, sizeof(float), stays_on_disk(options.params)}),
      datatype_(list_datatype(options.params)),
      // Bounds leave some points to be scored by their rows.
      bounds_(stays_on_disk(options.params) ? index::SparsePostings::Bounds::kNever
                                            : index::SparsePostings::Bounds::kAuto),
      lists_(std::make_shared<const Lists>()) {
    if (options.params.uses_idf()) set_counting(true);
}

index::SparseVectorView SparseVectorColumn::row(Slot slot) const noexcept {
    const auto bytes = record(slot);
    const auto n = bytes.size() / (sizeof(std::uint32_t) + sizeof(float));
    const auto* numbers = reinterpret_cast<const std::uint32_t*>(bytes.data());
    return {{numbers, n}, {reinterpret_cast<const float*>(numbers + n), n}};
}

bool SparseVectorColumn::fits(const model::VectorValue& value) const {
    const auto* sparse = std::get_if<model::SparseVector>(&value);
    return sparse != nullptr && sparse->indices.size() == sparse->values.size();
}

model::VectorValue SparseVectorColumn::value(Slot slot) const {
    const auto own = row(slot);
    return model::SparseVector{{own.dimensions.begin(), own.dimensions.end()},
                               {own.weights.begin(), own.weights.end()}};
}

std::size_t SparseVectorColumn::record_bytes(const model::VectorValue& value) const {
    return std::get<model::SparseVector>(value).indices.size() *
           (sizeof(std::uint32_t) + sizeof(float));
}

void SparseVectorColumn::encode(const model::VectorValue& value, std::span<std::byte> record) const {
    const auto& sparse = std::get<model::SparseVector>(value);
    if (record.empty()) return;
    const auto half = record.size() / 2;
    std::memcpy(record.data(), sparse.indices.data(), half);
    std::memcpy(record.data() + half, sparse.values.data(), half);
}

std::size_t SparseVectorColumn::bytes() const {
    auto sum = VariableLengthColumn::bytes();
    const auto held = lists();  // or they may go while they are looked at
    for (const auto& one : *held)
        sum += one->bytes();
    if (const auto counts = counts_.read(); counts->has_value()) sum += (*counts)->bytes();
    return sum;
}

void SparseVectorColumn::count_dimensions(Slot slot) {
    if (!uses_idf()) return;
    if (auto counts = counts_.lock(); counts->has_value()) (*counts)->add(row(slot));
}

void SparseVectorColumn::on_point_added(Slot slot) {
    VariableLengthColumn::on_point_added(slot);
    count_dimensions(slot);
}

void SparseVectorColumn::on_point_removed(Slot slot) {
    VariableLengthColumn::on_point_removed(slot);
    if (!uses_idf()) return;
    if (auto counts = counts_.lock(); counts->has_value()) (*counts)->remove(row(slot));
}

std::uint32_t SparseVectorColumn::count(std::uint32_t dimension) const {
    const auto counts = counts_.read();
    return counts->has_value() ? (*counts)->of(dimension) : 0;
}

void SparseVectorColumn::set_counting(bool wanted) {
    auto counts = counts_.lock();
    counts->reset();
    if (wanted) counts->emplace();
}

void SparseVectorColumn::configure(const model::CollectionConfig& config) {
    const std::string own(model::configured_name(name()));
    datatype_.store(list_datatype(config.params.sparse_vectors.at(own)));
}

std::size_t SparseVectorColumn::pending(Slot end) const {
    const auto covered = covered_.load();
    std::size_t slots = end > covered ? (end - covered) / kFewestListed * kFewestListed : 0;
    const auto held = lists();
    for (const auto& one : *held) {
        if (one->datatype() != datatype_.load()) slots += one->end() - one->begin();
    }
    return slots;
}

std::size_t SparseVectorColumn::rebuild_one_list(const index::SparsePostings::RowOf& row_of) {
    const auto datatype = datatype_.load();
    auto next = *lists();
    for (auto& one : next) {
        if (one->datatype() == datatype) continue;
        const auto begin = one->begin();
        const auto end = one->end();
        one = std::make_shared<const index::SparsePostings>(begin, end, row_of, datatype, bounds_);
        *lists_.lock() = std::make_shared<const Lists>(std::move(next));
        return end - begin;
    }
    return 0;
}

std::size_t SparseVectorColumn::index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& reachable) {
    const std::unique_lock alone(building_, std::try_to_lock);
    if (limit == 0 || !alone.owns_lock() || pending(end) == 0) return 0;
    const auto row_of = [&](Slot slot) {
        return has(slot) && reachable(slot) ? row(slot) : index::SparseVectorView();
    };
    if (const auto renewed = rebuild_one_list(row_of); renewed > 0) return renewed;
    const auto covered = covered_.load();
    // A list begins at a multiple of its size, so that some of one size make the next.
    auto begin = covered;
    auto size = kFewestListed;
    while (size < index::SparsePostings::kSlotsMax && begin % (kJoined * size) == 0 &&
           begin + kJoined * size <= end) {
        size *= kJoined;
    }
    const auto listed = begin + size;
    auto next = *lists();
    while (size < index::SparsePostings::kSlotsMax && listed % (kJoined * size) == 0) {
        size *= kJoined;
        begin = listed - size;
        while (!next.empty() && next.back()->begin() >= begin)
            next.pop_back();
    }
    next.push_back(std::make_shared<const index::SparsePostings>(begin, listed, row_of,
                                                              datatype_.load(), bounds_));
    *lists_.lock() = std::make_shared<const Lists>(std::move(next));
    covered_.store(listed);
    return listed - covered;
}

}  // namespace qdrantd::segment
