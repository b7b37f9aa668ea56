// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/payload_index.hpp>

#include <algorithm>
#include <mutex>
#include <set>
#include <shared_mutex>

#include <qdrantd/base/memory/file_backed_heap.hpp>

#include "index/field/text_index.hpp"
#include "index/payload/filter_planner.hpp"
#include "index/payload/payload_index_impl.hpp"

namespace qdrantd::index {

namespace {

using model::Condition;
using model::Filter;

using IdToSlot = std::function<Slot(const model::PointId&)>;

void resolve_ids(const std::vector<Condition>& conditions, const IdToSlot& id_to_slot,
                 ResolvedIds& out);

void resolve_ids(const Filter& filter, const IdToSlot& id_to_slot, ResolvedIds& out) {
    resolve_ids(filter.must, id_to_slot, out);
    resolve_ids(filter.should, id_to_slot, out);
    resolve_ids(filter.must_not, id_to_slot, out);
    if (filter.min_should) resolve_ids(filter.min_should->conditions, id_to_slot, out);
}

void resolve_ids(const std::vector<Condition>& conditions, const IdToSlot& id_to_slot,
                 ResolvedIds& out) {
    for (const auto& condition : conditions) {
        if (const auto* sub = std::get_if<model::SubFilter>(&condition)) {
            resolve_ids(*sub->filter, id_to_slot, out);
        } else if (const auto* ids = std::get_if<model::HasIdCondition>(&condition)) {
            auto& slots = out[ids];
            for (const auto& id : ids->ids) {
                const auto slot = id_to_slot(id);
                if (slot != kNoSlot) slots.add(slot);
            }
        }
    }
}

struct ExtractionBuffers {
    ExtractedPayload old_payload, new_payload;

