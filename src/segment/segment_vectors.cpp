// SPDX-License-Identifier: Apache-2.0
// Manages the vector columns of a segment. The configuration defines them and can change at any
// time, while the log may be ahead of or behind the configuration. Therefore a stored name
// (model/vector_generations.hpp) that the configuration has removed is dropped, one that it does
// not know yet is stored but invisible, and a newly configured one starts without values.
#include <algorithm>

#include <qdrantd/model/config/vector_generations.hpp>

#include "segment/columns/multi_vector_column.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

Error schema_mismatch(const std::string& stored) {
    return {ErrorCode::kInternal, "a mutation contains a vector '" +
                                      std::string(model::configured_name(stored)) +
                                      "' that does not match its configuration"};
}

/// Reconstructs the parameters of a vector whose configuration has not arrived yet.
model::VectorParams params_of(const SegmentManifest::Vector& saved) {
    model::VectorParams params;
    params.size = saved.dimension;
    params.distance = saved.distance;
    params.datatype = saved.datatype;
    params.multivector = saved.kind == SegmentManifest::Kind::kMulti;
    return params;
}

/// The stored names of all configured vectors, in configuration order.
std::vector<std::string> configured_names(const model::CollectionParams& params) {
    std::vector<std::string> names;
    for (const auto& [name, vector] : params.vectors.by_name)
        names.push_back(stored_name(params, name));
    for (const auto& [name, vector] : params.sparse_vectors)
        names.push_back(stored_name(params, name));
    return names;
}

bool has_column(const std::vector<std::shared_ptr<VectorColumn>>& all, const std::string& stored) {
    return std::any_of(all.begin(), all.end(),
                       [&](const auto& column) { return column->name() == stored; });
}

}  // namespace

std::shared_ptr<VectorColumn> Segment::Impl::make_column(const std::string& stored,
                                                         const model::VectorParams& params,
                                                         std::uint32_t number, Slot first) const {
    const auto tuning =
        GraphManager::Tuning::of(config, std::string(model::configured_name(stored)));
    if (params.multivector)
        return std::make_shared<MultiVectorColumn>(
            MultiVectorColumn::Options{stored, number, options.directory, params}, tuning);
    return std::make_shared<DenseColumn>(
        DenseColumn::Options{stored, number, options.directory, params, first}, tuning);
}

std::shared_ptr<VectorColumn> Segment::Impl::make_column(const std::string& stored,
                                                         const model::SparseVectorParams& params,
                                                         std::uint32_t number) const {
    return std::make_shared<SparseVectorColumn>(
        SparseVectorColumn::Options{stored, number, options.directory, params});
}

std::shared_ptr<VectorColumn> Segment::Impl::make_configured(const std::string& stored,
                                                             std::uint32_t number,
                                                             Slot first) const {
    const std::string name(model::configured_name(stored));
    const auto& dense = config.params.vectors.by_name;
    if (const auto found = dense.find(name); found != dense.end())
        return make_column(stored, found->second, number, first);
    return make_column(stored, config.params.sparse_vectors.at(name), number);
}

void Segment::Impl::publish_columns(std::vector<std::shared_ptr<VectorColumn>> all) {
    auto vector_columns = std::make_shared<VectorColumnSet>();
    for (const auto& column : all) {
        if (vector_state(config.params, column->name()) == model::VectorState::kConfigured)
            vector_columns->visible.emplace(model::configured_name(column->name()), column.get());
    }
    vector_columns->all = std::move(all);
    *column_set.lock() = std::move(vector_columns);
}

Status Segment::Impl::open_vectors(const SegmentManifest& manifest) {
    std::vector<std::shared_ptr<VectorColumn>> all;
    for (const auto& saved : manifest.vectors) {
        next_column = std::max(next_column, saved.file_number + 1);
        const auto state = vector_state(config.params, saved.name);
        // The next checkpoint removes the files. Loading the points detects any point that still
        // refers to an unknown vector.
        if (state == model::VectorState::kRemoved || state == model::VectorState::kUnknown)
            continue;
        if (saved.kind == SegmentManifest::Kind::kUnconfigured) {
            all.push_back(std::make_shared<UnconfiguredColumn>(saved.name, saved.file_number,
                                                               options.directory));
        } else if (state == model::VectorState::kConfigured) {
            all.push_back(make_configured(saved.name, saved.file_number, saved.first));
        } else if (saved.kind == SegmentManifest::Kind::kSparse) {
            all.push_back(make_column(saved.name, model::SparseVectorParams(), saved.file_number));
        } else {
            all.push_back(
                make_column(saved.name, params_of(saved), saved.file_number, saved.first));
        }
        QD_TRY(all.back()->load(manifest));
    }
    for (auto& column : all) {
        const auto* unconfigured = dynamic_cast<const UnconfiguredColumn*>(column.get());
        if (unconfigured == nullptr) continue;
        if (vector_state(config.params, unconfigured->name()) != model::VectorState::kConfigured)
            continue;
        next_column = std::max(next_column, unconfigured->number() + 1);
        QD_ASSIGN(column, convert_unconfigured(*unconfigured, manifest.slots));
        ++next_column;
    }
    for (const auto& stored : configured_names(config.params)) {
        if (has_column(all, stored)) continue;
        all.push_back(make_configured(stored, next_column++, manifest.slots));
        QD_TRY(all.back()->load(manifest));
    }
    publish_columns(std::move(all));
    return {};
}

