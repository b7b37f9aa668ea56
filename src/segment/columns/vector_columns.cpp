// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/vector_columns.hpp"

#include <algorithm>

#include <qdrantd/model/config/vector_generations.hpp>

#include "segment/columns/dense_column.hpp"
#include "segment/columns/multi_vector_column.hpp"
#include "segment/columns/sparse_vector_column.hpp"
#include "segment/columns/unconfigured_column.hpp"

namespace qdrantd::segment {
namespace {

Error schema_mismatch(const std::string& stored) {
    return {ErrorCode::kInternal, "a mutation contains a vector '" +
                                      std::string(model::configured_name(stored)) +
                                      "' that does not match its configuration"};
}

}  // namespace

VectorColumn* VectorColumnSet::stored(std::string_view name) const {
    for (const auto& column : all) {
        if (column->name() == name) return column.get();
    }
    return nullptr;
}

const VectorColumn* VectorColumnSet::find(std::string_view name) const {
    const auto found = visible.find(name);
    return found == visible.end() ? nullptr : found->second;
}

model::NamedVectors VectorColumnSet::vectors_at(Slot slot,
                                                const model::VectorSelector& selector) const {
    model::NamedVectors out;
    for (const auto& [name, column] : visible) {
        const bool is_selected =
            selector.kind != model::VectorSelector::Kind::kNames ||
            std::find(selector.names.begin(), selector.names.end(), name) != selector.names.end();
        if (is_selected && column->has(slot)) out.push_back({name, column->value(slot)});
    }
    return out;
}

model::NamedVectors VectorColumnSet::stored_vectors_at(Slot slot) const {
    model::NamedVectors out;
    for (const auto& column : all) {
        if (column->has(slot)) out.push_back({column->name(), column->value(slot)});
    }
    return out;
}

std::vector<std::string> VectorColumnSet::stored_names_at(Slot slot) const {
    std::vector<std::string> names;
    for (const auto& column : all) {
        if (column->has(slot)) names.push_back(column->name());
    }
    return names;
}

bool VectorColumns::is_configured(const std::string& stored) const {
    return vector_state(config_.params, stored) == model::VectorState::kConfigured;
}

std::vector<std::string> VectorColumns::missing_names(const std::vector<Column>& all) const {
    std::vector<std::string> names;
    for (const auto& [name, vector] : config_.params.vectors.by_name)
        names.push_back(stored_name(config_.params, name));
    for (const auto& [name, vector] : config_.params.sparse_vectors)
        names.push_back(stored_name(config_.params, name));
    for (const auto& column : all)
        std::erase(names, column->name());
    return names;
}

VectorColumns::Column VectorColumns::make_dense(const ColumnOptions& options,
                                                const model::VectorParams& params) const {
    const auto tuning =
        GraphManager::Tuning::of(config_, std::string(model::configured_name(options.name)));
    if (params.multivector) return std::make_shared<MultiVectorColumn>(options, params, tuning);
    return std::make_shared<DenseColumn>(options, params, tuning);
}

VectorColumns::Column VectorColumns::make_configured(const ColumnOptions& options) const {
    const std::string name(model::configured_name(options.name));
    const auto& dense = config_.params.vectors.by_name;
    if (const auto found = dense.find(name); found != dense.end())
        return make_dense(options, found->second);
    return std::make_shared<SparseVectorColumn>(options, config_.params.sparse_vectors.at(name));
}

VectorColumns::Column VectorColumns::make_saved(const SegmentManifest::Vector& saved) const {
    using Kind = SegmentManifest::Kind;
    const ColumnOptions options{saved.name, saved.file_number, directory_, saved.first};
    if (saved.kind == Kind::kUnconfigured) return std::make_shared<UnconfiguredColumn>(options);
    if (is_configured(saved.name)) return make_configured(options);
    // The configuration has not arrived yet, so the parameters come from the manifest.
    if (saved.kind == Kind::kSparse)
        return std::make_shared<SparseVectorColumn>(options, model::SparseVectorParams());
    model::VectorParams params;
    params.size = saved.dimension;
    params.distance = saved.distance;
    params.datatype = saved.datatype;
    params.multivector = saved.kind == Kind::kMulti;
    return make_dense(options, params);
}

Result<VectorColumns::Column> VectorColumns::add_configured(const std::string& stored, Slot first,
                                                            Slot end) {
    auto column = make_configured({stored, next_number_++, directory_, first});
    if (reserved_ > 0) column->reserve_presence(reserved_ - 1);
    if (first < end) QD_TRY(column->reserve(first, end - 1));
    return column;
}

Result<VectorColumns::Column> VectorColumns::convert(const UnconfiguredColumn& unconfigured,
                                                     Slot end) {
    Slot first = 0;
    while (first < end && !unconfigured.has_record(first))
        ++first;
    QD_ASSIGN(auto column, add_configured(unconfigured.name(), first, end));
    for (auto slot = first; slot < end; ++slot) {
        if (!unconfigured.has_record(slot)) {
            QD_TRY(column->put(slot, nullptr));
            continue;
        }
        const auto value = unconfigured.value(slot);
        if (!column->fits(value)) return schema_mismatch(unconfigured.name());
        QD_TRY(column->put(slot, &value));
    }
    return column;
}

void VectorColumns::publish(std::vector<Column> all) {
    auto set = std::make_shared<VectorColumnSet>();
    for (const auto& column : all) {
        if (is_configured(column->name()))
            set->visible.emplace(column->configured_name(), column.get());
    }
    set->all = std::move(all);
    set->defers_points = config_.optimizers.prevent_unoptimized.value_or(false);
    set->optimizers_disabled = config_.optimizers.is_disabled();
    *set_.lock() = std::move(set);
}

Status VectorColumns::open(const SegmentManifest& manifest) {
    reserved_ = manifest.slots;
    std::vector<Column> all;
    for (const auto& saved : manifest.vectors) {
        next_number_ = std::max(next_number_, saved.file_number + 1);
        const auto state = vector_state(config_.params, saved.name);
        // The next checkpoint removes the files. Loading the points detects any point that still
        // refers to an unknown vector.
        if (state == model::VectorState::kRemoved || state == model::VectorState::kUnknown)
            continue;
        QD_TRY(all.emplace_back(make_saved(saved))->load(manifest));
    }
    for (auto& column : all) {
        const auto* unconfigured = dynamic_cast<const UnconfiguredColumn*>(column.get());
        if (unconfigured == nullptr || !is_configured(column->name())) continue;
        QD_ASSIGN(column, convert(*unconfigured, manifest.slots));
    }
    for (const auto& stored : missing_names(all)) {
        all.push_back(make_configured({stored, next_number_++, directory_, manifest.slots}));
        QD_TRY(all.back()->load(manifest));
    }
    publish(std::move(all));
    return {};
}

Status VectorColumns::configure(const model::CollectionConfig& config, const SlotColumns& slots,
                                Slot published, Slot staged) {
    config_ = config;
    auto all = snapshot()->all;
    std::erase_if(all, [&](const Column& column) {
        return vector_state(config.params, column->name()) == model::VectorState::kRemoved;
    });
    for (auto& column : all) {
        if (!is_configured(column->name())) continue;
        if (const auto* unconfigured = dynamic_cast<const UnconfiguredColumn*>(column.get())) {
            QD_ASSIGN(column, convert(*unconfigured, staged));
            column->count_points(slots.live_slots(published), {});
        }
        column->configure(config);
        auto* sparse = dynamic_cast<SparseVectorColumn*>(column.get());
        if (sparse == nullptr) continue;
        if (!config.params.sparse_vectors.at(sparse->configured_name()).uses_idf()) {
            sparse->stop_counting();
        } else if (!sparse->uses_idf()) {
            sparse->start_counting(slots.live_slots(published));
        }
    }
    for (const auto& stored : missing_names(all)) {
        // Staged slots may be discarded and then written again with a value for this column.
        QD_ASSIGN(auto column, add_configured(stored, published, staged));
        all.push_back(std::move(column));
    }
    publish(std::move(all));
    return {};
}

std::optional<VectorColumn*> VectorColumns::resolve(const std::string& stored) {
    const auto set = snapshot();
    if (auto* column = set->stored(stored)) return column;
    const auto state = vector_state(config_.params, stored);
    if (state == model::VectorState::kRemoved) return nullptr;
    if (state != model::VectorState::kNewerThanConfig) return std::nullopt;
    const auto column =
        std::make_shared<UnconfiguredColumn>(ColumnOptions{stored, next_number_++, directory_});
    if (reserved_ > 0) column->reserve_presence(reserved_ - 1);
    auto all = set->all;
    all.push_back(column);
    publish(std::move(all));
    return column.get();
}

Status VectorColumns::admit(const model::NamedVectors& vectors) {
    for (const auto& vector : vectors) {
        const auto column = resolve(vector.name);
        if (!column || (*column != nullptr && !(*column)->fits(vector.value)))
            return schema_mismatch(vector.name);
    }
    return {};
}

Status VectorColumns::reserve(Slot first, std::size_t count) {
    if (count > kNoSlot - 2 - first)
        return Error{ErrorCode::kInsufficientStorage, "the segment has no slots left"};
    if (count == 0) return {};
    const auto last = first + static_cast<Slot>(count - 1);
    for (const auto set = snapshot(); const auto& column : set->all)
        QD_TRY(column->reserve(first, last));
    reserved_ = std::max(reserved_, last + 1);
    return {};
}

Status VectorColumns::put(Slot slot, const model::NamedVectors& vectors) {
    for (const auto set = snapshot(); const auto& column : set->all)
        QD_TRY(column->put(slot, model::find_vector(vectors, column->name())));
    return {};
}

void VectorColumns::set_present(Slot slot, const model::NamedVectors& vectors) {
    for (const auto set = snapshot(); const auto& column : set->all)
        column->set_present(slot, model::find_vector(vectors, column->name()) != nullptr);
}

void VectorColumns::count_points(std::span<const Slot> added, std::span<const Slot> removed) {
    for (const auto set = snapshot(); const auto& column : set->all)
        column->count_points(added, removed);
}

}  // namespace qdrantd::segment