    static ExtractionBuffers& for_this_thread() {
        thread_local ExtractionBuffers buffers;
        return buffers;
    }
    void trim(std::size_t bytes) {
        if (bytes > kRetainedPayloadBytesMax) *this = ExtractionBuffers{};
    }
};

}  // namespace

void PayloadIndex::Impl::refresh_paths() {
    auto fields = std::make_shared<FieldExtractors>();
    auto semantics = std::make_shared<model::IndexedFields>();
    for (const auto& [path, index] : paths) {
        auto& field = fields->emplace_back(FieldExtractor{path, index.values, {}, {}});
        if (index.rows) {
            field.array = index.schema.nested;
            field.inner = path.inside(*index.schema.nested);
        }
        if (!index.is_queryable()) continue;
        model::IndexedField indexed;
        if (const auto* text = index.values->text()) {
            indexed.analyzer = text->analyzer();
            indexed.phrases = text->features().phrases;
        }
        indexed.uuids = index.schema.type == model::FieldType::kUuid;
        indexed.nested = index.schema.nested;
        if (indexed.analyzer || indexed.uuids || indexed.nested) semantics->emplace(path, indexed);
    }
    extractors = fields->empty() ? nullptr : std::move(fields);
    indexed_fields = semantics->empty() ? nullptr : std::move(semantics);
}

void PayloadIndex::Impl::change(Slot slot, std::optional<std::string_view> old_payload,
                                std::optional<std::string_view> new_payload) {
    auto& buffers = ExtractionBuffers::for_this_thread();
    for (bool done = false; !done;) {
        const auto fields = [this] {
            const auto lock = read();
            return extractors;
        }();
        // Parse the payloads before taking the lock.
        if (fields && old_payload) buffers.old_payload.read(*old_payload, *fields);
        if (fields && new_payload) buffers.new_payload.read(*new_payload, *fields);
        const auto lock = write();
        if (extractors != fields) continue;  // A field was added or removed meanwhile.
        done = true;
        if (new_payload) {
            universe.add(slot);
        } else {
            universe.remove(slot);
        }
        if (!fields) break;
        const auto for_each_index = [this](auto work) {
            std::size_t number = 0;
            for (auto& [path, index] : paths)
                work(index, number++);
        };
        if (old_payload)
            for_each_index(
                [&](auto& index, auto i) { index.remove(slot, buffers.old_payload.paths[i]); });
        for_each_index([&](auto& index, auto i) {
            if (!index.rows) return;
            index.rows->place(
                slot,
                new_payload ? static_cast<std::uint32_t>(buffers.new_payload.paths[i].count) : 0);
        });
        if (new_payload)
            for_each_index(
                [&](auto& index, auto i) { index.put(slot, buffers.new_payload.paths[i]); });
    }
    buffers.trim(std::max(old_payload.value_or("").size(), new_payload.value_or("").size()));
}

PayloadIndex::PayloadIndex() : impl_(std::make_unique<Impl>()) {}
PayloadIndex::~PayloadIndex() = default;

Status PayloadIndex::add_field(const model::JsonPath& path, const model::FieldSchema& schema) {
    PathIndex index;
    index.schema = schema;
    QD_ASSIGN(index.values, FieldIndex::make(schema));
    if (schema.nested && !path.inside(*schema.nested)) {
        return Error{ErrorCode::kBadInput, "the field is not inside its array"};
    }
    const auto lock = impl_->write();
    if (schema.nested) {
        // Indexes on the same array share its rows.
        const auto sibling = std::find_if(
            impl_->paths.begin(), impl_->paths.end(),
            [&](const auto& entry) { return entry.second.schema.nested == schema.nested; });
        index.rows =
            sibling == impl_->paths.end() ? std::make_shared<ElementRows>() : sibling->second.rows;
    }
    // The previous index may be large, so it is freed with `index`, after the lock is released.
    std::swap(impl_->paths[path], index);
    impl_->refresh_paths();
    return {};
}

void PayloadIndex::remove_field(const model::JsonPath& path) {
    PathIndexes::node_type removed;  // May be large, so it is freed after the lock is released.
    std::shared_ptr<const FieldExtractors> before;
    const auto lock = impl_->write();
    before = impl_->extractors;
    removed = impl_->paths.extract(path);
    impl_->refresh_paths();
}

bool PayloadIndex::has_field(const model::JsonPath& path) const {
    const auto lock = impl_->read();
    return impl_->paths.contains(path);
}

void PayloadIndex::mark_ready(const model::JsonPath& path) {
    const auto lock = impl_->write();
    const auto found = impl_->paths.find(path);
    if (found == impl_->paths.end()) return;
    found->second.ready = true;
    impl_->refresh_paths();
}

void PayloadIndex::put(Slot slot, std::string_view payload_json) {
    impl_->change(slot, std::nullopt, payload_json);
}

void PayloadIndex::remove(Slot slot, std::string_view payload_json) {
    impl_->change(slot, payload_json, std::nullopt);
}

void PayloadIndex::replace(Slot slot, std::string_view old_json, std::string_view new_json) {
    impl_->change(slot, old_json, new_json);
}

void PayloadIndex::put_field(const model::JsonPath& path, Slot slot,
                             std::string_view payload_json) {
    FieldExtractors field;
    {
        const auto lock = impl_->read();
        if (!impl_->extractors) return;
        for (const auto& extractor : *impl_->extractors) {
            if (extractor.path == path) field.push_back(extractor);
        }
    }
    if (field.empty()) return;
    auto& buffers = ExtractionBuffers::for_this_thread();
    buffers.new_payload.read(payload_json, field);
    const auto& extracted = buffers.new_payload.paths.front();
    {
        const auto lock = impl_->write();
        impl_->universe.add(slot);
        const auto found = impl_->paths.find(path);
        const bool same = found != impl_->paths.end() && found->second.values == field[0].index;
        if (same && found->second.reassign_rows(slot, extracted))
            found->second.put(slot, extracted);
    }
    buffers.trim(payload_json.size());
}

std::optional<Candidates> PayloadIndex::candidates(const Filter& filter, const IdToSlot& id_to_slot,
                                                   const Deadline& deadline) const {
    if (filter.empty()) return std::nullopt;
    ResolvedIds ids;
    resolve_ids(filter, id_to_slot, ids);
    const auto lock = impl_->read();
    auto bounds = FilterPlanner(impl_->paths, impl_->universe, ids, deadline).evaluate(filter);
    if (bounds.is_open() || deadline.passed()) return std::nullopt;
    const bool exact = bounds.is_exact();
    return Candidates{std::move(bounds).take_possible(), exact};
}

CardinalityEstimate PayloadIndex::estimate(const Filter& filter, std::uint64_t total,
                                           const Deadline& deadline) const {
    const auto lock = impl_->read();
    return estimate_filter(impl_->paths, filter, total, deadline);
}

std::optional<CardinalityEstimate> PayloadIndex::try_estimate(const Filter& filter,
                                                              std::uint64_t total) const {
    const auto lock = impl_->try_read();
    if (!lock) return std::nullopt;
    return try_estimate_filter(impl_->paths, filter, total);
}

FilterFields PayloadIndex::fields_of(const Filter& filter, const Deadline& deadline) const {
    FilterFields fields;
    const ResolvedIds no_ids;
    const auto lock = impl_->read();
    FilterPlanner(impl_->paths, impl_->universe, no_ids, deadline)
        .collect_fields(filter, nullptr, fields);
    return fields;
}

std::map<model::JsonPath, std::uint64_t> PayloadIndex::points_indexed(
    const Roaring& tombstoned) const {
    const auto lock = impl_->read();
    std::map<model::JsonPath, std::uint64_t> points;
    for (const auto& [path, index] : impl_->paths)
        points.emplace(path, index.points(tombstoned));
    return points;
}

std::map<model::JsonPath, PayloadIndex::FieldBytes> PayloadIndex::bytes_by_field() const {
    const auto lock = impl_->read();
    std::map<model::JsonPath, FieldBytes> by_field;
    std::set<const ElementRows*> rows;  // Several indexes may share their rows.
    for (const auto& [path, index] : impl_->paths) {
        auto& bytes = by_field[path];
        bytes = {index.bytes(), index.in_files() && FileBackedHeap::is_open()};
        if (index.rows && rows.insert(index.rows.get()).second) bytes.all += index.rows->bytes();
    }
    return by_field;
}

std::size_t PayloadIndex::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [path, bytes] : bytes_by_field())
        sum += bytes.all;
    const auto lock = impl_->read();
    return sum + impl_->universe.getSizeInBytes(false);
}

}  // namespace qdrantd::index