Result<std::shared_ptr<VectorColumn>> Segment::Impl::convert_unconfigured(
    const UnconfiguredColumn& unconfigured, Slot end) const {
    Slot first = 0;
    while (first < end && !unconfigured.has_record(first))
        ++first;
    auto column = make_configured(unconfigured.name(), next_column, first);
    if (reserved_slots > 0 || end > 0) column->reserve_presence(std::max(reserved_slots, end) - 1);
    if (first < end) QD_TRY(column->reserve(first, end - 1));
    for (auto slot = first; slot < end; ++slot) {
        if (!unconfigured.has_record(slot)) {
            QD_TRY(column->put(slot, nullptr));
            continue;
        }
        const auto value = unconfigured.value(slot);
        if (!column->fits(value)) return schema_mismatch(unconfigured.name());
        QD_TRY(column->put(slot, &value));
    }
    column->count_live(static_cast<std::int64_t>(unconfigured.live()));
    return column;
}

Status Segment::Impl::apply_config(const model::CollectionConfig& new_config) {
    config = new_config;
    const auto published = views.current().slots;
    const auto before = vectors();
    std::vector<std::shared_ptr<VectorColumn>> all;
    for (const auto& column : before->all) {
        const auto state = vector_state(config.params, column->name());
        if (state == model::VectorState::kRemoved) continue;
        all.push_back(column);
        if (state != model::VectorState::kConfigured) continue;
        if (const auto* unconfigured = dynamic_cast<const UnconfiguredColumn*>(column.get())) {
            QD_ASSIGN(all.back(), convert_unconfigured(*unconfigured, staging.next_slot));
            ++next_column;
            each_live(*all.back(), [&](Slot slot) { all.back()->on_point_added(slot); });
        }
        all.back()->configure(config);
        if (auto* sparse = dynamic_cast<SparseVectorColumn*>(all.back().get()))
            update_idf_counting(*sparse);
    }
    for (const auto& stored : configured_names(config.params)) {
        if (has_column(all, stored)) continue;
        auto column = make_configured(stored, next_column++, published);
        if (reserved_slots > 0) column->reserve_presence(reserved_slots - 1);
        // Staged slots may be discarded and then written again with a value for this column.
        if (staging.next_slot > published)
            QD_TRY(column->reserve(published, staging.next_slot - 1));
        all.push_back(std::move(column));
    }
    publish_columns(std::move(all));
    return {};
}

Status Segment::Impl::admit(const model::NamedVectors& named) {
    for (const auto& vector : named) {
        const auto vector_columns = vectors();
        const auto* existing = vector_columns->stored(vector.name);
        if (existing != nullptr) {
            if (!existing->fits(vector.value)) return schema_mismatch(vector.name);
            continue;
        }
        const auto state = vector_state(config.params, vector.name);
        if (state == model::VectorState::kRemoved) continue;
        if (state != model::VectorState::kNewerThanConfig) return schema_mismatch(vector.name);
        QD_TRY(add_unconfigured_column(vector.name));
    }
    return {};
}

Result<VectorColumn*> Segment::Impl::add_unconfigured_column(const std::string& stored) {
    auto all = vectors()->all;
    auto unconfigured =
        std::make_shared<UnconfiguredColumn>(stored, next_column++, options.directory);
    if (reserved_slots > 0) QD_TRY(unconfigured->reserve(0, reserved_slots - 1));
    all.push_back(unconfigured);
    publish_columns(std::move(all));
    return unconfigured.get();
}

void Segment::Impl::update_idf_counting(SparseVectorColumn& sparse_column) const {
    const std::string name(model::configured_name(sparse_column.name()));
    const bool needs_idf = config.params.sparse_vectors.at(name).uses_idf();
    if (needs_idf == sparse_column.uses_idf()) return;
    sparse_column.set_counting(needs_idf);
    if (needs_idf)
        each_live(sparse_column, [&](Slot slot) { sparse_column.count_dimensions(slot); });
}

void Segment::Impl::each_live(const VectorColumn& column,
                              const std::function<void(Slot)>& visit) const {
    const auto slots = views.current().slots;
    for (Slot slot = 0; slot < slots; ++slot) {
        if (columns.tombstoned.load(slot) == 0 && column.has(slot)) visit(slot);
    }
}

Status Segment::set_config(const model::CollectionConfig& config) {
    const std::lock_guard lock(impl_->vector_changes);
    QD_TRY(impl_->apply_config(config));
    impl_->defers_points.store(config.optimizers.prevent_unoptimized.value_or(false));
    impl_->optimizers_disabled.store(config.optimizers.is_disabled());
    impl_->make_indexed_visible();
    return {};
}

}  // namespace qdrantd::segment
