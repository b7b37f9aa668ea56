// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/bulk_builder.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <new>

#include <qdrantd/base/fault_point.hpp>

#include "index/hnsw/node_inserter.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kPreparedSlots = 512;

constexpr double kPreparingWeight = 0.2;
constexpr double kLevelWeight = 0.05;  // The relative cost of an upper level.

/// Returns the number of groups that each vector joins. Larger sets are split more often and lose
/// neighbours at each boundary, which two more groups per doubling make up for. A larger
/// ef_construct also adds groups.
std::size_t groups_per_vector(std::uint32_t ef_construct, std::size_t vectors) {
    constexpr std::size_t kSmallBuildVectors = 125'000;
    const std::size_t base =
        6 + 2 * std::bit_width(std::max(vectors, kSmallBuildVectors) / kSmallBuildVectors);
    return std::clamp<std::size_t>(base * ef_construct / 100, base, 3 * base);
}

}  // namespace

BulkBuilder::BulkBuilder(Dependencies dependencies, const Options& options, std::vector<Slot> slots)
    : dependencies_(std::move(dependencies)),
      options_(options),
      slots_(std::move(slots)),
      nodes_(slots_.size()),
      levels_(slots_.size()) {
    const Graph& graph = *dependencies_.graph;
    std::uint32_t top = graph.entry().slot == kNoSlot ? 0 : graph.entry().level;
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        const std::uint32_t level = draw_level(options_.seed, slots_[i], graph.m());
        levels_[i] = static_cast<std::uint8_t>(level);
        top = std::max(top, level);
    }
    work_.add({[this] { return (slots_.size() + kPreparedSlots - 1) / kPreparedSlots; },
               [this](std::size_t part) { prepare(part); }, kPreparingWeight});
    level_builders_.resize(top + std::size_t{1});
    for (std::uint32_t level = top + 1; level-- > 0;) {
        const LevelBuilder::Options level_options{
            level, groups_per_vector(options_.ef_construct, graph.size() + slots_.size()),
            options_.seed + level, level == 0 ? 1 : kLevelWeight, dependencies_.inverted};
        level_builders_[level] = std::make_unique<LevelBuilder>(
            *dependencies_.graph, dependencies_.codes, *dependencies_.contexts, level_options);
        level_builders_[level]->add_stages(work_, [this, level] { return nodes_of(level); });
    }
}

std::size_t BulkBuilder::bytes(std::uint32_t m, std::size_t nodes) {
    const std::size_t width = std::size_t{2} * m;
    const std::size_t slots_and_levels = 24;
    return nodes * (CandidateTable::bytes(2 * width) + ProjectedVectors::kProjectedBytesMax +
                    sizeof(BlockScale) + width * sizeof(std::uint32_t) + slots_and_levels);
}

void BulkBuilder::prepare(std::size_t part) {
    const std::shared_lock writing(*dependencies_.writing);
    const std::size_t end = std::min((part + 1) * kPreparedSlots, slots_.size());
    for (std::size_t i = part * kPreparedSlots; i < end; ++i) {
        dependencies_.codes->encode(slots_[i]);
        nodes_[i] = dependencies_.duplicates->node_of(slots_[i]);
    }
}

LevelBuilder::Nodes BulkBuilder::nodes_of(std::uint32_t level) const {
    if (fault_point("index.batch")) throw std::bad_alloc();
    LevelBuilder::Nodes nodes;
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        if (nodes_[i] == slots_[i] && levels_[i] >= level) nodes.slots.push_back(slots_[i]);
    }
    nodes.new_count = nodes.slots.size();
    const Graph& graph = *dependencies_.graph;
    for (Slot slot = 0; slot < graph.slot_bound(); ++slot) {
        if (graph.contains(slot) && !graph.is_duplicate(slot) && graph.level(slot) >= level)
            nodes.slots.push_back(slot);
    }
    return nodes;
}

void BulkBuilder::store_level_edges(const LevelBuilder& edges, std::uint32_t level,
                                    std::size_t from, std::size_t to) const {
    const Graph& graph = *dependencies_.graph;
    for (std::size_t node = from; node < to; ++node) {
        const Slot slot = edges.nodes().slots[node];
        const NodeLock lock(graph, slot);
        Edge* row = graph.edges(slot, level);
        const auto chosen = edges.row(node);
        for (std::size_t i = 0; i < graph.width(level); ++i) {
            const Slot edge = i < chosen.size() ? edges.nodes().slots[chosen[i]] : kNoSlot;
            row[i].store(edge, std::memory_order_release);
        }
    }
}

void BulkBuilder::commit_to_graph() {
    Graph& graph = *dependencies_.graph;
    EntryPoint entry = graph.entry();
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        if (nodes_[i] != slots_[i]) continue;
        graph.add(slots_[i], levels_[i]);
        if (entry.slot == kNoSlot || levels_[i] > entry.level) entry = {slots_[i], levels_[i]};
    }
    // The new nodes get their edges before any existing node points to them.
    for (std::uint32_t level = 0; level < level_builders_.size(); ++level)
        store_level_edges(*level_builders_[level], level, 0,
                          level_builders_[level]->nodes().new_count);
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        if (nodes_[i] == slots_[i]) graph.publish(slots_[i]);
    }
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        if (nodes_[i] != slots_[i]) graph.add_duplicate(slots_[i], nodes_[i]);
    }
    for (std::uint32_t level = 0; level < level_builders_.size(); ++level) {
        const auto& nodes = level_builders_[level]->nodes();
        store_level_edges(*level_builders_[level], level, nodes.new_count, nodes.slots.size());
    }
    graph.set_entry(entry);
}

}  // namespace qdrantd::index::hnsw
