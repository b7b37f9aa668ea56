// SPDX-License-Identifier: Apache-2.0
// Loads the payload indexes of a newly opened segment. A slot stays unloaded until its payload
// arrives from a loader or from a writer. Whichever comes first indexes it, and a later loader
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
    impl_->unloaded.resize(slots.back() + std::size_t{1});
    for (const auto slot : slots)
        impl_->unloaded[slot] = true;
    for (auto& [path, index] : impl_->paths) {
        index.is_loading_payloads = true;
        index.ready = false;
        index.values->begin_bulk_load();
    }
    impl_->refresh_paths();
}

void PayloadIndex::end_loading() {
    struct LoadedField {
        std::shared_ptr<FieldIndex> index;
        bool in_files;
        BulkLoads loads;
    };
    std::vector<LoadedField> loaded;
    {
        const auto lock = impl_->write();
        for (auto& [path, index] : impl_->paths) {
            if (index.is_loading_payloads)
                loaded.push_back({index.values, index.in_files(), index.values->take_bulk_loads()});
        }
    }
    for (const auto& field : loaded) {
        const FileBackedHeap::Scope scope(field.in_files);
        for (const auto& load : field.loads)
            load->sort();
    }
    std::vector<bool> unloaded;  // Freed after the lock is released.
    const auto lock = impl_->write();
    for (const auto& field : loaded) {
        const FileBackedHeap::Scope scope(field.in_files);
        for (const auto& load : field.loads)
            load->apply_sorted();
    }
    for (auto& [path, index] : impl_->paths) {
        if (std::exchange(index.is_loading_payloads, false)) index.ready = true;
    }
    unloaded.swap(impl_->unloaded);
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
        std::vector<PathIndex*> targets(batch.fields.size());
        for (std::size_t i = 0; i < targets.size(); ++i) {
            const auto found = index_.paths.find(batch.fields[i].path);
            // The field may have been removed or recreated.
            if (found != index_.paths.end() && found->second.values == batch.fields[i].index)
                targets[i] = &found->second;
        }
        for (std::size_t n = 0; n < batch.count; ++n) {
            const auto& [slot, payload] = batch.entries[n];
            if (!index_.is_unloaded(slot)) continue;
            bool placed = true;
            for (std::size_t i = 0; i < targets.size(); ++i)
                placed =
                    placed && (!targets[i] || targets[i]->reassign_rows(slot, payload.paths[i]));
            // Another index on the array has already seen a newer payload, which the writer will
            // index here too.
            if (!placed) continue;
            for (std::size_t i = 0; i < targets.size(); ++i) {
                if (targets[i] != nullptr) targets[i]->put(slot, payload.paths[i]);
            }
            index_.unloaded[slot] = false;
        }
    }
    batch.count = 0;
    if (batch.bytes > kRetainedPayloadBytesMax)
        batch.entries = std::vector<Batch::Entry>(kLoadBatchSize);
    batch.bytes = 0;
}

}  // namespace qdrantd::index
