// SPDX-License-Identifier: Apache-2.0
// Creating, opening and replaying. The file of points (segment_points.cpp), or else the store, says
// which points there are and in which slots; the files and the replayed effects must have a row of
// vectors for each of them.
#include <algorithm>
#include <optional>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/segment_impl.hpp"
#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

Error disagree(const std::string& what) {
    return {ErrorCode::kChecksum, "segment and store disagree: " + what};
}

/// So few payloads are read before it is open: some ten milliseconds.
constexpr std::size_t kLoadedAtOnce = 4096;

/// A store that cannot be read counts as one that has some.
bool has_keys(const storage::KvStore& store, std::uint32_t segment) {
    const auto begin = segment_begin(segment);
    for (const auto family : {kPointsFamily, kSlotsFamily, kPayloadFamily}) {
        const auto rows = store.iterate(family, begin, segment_end(segment));
        if (rows->valid() || !rows->status().ok()) return true;
    }
    return false;
}

}  // namespace

Result<std::unique_ptr<Segment>> Segment::create(SegmentOptions options) {
    // Erased ranges make reading slower for long, so a new store gets none.
    if (has_keys(*options.store, options.number)) {
        storage::WriteBatch batch;
        erase_keys(options.number, batch);
        QD_TRY(options.store->write(batch, storage::Sync::kNoSync));
    }
    QD_TRY(storage::remove_tree(options.directory));
    QD_TRY(storage::create_directories_durably(options.directory));
    SegmentManifest manifest;
    manifest.number = options.number;
    QD_ASSIGN(auto segment, open(std::move(options), manifest));
    QD_TRY(segment->finish_replay(OpSeq(0)));
    return segment;
}

Result<std::unique_ptr<Segment>> Segment::open(SegmentOptions options,
                                               const SegmentManifest& manifest) {
    if (manifest.number != options.number) {
        return Error{ErrorCode::kFormat, "the manifest is of another segment"};
    }
    QD_TRY(storage::create_directories_durably(options.directory));
    auto impl = std::make_unique<Impl>(std::move(options));
    QD_TRY(impl->open_vectors(manifest));
    impl->covered = manifest.covered;
    impl->replayed_slots = impl->saved_slots = manifest.slots;
    QD_TRY(impl->tombstone_until(manifest.slots));
    QD_TRY(impl->load_points_file(manifest));
    if (!impl->points_file) QD_TRY(impl->load_points());
    impl->replaying = true;
    std::unique_ptr<Segment> segment(new Segment(std::move(impl)));
    segment->release_files(manifest);
    return segment;
}

/// Of a name that a point is said to have; null where it was removed since.
Result<VectorColumn*> Segment::Impl::column_of(const std::string& stored) {
    if (auto* column = vectors()->stored(stored)) return column;
    switch (vector_state(config.params, stored)) {
        case model::VectorState::kRemoved:
            return nullptr;
        case model::VectorState::kNewerThanConfig:
            return add_unconfigured_column(stored);
        default:
            return disagree("a point has an unknown vector");
    }
}

/// From the rows of the store, which are as of the last operation that was applied.
Status Segment::Impl::load_points() {
    const auto begin = segment_begin(options.number);
    const auto end = segment_end(options.number);
    const auto points = options.store->iterate(kPointsFamily, begin, end);
    std::vector<Slot> live;
    std::optional<std::string> names;  // of the point before, and the columns they name
    std::vector<VectorColumn*> named;
    for (points->seek(begin); points->valid(); points->next()) {
        QD_ASSIGN(const auto id, point_of_key(points->key()));
        QD_ASSIGN(const auto value, view_point_value(points->value()));
        if (value.slot >= kNoSlot - 1) return disagree("a point has an impossible slot");
        QD_TRY(tombstone_until(value.slot + 1));
        if (columns.tombstoned[value.slot] == 0) return disagree("two points share a slot");
        columns.id[value.slot] = id;
        columns.version[value.slot] = value.version;
        columns.tombstoned[value.slot] = 0;
        if (names != value.vectors) {
            QD_ASSIGN(const auto decoded, decode_vector_names(value.vectors));
            named.clear();
            for (const auto& name : decoded) {
                QD_ASSIGN(auto* column, column_of(name));
                if (column != nullptr) named.push_back(column);
            }
            names = std::string(value.vectors);
        }
        for (auto* known : named) {
            known->set_present(value.slot, true);
            known->count_live(1);
        }
        live.push_back(value.slot);
    }
    QD_TRY(points->status());
    id_tracker.load(live);
    staging.live = live.size();
    return {};
}

