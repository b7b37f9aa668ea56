// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/multi_vector_column.hpp"

#include <algorithm>
#include <array>
#include <cfloat>

#include <qdrantd/vector/distance.hpp>

namespace qdrantd::segment {
namespace {

constexpr std::size_t kCacheLine = 64;

}  // namespace

MultiVectorColumn::MultiVectorColumn(const ColumnOptions& options,
                                     const model::VectorParams& params,
                                     const GraphManager::Tuning& tuning)
    : VariableLengthColumn(options, Kind::kMulti, &params, kCacheLine, stays_on_disk(params)),
      codec_(params.size, params.distance, manifest_entry().datatype),
      inner_(codec_, [this](Slot slot) { return rows(slot); }),
      graphs_({options.number, options.directory, stays_on_disk(params)}, inner_.vectors(),
              tuning) {}

bool MultiVectorColumn::fits(const model::VectorValue& value) const {
    const auto* multi = std::get_if<model::MultiVector>(&value);
    return multi != nullptr && multi->dimension == codec_.dimension() &&
           multi->values.size() % codec_.dimension() == 0;
}

model::VectorValue MultiVectorColumn::value(Slot slot) const {
    const auto encoded = rows(slot);
    const std::size_t dimension = codec_.dimension();
    const auto count = encoded.size() / codec_.encoded_bytes();
    model::MultiVector out{codec_.dimension(), std::vector<float>(count * dimension)};
    for (std::size_t i = 0; i < count; ++i)
        codec_.decode(encoded.data() + i * codec_.encoded_bytes(),
                      out.values.data() + i * dimension);
    return out;
}

std::size_t MultiVectorColumn::record_bytes(const model::VectorValue& value) const {
    const auto& multi = std::get<model::MultiVector>(value);
    return multi.values.size() / codec_.dimension() * codec_.encoded_bytes();
}

void MultiVectorColumn::encode(const model::VectorValue& value, std::span<std::byte> record) const {
    const auto& multi = std::get<model::MultiVector>(value);
    const std::size_t dimension = codec_.dimension();
    for (std::size_t i = 0; i * dimension < multi.values.size(); ++i)
        codec_.encode(multi.values.data() + i * dimension,
                      record.data() + i * codec_.encoded_bytes());
}

void MultiVectorColumn::configure(const model::CollectionConfig& config) {
    graphs_.set_tuning(GraphManager::Tuning::of(config, configured_name()));
}

std::size_t MultiVectorColumn::index_pending(std::size_t limit, Slot end,
                                             const std::function<bool(Slot)>& reachable) {
    const bool should_index = needs_index();
    if (should_index && limit > 0) inner_.number(end, graphs_.next() + limit);
    const auto is_indexable = [&](Slot row) {
        const auto slot = inner_.slot_of(row);
        return has(slot) && reachable(slot);
    };
    return graphs_.index_pending(limit, inner_.count(), is_indexable, should_index);
}

std::size_t MultiVectorColumn::pending(Slot end) const {
    const bool should_index = needs_index();
    return graphs_.pending(inner_.count(), should_index) + (should_index ? inner_.left(end) : 0);
}

Slot MultiVectorColumn::indexed_until() const {
    constexpr std::uint64_t kAssumedVectorsPerPoint = 16;  // as in Qdrant
    const auto graph = graphs_.serving();
    const auto tuning = graphs_.tuning();
    if (graph == nullptr || !tuning.defers(float_bytes())) return kNoSlot;
    return tuning.indexed_until(indexed_end_of(*graph),
                                codec_.dimension() * sizeof(float) * kAssumedVectorsPerPoint);
}

std::uint64_t MultiVectorColumn::indexed() const {
    const auto graph = graphs_.serving();
    if (graph == nullptr || !graph->options().linked) return 0;
    return std::min<std::uint64_t>(live(), indexed_end_of(*graph));
}

std::uint64_t MultiVectorColumn::unindexed(Slot end) const {
    const auto graph = graphs_.serving();
    if (graph == nullptr || pending(end) == 0) return 0;
    const auto indexed_end = indexed_end_of(*graph);
    // If every slot is indexed, the pending work is requantization, which affects all points.
    return indexed_end < end ? end - indexed_end : live();
}

std::size_t MultiVectorColumn::bytes() const {
    return VariableLengthColumn::bytes() + inner_.bytes() + graphs_.bytes();
}

Status MultiVectorColumn::load(const SegmentManifest& manifest) {
    QD_TRY(VariableLengthColumn::load(manifest));
    const auto* saved = manifest.find_vector(name());
    if (saved == nullptr || saved->graph_file.empty()) return {};
    inner_.number(manifest.slots, saved->graph_covers);
    graphs_.load(manifest, *saved, inner_.count());
    return {};
}

Status MultiVectorColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    QD_TRY(VariableLengthColumn::save_vectors(slots, manifest));
    graphs_.list(manifest.vectors.back(), manifest);
    return {};
}

model::VectorMemory MultiVectorColumn::memory(Slot end) const {
    auto usage = VariableLengthColumn::memory(end);
    usage.index.ram_bytes = inner_.bytes();
    graphs_.add_memory(usage);
    return usage;
}

MaxSim::MaxSim(const model::MultiVector& query, const MultiVectorColumn& column) : column_(column) {
    const std::size_t dimension = column.codec().dimension();
    query_scorers_.reserve(query.values.size() / dimension);
    for (std::size_t at = 0; at < query.values.size(); at += dimension)
        query_scorers_.emplace_back(column.codec()).set_vector(query.values.data() + at);
}

float MaxSim::of(Slot slot) const noexcept {
    // Score the stored vectors in batches, so that they stay cached for all query vectors.
    constexpr std::size_t kBatch = 32;
    constexpr std::size_t kGroup = 64;
    const auto encoded = column_.rows(slot);
    const auto encoded_bytes = column_.codec().encoded_bytes();
    std::array<const std::byte*, kBatch> rows;
    std::array<float, kBatch> raw;
    std::array<float, kGroup> best;
    float sum = 0;
    for (std::size_t first = 0; first < query_scorers_.size(); first += kGroup) {
        const auto group = std::min(kGroup, query_scorers_.size() - first);
        best.fill(-FLT_MAX);
        for (std::size_t at = 0; at < encoded.size();) {
            std::size_t count = 0;
            for (; count < kBatch && at < encoded.size(); at += encoded_bytes)
                rows[count++] = encoded.data() + at;
            for (std::size_t i = 0; i < group; ++i) {
                query_scorers_[first + i].score_batch(rows.data(), count, raw.data());
                for (std::size_t k = 0; k < count; ++k)
                    best[i] = std::max(best[i], raw[k]);
            }
        }
        for (std::size_t i = 0; i < group; ++i)
            sum += best[i];
    }
    return vec::clamp_similarity(sum);
}

std::size_t MaxSim::cost() const noexcept {
    const auto rows = column_.vector_bytes() / column_.codec().encoded_bytes();
    const auto vectors_per_point = 1 + rows / std::max<std::uint64_t>(column_.live(), 1);
    return 1 + query_scorers_.size() * vectors_per_point / 8;
}

}  // namespace qdrantd::segment
