// SPDX-License-Identifier: Apache-2.0
#include "segment/query/filter_cache.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <qdrantd/model/wire.hpp>

namespace qdrantd::segment {
namespace {

/// Longer filters are rarely asked twice.
constexpr std::size_t kConditionsMax = 16;
constexpr std::size_t kKeyBytesMax = 2048;
/// Fewer points are found as fast as looked up.
constexpr std::uint64_t kPointsLeast = 100;
constexpr std::size_t kKeptMax = 128;
/// Or a byte for each slot.
constexpr std::size_t kBytesMax = std::size_t{8} << 20;

bool is_cheap(const model::Filter& filter) {
    if (filter.must.size() + filter.should.size() + filter.must_not.size() > kConditionsMax ||
        filter.min_should) {
        return false;
    }
    const auto has_ids = [](const model::Condition& condition) {
        return std::holds_alternative<model::HasIdCondition>(condition);
    };
    for (const auto* clause : {&filter.must, &filter.should, &filter.must_not}) {
        if (std::any_of(clause->begin(), clause->end(), has_ids)) return false;
    }
    return true;
}

}  // namespace

const std::vector<std::uint64_t>& FilterCandidates::bits() const {
    std::call_once(bits_once_, [this] {
        constexpr std::uint32_t kAtOnce = 1024;
        std::vector<std::uint64_t> made(end_ / 64 + 1, 0);
        std::array<Slot, kAtOnce> some;
        auto at = slots.begin();
        while (const auto count = roaring_read_uint32_iterator(&at.i, some.data(), kAtOnce)) {
            for (std::uint32_t i = 0; i < count && some[i] < end_; ++i)
                made[some[i] / 64] |= std::uint64_t{1} << (some[i] % 64);
            if (some[count - 1] >= end_) break;
        }
        bits_ = std::move(made);
    });
    return bits_;
}

FilterCache::Found FilterCache::find(const std::string& key, const ReadView& view,
                                           std::uint64_t& changes) {
    const std::lock_guard lock(mutex_);
    changes = changes_;
    const auto at = std::find_if(entries_.begin(), entries_.end(), [&](const CacheEntry& one) {
        return one.seq == view.seq().value && one.slots == view.slots() && one.filter == key;
    });
    if (at == entries_.end()) return nullptr;
    std::rotate(entries_.begin(), at, at + 1);
    return entries_.front().found;
}

void FilterCache::invalidate() {
    const std::lock_guard lock(mutex_);
    ++changes_;
    entries_.clear();
}

void FilterCache::keep(CacheEntry one, std::uint64_t changes) {
    const std::lock_guard lock(mutex_);
    if (changes != changes_) return;
    // Older states are not asked for any more.
    const auto last = std::remove_if(entries_.begin(), entries_.end(),
                                     [&](const CacheEntry& old) { return old.seq < one.seq; });
    entries_.erase(last, entries_.end());
    entries_.insert(entries_.begin(), std::move(one));
    const auto most = std::max<std::size_t>(kBytesMax, entries_.front().slots);
    std::size_t bytes = 0;
    std::size_t count = 0;
    while (count < entries_.size() && count < kKeptMax && bytes + entries_[count].bytes <= most)
        bytes += entries_[count++].bytes;
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(count), entries_.end());
}

FilterCache::Found FilterCache::of(
    const model::Filter& filter, const ReadView& view,
    const std::function<std::optional<index::Candidates>()>& ask) {
    std::string key;
    if (is_cheap(filter)) {
        model::append_wire(model::CountRequest{filter, true}, key);
        if (key.size() > kKeyBytesMax) key.clear();
    }
    std::uint64_t changes = 0;
    if (!key.empty()) {
        if (auto found = find(key, view, changes)) return found;
    }
    auto asked = ask();
    if (!asked) return nullptr;
    auto found = std::make_shared<const FilterCandidates>(*std::move(asked), view.slots());
    if (!key.empty() && found->slots.cardinality() >= kPointsLeast) {
        const auto bytes = found->slots.getSizeInBytes(false) + view.slots() / 8 + key.size();
        keep({std::move(key), view.seq().value, view.slots(), found, bytes}, changes);
    }
    return found;
}

}  // namespace qdrantd::segment
