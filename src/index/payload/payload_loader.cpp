// SPDX-License-Identifier: Apache-2.0
// Loads the payload indexes of a newly opened segment. A slot stays unloaded until its values
// arrive from a record, a loader or a writer. Whichever comes first indexes it, and a later loader
// skips it.
#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/memory/file_backed_heap.hpp>

#include "index/payload/payload_index_impl.hpp"

namespace qdrantd::index {

namespace {

/// The number of payloads that are indexed under one lock, which takes tens of microseconds.
constexpr std::size_t kLoadBatchSize = 32;

}  // namespace

FieldExtractors PayloadIndex::Impl::fields_to_load() const {
    FieldExtractors fields;
    std::size_t number = 0;
    for (const auto& [path, index] : paths) {
        if (index.is_loading_payloads) fields.push_back((*extractors)[number]);
        ++number;
    }
    return fields;
}

void PayloadIndex::begin_loading(std::span<const Slot> slots) {
    const auto lock = impl_->write();
    QD_ASSERT(impl_->universe.isEmpty());
    impl_->universe.addMany(slots.size(), slots.data());
    if (impl_->paths.empty() || slots.empty()) {
        for (auto& [path, index] : impl_->paths)
            index.ready = true;
        return impl_->refresh_paths();
    }
    const auto unloaded = bits_of(impl_->universe, slots.back() + 1);
    for (auto& [path, index] : impl_->paths) {
        index.is_loading_payloads = true;
        index.unloaded = unloaded;
        index.ready = false;
        index.values->begin_bulk_load();
    }
    impl_->refresh_paths();
}

std::vector<Slot> PayloadIndex::unloaded_slots(LoadedFields fields) const {
    Roaring missing;
    for (const auto lock = impl_->read(); const auto& [path, index] : impl_->paths) {
        if (index.is_loading(fields)) missing |= bitmap_of_bits(index.unloaded);
    }
    std::vector<Slot> slots(missing.cardinality());
    missing.toUint32Array(slots.data());
    return slots;
}

void PayloadIndex::end_loading(LoadedFields fields) {
    struct LoadedField {
        std::shared_ptr<FieldIndex> index;
        bool in_files;
        BulkLoads loads;
    };
    std::vector<LoadedField> loaded;
    {
        const auto lock = impl_->write();
        for (auto& [path, index] : impl_->paths) {
            if (index.is_loading(fields))
                loaded.push_back({index.values, index.in_files(), index.values->take_bulk_loads()});
        }
    }
    for (const auto& field : loaded) {
        const FileBackedHeap::Scope scope(field.in_files);
        for (const auto& load : field.loads)
            load->sort();
    }
    const auto lock = impl_->write();
    for (const auto& field : loaded) {
        const FileBackedHeap::Scope scope(field.in_files);
        for (const auto& load : field.loads)
            load->apply_sorted();
    }
    for (auto& [path, index] : impl_->paths) {
        if (!index.is_loading(fields)) continue;
        index.is_loading_payloads = false;
        index.unloaded = SlotBits();
        index.ready = true;
    }
    impl_->refresh_paths();
}

bool PayloadIndex::is_loading(const model::JsonPath& path) const {
    const auto lock = impl_->read();
    const auto found = impl_->paths.find(path);
    return found != impl_->paths.end() && found->second.is_loading_payloads;
}

bool PayloadIndex::is_loading(const model::Filter& filter) const {
    const auto unindexed = fields_of(filter).unindexed;
    return std::any_of(unindexed.begin(), unindexed.end(),
                       [this](const auto& path) { return is_loading(path); });
}

struct PayloadLoader::Batch {
    struct Entry {
        Slot slot = kNoSlot;
        ExtractedPayload payload;
    };
    FieldExtractors fields;
    // Entries beyond `count` are kept for reuse.
    std::vector<Entry> entries = std::vector<Entry>(kLoadBatchSize);
    std::size_t count = 0;
    std::size_t bytes = 0;
};

PayloadLoader::PayloadLoader(PayloadIndex& index)
    : index_(*index.impl_), batch_(std::make_unique<Batch>()) {}
PayloadLoader::~PayloadLoader() = default;

void PayloadLoader::put(Slot slot, std::string_view payload_json) {
    auto& batch = *batch_;
    if (batch.count == 0) {
        const auto lock = index_.read();
        batch.fields = index_.fields_to_load();
    }
    auto& entry = batch.entries[batch.count++];
    entry.slot = slot;
    entry.payload.read(payload_json, batch.fields);
    batch.bytes += payload_json.size();
    if (batch.count == kLoadBatchSize || batch.bytes > kRetainedPayloadBytesMax) flush();
}

void PayloadLoader::flush() {
    auto& batch = *batch_;
    {
        const auto lock = index_.write();
        for (std::size_t i = 0; i < batch.fields.size(); ++i) {
            const auto found = index_.paths.find(batch.fields[i].path);
            // The field may have been removed or recreated.
            if (found == index_.paths.end() || found->second.values != batch.fields[i].index)
                continue;
            for (const auto& [slot, payload] : std::span(batch.entries).first(batch.count))
                found->second.load(slot, payload.paths[i], PathIndex::Source::kPayload);
        }
    }
    batch.count = 0;
    if (batch.bytes > kRetainedPayloadBytesMax)
        batch.entries = std::vector<Batch::Entry>(kLoadBatchSize);
    batch.bytes = 0;
}

}  // namespace qdrantd::index
