// SPDX-License-Identifier: Apache-2.0
#include "index/payload/path_index.hpp"

#include <algorithm>

#include <qdrantd/base/memory/file_backed_heap.hpp>
#include <qdrantd/base/memory/low_memory.hpp>

namespace qdrantd::index {

const ExtractedField& ExtractedPath::at(std::size_t number) const {
    static const ExtractedField kEmpty;
    return number < count ? all[number] : kEmpty;
}

void FieldExtractor::read(const model::PayloadReader& payload, ExtractedPath& out) const {
    if (array) {
        const auto next = [&out](std::size_t number) -> model::PathValues& {
            if (number == out.all.size()) out.all.emplace_back();
            return out.all[number].values;
        };
        out.count = payload.values_in_objects(*array, *inner, next);
    } else {
        if (out.all.empty()) out.all.emplace_back();
        payload.values_at(path, out.all.front().values);
        out.count = 1;
    }
    for (std::size_t i = 0; index && i < out.count; ++i)
        index->read(out.all[i]);
}

bool PathIndex::reassign_rows(Slot slot, const ExtractedPath& extracted) const {
    if (!rows) return true;
    const auto count = static_cast<std::uint32_t>(extracted.count);
    if (rows->of(slot).count == 0) rows->place(slot, count);
    return rows->of(slot).count == count;
}

bool PathIndex::in_files() const {
    if (is_low_memory_mode(LowMemoryMode::kNoResident)) return true;
    if (schema.memory) return *schema.memory != model::Memory::kPinned;
    return schema.on_disk.value_or(false);
}

void PathIndex::load(Slot slot, const ExtractedPath& extracted, Source source) {
    // If the rows differ, another index on the array has already seen a newer payload, which the
    // writer will index here too.
    if (is_unloaded(slot) && reassign_rows(slot, extracted)) put(slot, extracted, source);
}

void PathIndex::put(Slot slot, const ExtractedPath& extracted, Source source) {
    mark_loaded(slot);
    if (source == Source::kPayload && is_saved()) unsaved.add(slot);
    const FileBackedHeap::Scope scope(in_files());
    const auto range = rows ? rows->of(slot) : ElementRows::Range{slot, 1};
    for (std::uint32_t i = 0; i < range.count; ++i) {
        values->put(range.first + i, extracted.at(i));
        presence.put(range.first + i, extracted.at(i).values);
    }
}

void PathIndex::remove(Slot slot, const ExtractedPath& extracted) {
    if (is_unloaded(slot)) return mark_loaded(slot);
    const FileBackedHeap::Scope scope(in_files());
    const auto range = rows ? rows->of(slot) : ElementRows::Range{slot, 1};
    for (std::uint32_t i = 0; i < range.count; ++i) {
        values->remove(range.first + i, extracted.at(i));
        presence.remove(range.first + i, extracted.at(i).values);
    }
}

std::uint64_t PathIndex::points(const Roaring& tombstoned) const {
    if (!rows) return values->points(tombstoned);
    const auto slots = rows->slots_of(values->counted());
    return slots.cardinality() - slots.and_cardinality(tombstoned);
}

std::size_t PathIndex::bytes() const {
    return sizeof(PathIndex) + values->bytes() + presence.bytes();
}

}  // namespace qdrantd::index