Status Segment::replay(OpSeq seq, const Mutation& mutation) {
    auto& impl = *impl_;
    QD_ASSERT(impl.replaying);
    if (impl.points_file) return impl.replay_point_changes(seq, mutation);
    if (seq <= impl.covered) return {};
    const auto count = slots_needed(mutation);
    if (count == 0) return {};
    QD_TRY(impl.reserve(impl.replayed_slots, count));
    const auto enter = [&](const model::PointId& id, const model::NamedVectors& vectors) -> Status {
        QD_TRY(impl.admit(vectors));
        const auto slot = impl.replayed_slots++;
        const bool known = slot < impl.loaded_slots;
        if (!known) {
            impl.loaded_slots = slot + 1;
            impl.columns.tombstoned[slot] = 1;
            impl.columns.previous[slot] = kNoSlot;
        }
        if (impl.columns.tombstoned[slot] == 0) {
            if (!(impl.columns.id[slot] == id)) {
                return disagree("slot " + std::to_string(slot) + " holds another point");
            }
            const auto list = impl.vectors();
            for (const auto& column : list->all) {
                const bool has = model::find_vector(vectors, column->name()) != nullptr;
                if (column->has(slot) == has) continue;
                // A row lacks names that were removed when it was written.
                if (!has || model::configured_name(column->name()) == column->name())
                    return disagree("point " + id.to_string() + " has other vectors");
                column->count_live(1);
            }
        }
        impl.columns.id[slot] = id;
        return impl.put_vectors(slot, vectors);
    };
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        for (const auto& point : put->points)
            QD_TRY(enter(point.id, point.vectors));
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        for (const auto& point : vectors->points)
            QD_TRY(enter(point.id, point.vectors));
    }
    return {};
}

Status Segment::finish_replay(OpSeq applied) {
    auto& impl = *impl_;
    QD_ASSERT(impl.replaying);
    if (applied < impl.covered) return disagree("the files are ahead of the store");
    if (impl.loaded_slots > impl.replayed_slots) {
        return disagree("the log does not reach the last slot");
    }
    QD_TRY(impl.begin_payload_load());
    QD_TRY(impl.erase_leftovers());
    impl.replaying = false;
    const auto live = impl.staging.live;
    impl.staging.restart(impl.replayed_slots, live);
    impl.views.publish({applied, impl.replayed_slots, live});
    const auto list = impl.vectors();
    for (const auto& column : list->all) {
        // Others keep no statistics.
        if (dynamic_cast<const VariableLengthColumn*>(column.get()) == nullptr) continue;
        impl.each_live(*column, [&](Slot slot) { column->on_point_added(slot); });
    }
    return {};
}

Status Segment::Impl::begin_payload_load() {
    for (const auto& [path, schema] : options.schema) {
        const auto added = payload_index.add_field(path, schema);
        if (added.ok()) continue;
        // Its filters read payloads then; better than to serve nothing.
        log_error("engine", "field_not_indexed", "path={} error={:?}", path.to_string(),
                  describe(added.error()));
    }
    std::vector<Slot> live;
    for (Slot slot = 0; slot < replayed_slots; ++slot) {
        if (columns.tombstoned[slot] == 0) live.push_back(slot);
    }
    const bool later = options.defer_payload_load && live.size() > kLoadedAtOnce;
    payload_index_load.begin(std::move(live), !options.schema.empty());
    return later ? Status() : payload_index_load.finish();
}

PayloadIndexLoad& Segment::payload_index_load() const { return impl_->payload_index_load; }

/// Payloads that readers could see when the process ended, and nobody can now.
Status Segment::Impl::erase_leftovers() {
    const auto begin = segment_begin(options.number);
    const auto end = segment_end(options.number);
    const auto slots = options.store->iterate(kSlotsFamily, begin, end);
    storage::WriteBatch batch;
    slots->seek(begin);
    if (!slots->valid()) return slots->status();
    for (; slots->valid(); slots->next()) {
        QD_ASSIGN(const auto slot, slot_of_key(slots->key()));
        // There was once a row for every slot, also for those in use.
        if (slot >= replayed_slots || columns.tombstoned[slot] != 0) payloads.erase(slot, batch);
    }
    QD_TRY(slots->status());
    batch.erase_range(kSlotsFamily, begin, end);
    // Only a clean-up: a store that cannot write now will say so to the next operation.
    if (const auto written = options.store->write(batch, storage::Sync::kNoSync); !written.ok()) {
        log_warn("engine", "leftovers_kept", "segment={} reason=\"{}\"", options.number,
                 describe(written.error()));
    }
    return {};
}

}  // namespace qdrantd::segment
