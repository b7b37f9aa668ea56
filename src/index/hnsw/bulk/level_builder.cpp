// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/level_builder.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "index/hnsw/node_inserter.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kLocatedRows = 512;
constexpr std::size_t kConnectedRows = 512;
constexpr std::size_t kRowsAhead = 2;

std::size_t parts_of(std::size_t rows, std::size_t part) { return (rows + part - 1) / part; }

}  // namespace

void LevelBuilder::add_stages(StagedJob& work, std::function<Nodes()> nodes) {
    const double weight = options_.weight;
    work.add({[this, nodes = std::move(nodes)] { return begin(nodes()); },
              [this](std::size_t part) { rows_->project(rows_of(part)); }, 0.05 * weight});
    work.add({[this] { return begin_groups(); }, [this](std::size_t part) { locate(part); },
              0.1 * weight});
    work.add({[this] {
                  if (nodes_.new_count == 0) return std::size_t{0};
                  order_ = partitioner_->locality_order();
                  return partitioner_->groups();
              },
              [this](std::size_t part) {
                  partitioner_->group(part, [this](auto group) { compare(group); });
              },
              0.6 * weight});
    work.add({[this] {
                  partitioner_.reset();
                  rows_.reset();
                  scratches_.clear();
                  return parts_of(nodes_.slots.size(), kConnectedRows);
              },
              [this](std::size_t part) { select_neighbours(part); }, 0.2 * weight});
    work.add({[this] {
                  candidate_table_.reset();
                  counts_ = chosen_;
                  return parts_of(nodes_.slots.size(), kConnectedRows);
              },
              [this](std::size_t part) { add_reverse_edges(part); }, 0.05 * weight});
}

std::size_t LevelBuilder::begin(Nodes nodes) {
    nodes_ = std::move(nodes);
    if (nodes_.new_count == 0) nodes_ = {};
    rows_.emplace(*codes_, nodes_.slots, options_.inverted);
    return rows_->is_projected() ? parts_of(rows_->size(), kLocatedRows) : 0;
}

std::size_t LevelBuilder::begin_groups() {
    const std::size_t count = nodes_.slots.size();
    if (count == 0) return 0;
    rows_->validate_projection();
    partitioner_.emplace(*rows_, options_.groups, options_.seed);
    candidate_table_.emplace(count, 2 * width());
    node_of_slot_.resize(*std::max_element(nodes_.slots.begin(), nodes_.slots.end()) +
                         std::size_t{1});
    for (std::size_t i = 0; i < count; ++i)
        node_of_slot_[nodes_.slots[i]] = static_cast<std::uint32_t>(i);
    edges_.emplace(count * width());
    chosen_.resize(count);
    locks_ = std::vector<std::atomic<std::uint8_t>>(count);
    return parts_of(count, kLocatedRows);
}

std::vector<std::uint32_t> LevelBuilder::rows_of(std::size_t part) const {
    const std::size_t first = part * kLocatedRows;
    std::vector<std::uint32_t> rows(std::min(kLocatedRows, nodes_.slots.size() - first));
    std::iota(rows.begin(), rows.end(), static_cast<std::uint32_t>(first));
    return rows;
}

std::span<const std::uint32_t> LevelBuilder::nodes_of(std::size_t part) const {
    const std::size_t first = part * kConnectedRows;
    return std::span(order_).subspan(first, std::min(kConnectedRows, order_.size() - first));
}

void LevelBuilder::locate(std::size_t part) {
    const std::vector<std::uint32_t> rows = rows_of(part);
    BlockCodes codes(rows_->bytes());
    rows_->gather(rows, codes);
    partitioner_->assign(rows.front(), codes);
}

void LevelBuilder::compare(std::span<const std::uint32_t> group) {
    // Nodes that are already in the graph need not be compared with each other.
    const auto new_count = static_cast<std::size_t>(
        std::lower_bound(group.begin(), group.end(), nodes_.new_count) - group.begin());
    const auto scratch = scratches_.borrow();
    if (!scratch->codes) scratch->codes.emplace(rows_->bytes());
    rows_->gather(group, *scratch->codes);
    scratch->codes->build_tiles();
    scratch->pairs.find(*scratch->codes, new_count);
    scratch->slots.resize(group.size());
    for (std::size_t row = 0; row < group.size(); ++row)
        scratch->slots[row] = nodes_.slots[group[row]];
    for (std::size_t row = 0; row < group.size(); ++row) {
        const ByteLock lock(locks_[group[row]]);
        if (row + kRowsAhead < group.size()) {
            prefetch(&locks_[group[row + kRowsAhead]]);
            candidate_table_->prefetch_data(group[row + kRowsAhead]);
        }
        candidate_table_->offer(group[row], scratch->pairs.candidates(row), scratch->slots.data());
    }
}

void LevelBuilder::candidates_of(std::size_t node, std::vector<Slot>& out) const {
    candidate_table_->read(node, out);
    if (node < nodes_.new_count) return;
    const Edge* const edges = graph_.edges(nodes_.slots[node], options_.level);
    for (std::size_t i = 0; i < width(); ++i) {
        const Slot edge = edges[i].load(std::memory_order_acquire);
        if (edge == kNoSlot) break;
        if (std::find(out.begin(), out.end(), edge) == out.end()) out.push_back(edge);
    }
}

void LevelBuilder::select_neighbours(std::size_t part) {
    const auto context = contexts_.borrow();
    std::vector<Slot> candidates;
    const auto nodes = nodes_of(part);
    const auto select_all = [&](auto& inserter, auto& /*query*/) {
        for (std::size_t at = 0; at < nodes.size(); ++at) {
            if (at + 1 < nodes.size()) candidate_table_->prefetch_data(nodes[at + 1]);
            const std::size_t node = nodes[at];
            candidates_of(node, candidates);
            const auto chosen =
                inserter.select_neighbours_among(nodes_.slots[node], candidates, width());
            for (std::size_t i = 0; i < chosen.size(); ++i)
                (*edges_)[node * width() + i] = node_of_slot_[chosen[i]];
            chosen_[node] = static_cast<std::uint16_t>(chosen.size());
        }
    };
    with_inserter(graph_, QuantizedView(*codes_, context->quantized_query),
                  QuantizedView(*codes_, context->quantized_stored), options_.inverted, *context,
                  select_all);
}

void LevelBuilder::add_reverse_edges(std::size_t part) {
    auto& edges = *edges_;
    for (const std::uint32_t node : nodes_of(part)) {
        const std::span chosen(&edges[node * width()], chosen_[node]);
        for (const std::uint32_t other : chosen)
            prefetch_prefix(&edges[other * width()], width() * sizeof(std::uint32_t));
        for (const std::uint32_t other : chosen) {
            std::uint32_t* row = &edges[other * width()];
            const ByteLock lock(locks_[other]);
            const std::size_t count = counts_[other];
            if (count == width() || std::find(row, row + count, node) != row + count) continue;
            row[count] = node;
            ++counts_[other];
        }
    }
}

}  // namespace qdrantd::index::hnsw
