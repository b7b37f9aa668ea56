// SPDX-License-Identifier: Apache-2.0
// Payload indexes of a segment that was opened. A slot is unread until its payload comes, from who
// loads or from who changes it: whoever is first indexes it, and the other one finds it done.
#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/memory/file_backed_heap.hpp>

#include "index/payload/payload_index_impl.hpp"

namespace qdrantd::index {

namespace {

/// Payloads that are entered under one lock: some ten microseconds.
constexpr std::size_t kAtOnce = 32;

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
    struct Filled {
        std::shared_ptr<FieldIndex> index;
        bool in_files;
        BulkLoads fillings;
    };
    std::vector<Filled> filled;
    {
        const auto lock = impl_->write();
        for (auto& [path, index] : impl_->paths) {
            if (index.is_loading_payloads)
                filled.push_back({index.values, index.in_files(), index.values->take_bulk_loads()});
        }
    }
    for (const auto& one : filled) {
        const FileBackedHeap::Scope scope(one.in_files);
        for (const auto& filling : one.fillings)
            filling->sort();
    }
    std::vector<bool> read;  // freed after the lock
    const auto lock = impl_->write();
    for (const auto& one : filled) {
        const FileBackedHeap::Scope scope(one.in_files);
        for (const auto& filling : one.fillings)
            filling->apply_sorted();
    }
    for (auto& [path, index] : impl_->paths) {
        if (std::exchange(index.is_loading_payloads, false)) index.ready = true;
    }
    read.swap(impl_->unloaded);
    impl_->refresh_paths();
}

bool PayloadIndex::is_loading(const model::JsonPath& path) const {
    const auto lock = impl_->read();
    const auto found = impl_->paths.find(path);
    return found != impl_->paths.end() && found->second.is_loading_payloads;
}

bool PayloadIndex::is_loading(const model::Filter& filter) const {
    const auto asked = fields_of(filter).unindexed;
    return std::any_of(asked.begin(), asked.end(),
                       [this](const auto& path) { return is_loading(path); });
}

struct PayloadLoader::Batch {
    struct One {
        Slot slot = kNoSlot;
        ExtractedPayload payload;
    };
    FieldExtractors fields;
    std::vector<One> all = std::vector<One>(kAtOnce);  // more than count, kept for their memory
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
    auto& one = batch.all[batch.count++];
    one.slot = slot;
    one.payload.read(payload_json, batch.fields);
    batch.bytes += payload_json.size();
    if (batch.count == kAtOnce || batch.bytes > kRetainedPayloadBytesMax) flush();
}

void PayloadLoader::flush() {
    auto& batch = *batch_;
    {
        const auto lock = index_.write();
        std::vector<PathIndex*> into(batch.fields.size());
        for (std::size_t i = 0; i < into.size(); ++i) {
            const auto found = index_.paths.find(batch.fields[i].path);
            // It may have been removed, or made anew.
            if (found != index_.paths.end() && found->second.values == batch.fields[i].index)
                into[i] = &found->second;
        }
        for (std::size_t n = 0; n < batch.count; ++n) {
            const auto& [slot, payload] = batch.all[n];
            if (!index_.is_unloaded(slot)) continue;
            bool placed = true;
            for (std::size_t i = 0; i < into.size(); ++i)
                placed = placed && (!into[i] || into[i]->reassign_rows(slot, payload.paths[i]));
            // Another index of the array knows what the payload is about to be changed to; then it
            // comes with that.
            if (!placed) continue;
            for (std::size_t i = 0; i < into.size(); ++i) {
                if (into[i] != nullptr) into[i]->put(slot, payload.paths[i]);
            }
            index_.unloaded[slot] = false;
        }
    }
    batch.count = 0;
    if (batch.bytes > kRetainedPayloadBytesMax) batch.all = std::vector<Batch::One>(kAtOnce);
    batch.bytes = 0;
}

}  // namespace qdrantd::index
