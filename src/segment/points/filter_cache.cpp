// SPDX-License-Identifier: Apache-2.0
#include "segment/points/filter_cache.hpp"

#include <algorithm>
#include <utility>

#include <qdrantd/index/slot_bits.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::segment {
namespace {

/// Longer filters are rarely repeated.
constexpr std::size_t kConditionsMax = 16;
constexpr std::size_t kKeyBytesMax = 2048;
/// Smaller results are as fast to compute as to look up.
constexpr std::uint64_t kCachedPointsMin = 100;
constexpr std::size_t kCacheEntriesMax = 128;
/// Large segments may use one byte per slot instead.
constexpr std::size_t kBytesMax = std::size_t{8} << 20;

bool is_cacheable(const model::Filter& filter) {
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
    std::call_once(bits_once_, [this] { bits_ = index::bits_of(slots, end_); });
    return bits_;
}

FilterCache::Found FilterCache::find(const std::string& key, const ReadView& view,
                                     std::uint64_t& changes) {
    const std::lock_guard lock(mutex_);
    changes = changes_;
    const auto at = std::find_if(entries_.begin(), entries_.end(), [&](const CacheEntry& entry) {
        return entry.seq == view.seq().value && entry.slots == view.slots() && entry.filter == key;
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

void FilterCache::insert(CacheEntry entry, std::uint64_t changes) {
    const std::lock_guard lock(mutex_);
    if (changes != changes_) return;
    // Entries for older states will not be requested again.
    const auto last = std::remove_if(entries_.begin(), entries_.end(),
                                     [&](const CacheEntry& old) { return old.seq < entry.seq; });
    entries_.erase(last, entries_.end());
    entries_.insert(entries_.begin(), std::move(entry));
    const auto bytes_max = std::max<std::size_t>(kBytesMax, entries_.front().slots);
    std::size_t bytes = 0;
    std::size_t count = 0;
    while (count < entries_.size() && count < kCacheEntriesMax &&
           bytes + entries_[count].bytes <= bytes_max)
        bytes += entries_[count++].bytes;
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(count), entries_.end());
}

FilterCache::Found FilterCache::of(
    const model::Filter& filter, const ReadView& view,
    const std::function<std::optional<index::Candidates>()>& compute) {
    std::string key;
    if (is_cacheable(filter)) {
        model::append_wire(model::CountRequest{filter, true}, key);
        if (key.size() > kKeyBytesMax) key.clear();
    }
    std::uint64_t changes = 0;
    if (!key.empty()) {
        if (auto found = find(key, view, changes)) return found;
    }
    auto computed = compute();
    if (!computed) return nullptr;
    auto found = std::make_shared<const FilterCandidates>(*std::move(computed), view.slots());
    if (!key.empty() && found->slots.cardinality() >= kCachedPointsMin) {
        const auto bytes = found->slots.getSizeInBytes(false) + view.slots() / 8 + key.size();
        insert({std::move(key), view.seq().value, view.slots(), found, bytes}, changes);
    }
    return found;
}

}  // namespace qdrantd::segment
