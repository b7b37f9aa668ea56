// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/level_links.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "index/hnsw/linker.hpp"
#include "index/hnsw/views.hpp"

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kLocatedRows = 512;
constexpr std::size_t kLinkedRows = 512;
constexpr std::size_t kRowsAhead = 2;

std::size_t parts_of(std::size_t rows, std::size_t part) { return (rows + part - 1) / part; }

}  // namespace

void LevelLinks::add_stages(StagedWork& work, std::function<Nodes()> nodes) {
    const double weight = options_.weight;
    work.add({[this, nodes = std::move(nodes)] { return begin(nodes()); },
              [this](std::size_t part) { rows_->fold(rows_of(part)); }, 0.05 * weight});
    work.add({[this] { return begin_groups(); }, [this](std::size_t part) { locate(part); },
              0.1 * weight});
    work.add(
        {[this] {
             if (nodes_.fresh == 0) return std::size_t{0};
             order_ = carver_->near_together();
             return carver_->groups();
         },
         [this](std::size_t part) { carver_->group(part, [this](auto group) { compare(group); }); },
         0.6 * weight});
    work.add({[this] {
                  carver_.reset();
                  rows_.reset();
                  scratches_.clear();
                  return parts_of(nodes_.slots.size(), kLinkedRows);
              },
              [this](std::size_t part) { choose(part); }, 0.2 * weight});
    work.add({[this] {
                  near_.reset();
                  counts_ = chosen_;
                  return parts_of(nodes_.slots.size(), kLinkedRows);
              },
              [this](std::size_t part) { link_back(part); }, 0.05 * weight});
}

std::size_t LevelLinks::begin(Nodes nodes) {
    nodes_ = std::move(nodes);
    if (nodes_.fresh == 0) nodes_ = {};
    rows_.emplace(*codes_, nodes_.slots, options_.inverted);
    return rows_->is_folded() ? parts_of(rows_->size(), kLocatedRows) : 0;
}

std::size_t LevelLinks::begin_groups() {
    const std::size_t count = nodes_.slots.size();
    if (count == 0) return 0;
    rows_->settle();
    carver_.emplace(*rows_, options_.groups, options_.seed);
    near_.emplace(count, 2 * width());
    numbers_.resize(*std::max_element(nodes_.slots.begin(), nodes_.slots.end()) + std::size_t{1});
    for (std::size_t i = 0; i < count; ++i)
        numbers_[nodes_.slots[i]] = static_cast<std::uint32_t>(i);
    links_.emplace(count * width());
    chosen_.resize(count);
    locks_ = std::vector<std::atomic<std::uint8_t>>(count);
    return parts_of(count, kLocatedRows);
}

std::vector<std::uint32_t> LevelLinks::rows_of(std::size_t part) const {
    const std::size_t first = part * kLocatedRows;
    std::vector<std::uint32_t> rows(std::min(kLocatedRows, nodes_.slots.size() - first));
    std::iota(rows.begin(), rows.end(), static_cast<std::uint32_t>(first));
    return rows;
}

std::span<const std::uint32_t> LevelLinks::nodes_of(std::size_t part) const {
    const std::size_t first = part * kLinkedRows;
    return std::span(order_).subspan(first, std::min(kLinkedRows, order_.size() - first));
}

void LevelLinks::locate(std::size_t part) {
    const std::vector<std::uint32_t> rows = rows_of(part);
    BlockCodes codes(rows_->bytes());
    rows_->gather(rows, codes);
    carver_->assign(rows.front(), codes);
}

void LevelLinks::compare(std::span<const std::uint32_t> group) {
    // Nodes that the graph has know each other.
    const auto fresh = static_cast<std::size_t>(
        std::lower_bound(group.begin(), group.end(), nodes_.fresh) - group.begin());
    const auto scratch = scratches_.borrow();
    if (!scratch->codes) scratch->codes.emplace(rows_->bytes());
    rows_->gather(group, *scratch->codes);
    scratch->codes->lay();
    scratch->pairs.find(*scratch->codes, fresh);
    scratch->slots.resize(group.size());
    for (std::size_t row = 0; row < group.size(); ++row)
        scratch->slots[row] = nodes_.slots[group[row]];
    for (std::size_t row = 0; row < group.size(); ++row) {
        const ByteLock lock(locks_[group[row]]);
        if (row + kRowsAhead < group.size()) {
            prefetch(&locks_[group[row + kRowsAhead]]);
            near_->fetch(group[row + kRowsAhead]);
        }
        near_->offer(group[row], scratch->pairs.candidates(row), scratch->slots.data());
    }
}

void LevelLinks::candidates_of(std::size_t node, std::vector<Slot>& out) const {
    near_->read(node, out);
    if (node < nodes_.fresh) return;
    const Link* const links = graph_.links(nodes_.slots[node], options_.level);
    for (std::size_t i = 0; i < width(); ++i) {
        const Slot link = links[i].load(std::memory_order_acquire);
        if (link == kNoSlot) break;
        if (std::find(out.begin(), out.end(), link) == out.end()) out.push_back(link);
    }
}

void LevelLinks::choose(std::size_t part) {
    const auto context = contexts_.borrow();
    std::vector<Slot> near;
    const auto nodes = nodes_of(part);
    const auto choose_all = [&](auto& linker, auto& /*query*/) {
        for (std::size_t at = 0; at < nodes.size(); ++at) {
            if (at + 1 < nodes.size()) near_->fetch(nodes[at + 1]);
            const std::size_t node = nodes[at];
            candidates_of(node, near);
            const auto chosen = linker.choose_among(nodes_.slots[node], near, width());
            for (std::size_t i = 0; i < chosen.size(); ++i)
                (*links_)[node * width() + i] = numbers_[chosen[i]];
            chosen_[node] = static_cast<std::uint16_t>(chosen.size());
        }
    };
    with_linker(graph_, CodeView(*codes_, context->query_code),
                CodeView(*codes_, context->row_code), options_.inverted, *context, choose_all);
}

void LevelLinks::link_back(std::size_t part) {
    auto& links = *links_;
    for (const std::uint32_t node : nodes_of(part)) {
        const std::span chosen(&links[node * width()], chosen_[node]);
        for (const std::uint32_t other : chosen)
            fetch_ahead(&links[other * width()], width() * sizeof(std::uint32_t));
        for (const std::uint32_t other : chosen) {
            std::uint32_t* row = &links[other * width()];
            const ByteLock lock(locks_[other]);
            const std::size_t count = counts_[other];
            if (count == width() || std::find(row, row + count, node) != row + count) continue;
            row[count] = node;
            ++counts_[other];
        }
    }
}

}  // namespace qdrantd::index::hnsw
