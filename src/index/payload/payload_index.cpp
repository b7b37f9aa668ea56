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

struct Readers {
    ExtractedPayload old, now;

    static Readers& mine() {
        thread_local Readers readers;
        return readers;
    }
    void trim(std::size_t bytes) {
        if (bytes > kRetainedPayloadBytesMax) *this = Readers{};
    }
};

}  // namespace

void PayloadIndex::Impl::refresh_paths() {
    auto fields = std::make_shared<FieldExtractors>();
    auto meanings = std::make_shared<model::IndexedFields>();
    for (const auto& [path, index] : paths) {
        auto& field = fields->emplace_back(FieldExtractor{path, index.values, {}, {}});
        if (index.rows) {
            field.array = index.schema.nested;
            field.inner = path.inside(*index.schema.nested);
        }
        if (!index.is_queryable()) continue;
        model::IndexedField known;
        if (const auto* text = index.values->text()) {
            known.analyzer = text->analyzer();
            known.phrases = text->features().phrases;
        }
        known.uuids = index.schema.type == model::FieldType::kUuid;
        known.nested = index.schema.nested;
        if (known.analyzer || known.uuids || known.nested) meanings->emplace(path, known);
    }
    extractors = fields->empty() ? nullptr : std::move(fields);
    indexed_fields = meanings->empty() ? nullptr : std::move(meanings);
}

void PayloadIndex::Impl::change(Slot slot, std::optional<std::string_view> old,
                                std::optional<std::string_view> now) {
    auto& use = Readers::mine();
    for (bool done = false; !done;) {
        const auto fields = [this] {
            const auto lock = read();
            return extractors;
        }();
        // Payloads are read before the lock is taken.
        if (fields && old) use.old.read(*old, *fields);
        if (fields && now) use.now.read(*now, *fields);
        const auto lock = write();
        if (extractors != fields) continue;  // a field came or went
        done = true;
        if (now) {
            universe.add(slot);
        } else {
            universe.remove(slot);
        }
        if (!fields) break;
        const auto each = [this](auto work) {
            std::size_t number = 0;
            for (auto& [path, index] : paths)
                work(index, number++);
        };
        const bool first = is_unloaded(slot);
        if (old) {
            each([&](auto& index, auto i) {
                if (!(first && index.is_loading_payloads)) index.remove(slot, use.old.paths[i]);
            });
        }
        each([&](auto& index, auto i) {
            if (!index.rows) return;
            index.rows->place(slot, now ? static_cast<std::uint32_t>(use.now.paths[i].count) : 0);
        });
        if (now) each([&](auto& index, auto i) { index.put(slot, use.now.paths[i]); });
        if (first) unloaded[slot] = false;
    }
    use.trim(std::max(old.value_or("").size(), now.value_or("").size()));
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
        // Indexes of one array share its rows.
        const auto shares = std::find_if(
            impl_->paths.begin(), impl_->paths.end(),
            [&](const auto& known) { return known.second.schema.nested == schema.nested; });
        index.rows =
            shares == impl_->paths.end() ? std::make_shared<ElementRows>() : shares->second.rows;
    }
    // What was there is freed after the lock, with `index`: it may be large.
    std::swap(impl_->paths[path], index);
    impl_->refresh_paths();
    return {};
}

void PayloadIndex::remove_field(const model::JsonPath& path) {
    PathIndexes::node_type removed;  // freed after the lock: it may be large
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
        for (const auto& known : *impl_->extractors) {
            if (known.path == path) field.push_back(known);
        }
    }
    if (field.empty()) return;
    auto& use = Readers::mine();
    use.now.read(payload_json, field);
    const auto& readings = use.now.paths.front();
    {
        const auto lock = impl_->write();
        impl_->universe.add(slot);
        const auto found = impl_->paths.find(path);
        const bool same = found != impl_->paths.end() && found->second.values == field[0].index;
        if (same && found->second.reassign_rows(slot, readings)) found->second.put(slot, readings);
    }
    use.trim(payload_json.size());
}

std::optional<Candidates> PayloadIndex::candidates(const Filter& filter, const IdToSlot& id_to_slot,
                                                   const Deadline& deadline) const {
    if (filter.empty()) return std::nullopt;
    ResolvedIds ids;
    resolve_ids(filter, id_to_slot, ids);
    const auto lock = impl_->read();
    auto span = FilterPlanner(impl_->paths, impl_->universe, ids, deadline).span(filter);
    if (span.is_open() || deadline.passed()) return std::nullopt;
    const bool exact = span.is_exact();
    return Candidates{std::move(span).take_possible(), exact};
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

std::map<model::JsonPath, std::uint64_t> PayloadIndex::points_indexed(const Roaring& tombstoned) const {
    const auto lock = impl_->read();
    std::map<model::JsonPath, std::uint64_t> points;
    for (const auto& [path, index] : impl_->paths)
        points.emplace(path, index.points(tombstoned));
    return points;
}

std::map<model::JsonPath, PayloadIndex::FieldBytes> PayloadIndex::bytes_by_field() const {
    const auto lock = impl_->read();
    std::map<model::JsonPath, FieldBytes> by_field;
    std::set<const ElementRows*> rows;  // several indexes may share them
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
