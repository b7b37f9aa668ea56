// SPDX-License-Identifier: Apache-2.0
// Which vectors the points of a segment may have. The configuration says it, and changes while the
// segment lives; the log says what points have, and may be ahead of the configuration or behind it.
// So a stored name (model/vector_generations.hpp) that the configuration removed is dropped, one that it
// lacks yet is kept out of sight, and a new one begins without values.
#include <algorithm>

#include <qdrantd/model/config/vector_generations.hpp>

#include "segment/columns/multi_vector_column.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

Error misfit(const std::string& stored) {
    return {ErrorCode::kInternal, "an effect has a vector '" +
                                      std::string(model::configured_name(stored)) +
                                      "' that does not fit"};
}

/// What files tell of a vector whose configuration is not here yet.
model::VectorParams params_of(const SegmentManifest::Vector& saved) {
    model::VectorParams params;
    params.size = saved.dimension;
    params.distance = saved.distance;
    params.datatype = saved.datatype;
    params.multivector = saved.kind == SegmentManifest::Kind::kMulti;
    return params;
}

/// Stored names of the configuration, in the order of its own.
std::vector<std::string> configured_names(const model::CollectionParams& params) {
    std::vector<std::string> names;
    for (const auto& [name, vector] : params.vectors.by_name)
        names.push_back(stored_name(params, name));
    for (const auto& [name, vector] : params.sparse_vectors)
        names.push_back(stored_name(params, name));
    return names;
}

bool lists(const std::vector<std::shared_ptr<VectorColumn>>& all, const std::string& stored) {
    return std::any_of(all.begin(), all.end(),
                       [&](const auto& column) { return column->name() == stored; });
}

}  // namespace

std::shared_ptr<VectorColumn> Segment::Impl::make_column(const std::string& stored,
                                                         const model::VectorParams& params,
                                                         std::uint32_t number, Slot first) const {
    const auto tuning = GraphManager::Tuning::of(config, std::string(model::configured_name(stored)));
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
    auto list = std::make_shared<VectorColumnSet>();
    for (const auto& column : all) {
        if (vector_state(config.params, column->name()) == model::VectorState::kConfigured)
            list->visible.emplace(model::configured_name(column->name()), column.get());
    }
    list->all = std::move(all);
    *column_set.lock() = std::move(list);
}

Status Segment::Impl::open_vectors(const SegmentManifest& manifest) {
    std::vector<std::shared_ptr<VectorColumn>> all;
    for (const auto& saved : manifest.vectors) {
        next_column = std::max(next_column, saved.file_number + 1);
        const auto state = vector_state(config.params, saved.name);
        // Its files go with the next checkpoint. Whether a point has one that nobody knows is found
        // out with the points.
        if (state == model::VectorState::kRemoved || state == model::VectorState::kUnknown)
            continue;
        if (saved.kind == SegmentManifest::Kind::kUnconfigured) {
            all.push_back(
                std::make_shared<UnconfiguredColumn>(saved.name, saved.file_number, options.directory));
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
        const auto* kept = dynamic_cast<const UnconfiguredColumn*>(column.get());
        if (kept == nullptr) continue;
        if (vector_state(config.params, kept->name()) != model::VectorState::kConfigured) continue;
        next_column = std::max(next_column, kept->number() + 1);
        QD_ASSIGN(column, convert_unconfigured(*kept, manifest.slots));
        ++next_column;
    }
    for (const auto& stored : configured_names(config.params)) {
        if (lists(all, stored)) continue;
        all.push_back(make_configured(stored, next_column++, manifest.slots));
        QD_TRY(all.back()->load(manifest));
    }
    publish_columns(std::move(all));
    return {};
}

Result<std::shared_ptr<VectorColumn>> Segment::Impl::convert_unconfigured(const UnconfiguredColumn& kept, Slot end) const {
    Slot first = 0;
    while (first < end && !kept.has_record(first))
        ++first;
    auto column = make_configured(kept.name(), next_column, first);
    if (reserved_slots > 0 || end > 0) column->reserve_presence(std::max(reserved_slots, end) - 1);
    if (first < end) QD_TRY(column->reserve(first, end - 1));
    for (auto slot = first; slot < end; ++slot) {
        if (!kept.has_record(slot)) {
            QD_TRY(column->put(slot, nullptr));
            continue;
        }
        const auto value = kept.value(slot);
        if (!column->fits(value)) return misfit(kept.name());
        QD_TRY(column->put(slot, &value));
    }
    column->count_live(static_cast<std::int64_t>(kept.live()));
    return column;
}

Status Segment::Impl::apply_config(const model::CollectionConfig& wanted) {
    config = wanted;
    const auto published = views.current().slots;
    const auto before = vectors();
    std::vector<std::shared_ptr<VectorColumn>> all;
    for (const auto& column : before->all) {
        const auto state = vector_state(config.params, column->name());
        if (state == model::VectorState::kRemoved) continue;
        all.push_back(column);
        if (state != model::VectorState::kConfigured) continue;
        if (const auto* kept = dynamic_cast<const UnconfiguredColumn*>(column.get())) {
            QD_ASSIGN(all.back(), convert_unconfigured(*kept, staging.next_slot));
            ++next_column;
            each_live(*all.back(), [&](Slot slot) { all.back()->on_point_added(slot); });
        }
        all.back()->configure(config);
        if (auto* sparse = dynamic_cast<SparseVectorColumn*>(all.back().get())) update_idf_counting(*sparse);
    }
    for (const auto& stored : configured_names(config.params)) {
        if (lists(all, stored)) continue;
        auto column = make_configured(stored, next_column++, published);
        if (reserved_slots > 0) column->reserve_presence(reserved_slots - 1);
        // Of slots that are staged: they may be taken back, and have a value then.
        if (staging.next_slot > published)
            QD_TRY(column->reserve(published, staging.next_slot - 1));
        all.push_back(std::move(column));
    }
    publish_columns(std::move(all));
    return {};
}

Status Segment::Impl::admit(const model::NamedVectors& named) {
    for (const auto& vector : named) {
        const auto list = vectors();
        const auto* known = list->stored(vector.name);
        if (known != nullptr) {
            if (!known->fits(vector.value)) return misfit(vector.name);
            continue;
        }
        const auto state = vector_state(config.params, vector.name);
        if (state == model::VectorState::kRemoved) continue;
        if (state != model::VectorState::kNewerThanConfig) return misfit(vector.name);
        QD_TRY(add_unconfigured_column(vector.name));
    }
    return {};
}

Result<VectorColumn*> Segment::Impl::add_unconfigured_column(const std::string& stored) {
    auto all = vectors()->all;
    auto kept = std::make_shared<UnconfiguredColumn>(stored, next_column++, options.directory);
    if (reserved_slots > 0) QD_TRY(kept->reserve(0, reserved_slots - 1));
    all.push_back(kept);
    publish_columns(std::move(all));
    return kept.get();
}

void Segment::Impl::update_idf_counting(SparseVectorColumn& field) const {
    const std::string name(model::configured_name(field.name()));
    const bool wanted = config.params.sparse_vectors.at(name).uses_idf();
    if (wanted == field.uses_idf()) return;
    field.set_counting(wanted);
    if (wanted) each_live(field, [&](Slot slot) { field.count_dimensions(slot); });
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
    impl_->make_indexed_visible();
    return {};
}

}  // namespace qdrantd::segment
