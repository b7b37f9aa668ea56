// SPDX-License-Identifier: Apache-2.0
// Creating, opening and replaying a segment. The points file (points_file.cpp), or else the store,
// says which points exist and in which slots. The vector files and the replayed mutations together
// must supply the vectors of each of them.
#include <algorithm>
#include <optional>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/store_keys.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

Error inconsistent_store(const std::string& problem) {
    return {ErrorCode::kChecksum, "segment and store disagree: " + problem};
}

/// Up to this many payloads are indexed while opening, which takes tens of milliseconds.
constexpr std::size_t kPayloadsLoadedOnOpen = 4096;

/// Also returns true if the store cannot be read.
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
    // Range tombstones slow down reads for a long time, so write them only when necessary.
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
        return Error{ErrorCode::kFormat, "the manifest belongs to another segment"};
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

/// Returns the column for a stored name that a point refers to, or null if the name was removed.
Result<VectorColumn*> Segment::Impl::column_of(const std::string& stored) {
    if (auto* column = vectors()->stored(stored)) return column;
    switch (vector_state(config.params, stored)) {
        case model::VectorState::kRemoved:
            return nullptr;
        case model::VectorState::kNewerThanConfig:
            return add_unconfigured_column(stored);
        default:
            return inconsistent_store("a point has an unknown vector");
    }
}

/// Loads the points from the store, which reflects the last applied mutation.
Status Segment::Impl::load_points() {
    const auto begin = segment_begin(options.number);
    const auto end = segment_end(options.number);
    const auto points = options.store->iterate(kPointsFamily, begin, end);
    std::vector<Slot> live;
    std::optional<std::string> names;  // cached from the previous point, as is `named`
    std::vector<VectorColumn*> named;
    for (points->seek(begin); points->valid(); points->next()) {
        QD_ASSIGN(const auto id, point_of_key(points->key()));
        QD_ASSIGN(const auto value, view_point_value(points->value()));
        if (value.slot >= kNoSlot - 1) return inconsistent_store("a point has an invalid slot");
        QD_TRY(tombstone_until(value.slot + 1));
        if (columns.tombstoned[value.slot] == 0)
            return inconsistent_store("two points share a slot");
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
        for (auto* present_column : named) {
            present_column->set_present(value.slot, true);
            present_column->count_live(1);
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
    const auto replay_point = [&](const model::PointId& id,
                                  const model::NamedVectors& vectors) -> Status {
        QD_TRY(impl.admit(vectors));
        const auto slot = impl.replayed_slots++;
        const bool is_loaded = slot < impl.loaded_slots;
        if (!is_loaded) {
            impl.loaded_slots = slot + 1;
            impl.columns.tombstoned[slot] = 1;
            impl.columns.previous[slot] = kNoSlot;
        }
        if (impl.columns.tombstoned[slot] == 0) {
            if (!(impl.columns.id[slot] == id)) {
                return inconsistent_store("slot " + std::to_string(slot) + " holds another point");
            }
            const auto vector_columns = impl.vectors();
            for (const auto& column : vector_columns->all) {
                const bool has = model::find_vector(vectors, column->name()) != nullptr;
                if (column->has(slot) == has) continue;
                // The stored row omits names that counted as removed when it was written.
                if (!has || model::configured_name(column->name()) == column->name())
                    return inconsistent_store("point " + id.to_string() +
                                              " has different vectors in the log");
                column->count_live(1);
            }
        }
        impl.columns.id[slot] = id;
        return impl.put_vectors(slot, vectors);
    };
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        for (const auto& point : put->points)
            QD_TRY(replay_point(point.id, point.vectors));
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        for (const auto& point : vectors->points)
            QD_TRY(replay_point(point.id, point.vectors));
    }
    return {};
}

Status Segment::finish_replay(OpSeq applied) {
    auto& impl = *impl_;
    QD_ASSERT(impl.replaying);
    if (applied < impl.covered) return inconsistent_store("the files are ahead of the store");
    if (impl.loaded_slots > impl.replayed_slots) {
        return inconsistent_store("the log does not reach the last slot");
    }
    QD_TRY(impl.begin_payload_load());
    QD_TRY(impl.erase_leftovers());
    impl.replaying = false;
    const auto live = impl.staging.live;
    impl.staging.restart(impl.replayed_slots, live);
    impl.views.publish({applied, impl.replayed_slots, live});
    const auto vector_columns = impl.vectors();
    for (const auto& column : vector_columns->all) {
        // Only variable-length columns keep statistics.
        if (dynamic_cast<const VariableLengthColumn*>(column.get()) == nullptr) continue;
        impl.each_live(*column, [&](Slot slot) { column->on_point_added(slot); });
    }
    return {};
}

Status Segment::Impl::begin_payload_load() {
    for (const auto& [path, schema] : options.schema) {
        const auto added = payload_index.add_field(path, schema);
        if (added.ok()) continue;
        // Filters on this field fall back to reading payloads, which is better than failing.
        log_error("engine", "payload_index_failed", "directory={:?} path={} error={:?}",
                  options.directory, path.to_string(), describe(added.error()));
    }
    std::vector<Slot> live;
    for (Slot slot = 0; slot < replayed_slots; ++slot) {
        if (columns.tombstoned[slot] == 0) live.push_back(slot);
    }
    const bool is_deferred = options.defer_payload_load && live.size() > kPayloadsLoadedOnOpen;
    payload_index_load.begin(std::move(live), !options.schema.empty());
    return is_deferred ? Status() : payload_index_load.finish();
}

PayloadIndexLoad& Segment::payload_index_load() const { return impl_->payload_index_load; }

/// Erases the payloads of tombstoned slots that had not been purged when the process ended.
Status Segment::Impl::erase_leftovers() {
    const auto begin = segment_begin(options.number);
    const auto end = segment_end(options.number);
    const auto slots = options.store->iterate(kSlotsFamily, begin, end);
    storage::WriteBatch batch;
    slots->seek(begin);
    if (!slots->valid()) return slots->status();
    for (; slots->valid(); slots->next()) {
        QD_ASSIGN(const auto slot, slot_of_key(slots->key()));
        // Older builds wrote a row for every slot, including live ones.
        if (slot >= replayed_slots || columns.tombstoned[slot] != 0) payloads.erase(slot, batch);
    }
    QD_TRY(slots->status());
    batch.erase_range(kSlotsFamily, begin, end);
    // This is only clean-up. If the store cannot write, the next update will report that.
    if (const auto written = options.store->write(batch, storage::Sync::kNoSync); !written.ok()) {
        log_warn("engine", "stale_rows_not_removed", "segment={} reason=\"{}\"", options.number,
                 describe(written.error()));
    }
    return {};
}

}  // namespace qdrantd::segment
