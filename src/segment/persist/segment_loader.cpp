// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/segment_loader.hpp"

#include <array>

#include <qdrantd/base/log.hpp>

#include "segment/persist/block_file.hpp"
#include "segment/persist/store_keys.hpp"

namespace qdrantd::segment {
namespace {

Error inconsistent_store(const std::string& problem) {
    return {ErrorCode::kChecksum, "segment and store disagree: " + problem};
}

Error inconsistent_points_file(const std::string& problem) {
    return {ErrorCode::kChecksum, "the points file is inconsistent with the segment: " + problem};
}

}  // namespace

Result<std::optional<PointsFile>> SegmentLoader::load(const SegmentManifest& manifest) {
    QD_TRY(vectors_.open(manifest));
    payloads_.saved().open(manifest);
    covered_ = manifest.covered;
    replayed_slots_ = saved_slots_ = manifest.slots;
    QD_TRY(extend(manifest.slots));
    const auto file =
        std::find_if(manifest.files.begin(), manifest.files.end(),
                     [](const auto& entry) { return entry.name.starts_with(kPointsFilePrefix); });
    if (file != manifest.files.end() && options_.log_first != OpSeq(UINT64_MAX))
        QD_TRY(load_points_file(*file));
    if (!points_file_) QD_TRY(load_from_store());
    return points_file_;
}

Status SegmentLoader::extend(std::size_t end) {
    if (end <= loaded_slots_) return {};
    // The vector columns already have memory for the slots in their files.
    const auto first = std::max(loaded_slots_, saved_slots_);
    if (end > first) QD_TRY(vectors_.reserve(first, end - first));
    points_.reserve(static_cast<Slot>(end - 1));
    for (; loaded_slots_ < end; ++loaded_slots_)
        points_.clear_slot(loaded_slots_);
    return {};
}

Result<SegmentLoader::Columns> SegmentLoader::columns_of(const std::vector<std::string>& names) {
    Columns columns;
    for (const auto& name : names) {
        const auto column = vectors_.resolve(name);
        if (!column) return inconsistent_store("a point has an unknown vector");
        columns.push_back(*column);
    }
    return columns;
}

Status SegmentLoader::load_points_file(const SegmentManifest::File& file) {
    const auto discard = [&](const std::string& reason) {
        log_warn("engine", "point_table_discarded",
                 "file={}/{} reason=\"{}\"; loading points from the store", options_.directory,
                 file.name, reason);
        return Status();
    };
    std::string content(file.bytes, '\0');
    const auto read =
        read_verified(options_.directory, file, std::as_writable_bytes(std::span(content)));
    if (!read.ok()) return discard(describe(read.error()));
    PointsFileReader reader(content);
    const auto header = reader.read_header();
    if (!header.ok()) return discard(header.error().message);
    const auto columns = columns_of(header->vectors);
    if (!columns.ok()) return discard("it refers to an unknown vector");
    if (header->seq > covered_ || header->slots > saved_slots_)
        return discard("its header is malformed");
    if (header->seq < covered_ && options_.log_first.value > header->seq.value + 1)
        return discard("the log does not reach back to it");
    QD_TRY(load_rows(reader, header->slots, *columns));
    replayed_slots_ = header->slots;
    points_file_ = PointsFile{file, header->seq};
    return {};
}

Status SegmentLoader::load_rows(PointsFileReader& reader, Slot slots, const Columns& columns) {
    std::vector<Slot> live;
    live.reserve(slots);
    while (!reader.at_end()) {
        QD_ASSIGN(const auto row, reader.read_row());
        if (row.slot >= slots || is_live(row.slot)) return inconsistent_points_file("invalid slot");
        points_.fill_slot(row.slot, row.id, row.version);
        for (std::size_t i = 0; i < columns.size(); ++i) {
            if (columns[i] != nullptr) columns[i]->set_present(row.slot, row.has_vector(i));
        }
        live.push_back(row.slot);
    }
    points_.restored_ids().load(live);
    return {};
}

/// The store reflects the last applied mutation.
Status SegmentLoader::load_from_store() {
    const auto begin = segment_begin(options_.number);
    const auto rows = options_.store->iterate(kPointsFamily, begin, segment_end(options_.number));
    std::vector<Slot> live;
    std::optional<std::string> names;  // cached from the previous point, as is `columns`
    Columns columns;
    for (rows->seek(begin); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto id, point_of_key(rows->key()));
        QD_ASSIGN(const auto value, view_point_value(rows->value()));
        if (value.slot >= kNoSlot - 1) return inconsistent_store("a point has an invalid slot");
        QD_TRY(extend(value.slot + 1));
        if (is_live(value.slot)) return inconsistent_store("two points share a slot");
        points_.fill_slot(value.slot, id, value.version);
        if (names != value.vectors) {
            QD_ASSIGN(const auto decoded, decode_vector_names(value.vectors));
            QD_ASSIGN(columns, columns_of(decoded));
            names = std::string(value.vectors);
        }
        for (auto* column : columns) {
            if (column != nullptr) column->set_present(value.slot, true);
        }
        live.push_back(value.slot);
    }
    QD_TRY(rows->status());
    points_.restored_ids().load(live);
    return {};
}

Status SegmentLoader::replay(OpSeq seq, const Mutation& mutation) {
    if (seq <= (points_file_ ? points_file_->seq : covered_)) return {};
    const auto points = new_points_of(mutation);
    QD_TRY(extend(replayed_slots_ + points.size()));
    std::vector<Slot> added;
    for (const auto& point : points) {
        QD_TRY(vectors_.admit(*point.vectors));
        const auto slot = added.emplace_back(replayed_slots_++);
        QD_TRY(points_file_ ? replay_point(seq, slot, point) : replay_vectors(slot, point));
    }
    if (!points_file_) return {};
    points_.restored_ids().change(added, {});
    replay_in_place(seq, mutation);
    return {};
}

Status SegmentLoader::replay_point(OpSeq seq, Slot slot, const NewPoint& point) {
    if ((slot < saved_slots_) != (seq <= covered_))
        return inconsistent_points_file("its slot count does not match the log");
    if (const auto before = points_.ids().latest(*point.id); before != kNoSlot)
        points_.clear_slot(before);
    points_.fill_slot(slot, *point.id, seq.value);
    if (seq > covered_) return vectors_.put(slot, *point.vectors);
    vectors_.set_present(slot, *point.vectors);
    return {};
}

Status SegmentLoader::replay_vectors(Slot slot, const NewPoint& point) {
    if (!is_live(slot)) return vectors_.put(slot, *point.vectors);
    if (points_.columns().id[slot] != *point.id)
        return inconsistent_store("slot " + std::to_string(slot) + " holds another point");
    for (const auto set = vectors_.snapshot(); const auto& column : set->all) {
        const bool has = model::find_vector(*point.vectors, column->name()) != nullptr;
        // The stored row omits names that counted as removed when it was written.
        if (column->has(slot) != has && (!has || column->configured_name() == column->name()))
            return inconsistent_store("point " + point.id->to_string() +
                                      " has different vectors in the log");
    }
    return vectors_.put(slot, *point.vectors);
}

void SegmentLoader::replay_in_place(OpSeq seq, const Mutation& mutation) {
    if (const auto* remove = std::get_if<RemovePoints>(&mutation)) {
        for (const auto& id : remove->ids) {
            const auto slot = points_.ids().latest(id);
            if (slot == kNoSlot) continue;
            points_.clear_slot(slot);
            points_.restored_ids().change({}, std::array{slot});
        }
    } else if (const auto* patch = std::get_if<PatchPayload>(&mutation)) {
        for (const auto& id : patch->ids) {
            if (const auto slot = points_.ids().latest(id); slot != kNoSlot)
                points_.set_version(slot, seq.value);
        }
    }
}

Status SegmentLoader::finish(OpSeq applied) {
    if (applied < covered_) return inconsistent_store("the files are ahead of the store");
    if (loaded_slots_ > replayed_slots_)
        return inconsistent_store("the log does not reach the last slot");
    const auto live = points_.columns().live_slots(replayed_slots_);
    vectors_.count_points(live, {});
    points_.publish_restored({applied, replayed_slots_, live.size()});
    QD_TRY(payloads_.open(live));
    return erase_leftovers();
}

Status SegmentLoader::erase_leftovers() {
    const auto begin = segment_begin(options_.number);
    const auto end = segment_end(options_.number);
    const auto slots = options_.store->iterate(kSlotsFamily, begin, end);
    storage::WriteBatch batch;
    slots->seek(begin);
    if (!slots->valid()) return slots->status();
    for (; slots->valid(); slots->next()) {
        QD_ASSIGN(const auto slot, slot_of_key(slots->key()));
        // Older builds wrote a row for every slot, including live ones.
        if (slot >= replayed_slots_ || !is_live(slot)) payloads_.storage().erase(slot, batch);
    }
    QD_TRY(slots->status());
    batch.erase_range(kSlotsFamily, begin, end);
    // This is only clean-up. If the store cannot write, the next update will report that.
    if (const auto written = options_.store->write(batch, storage::Sync::kNoSync); !written.ok()) {
        log_warn("engine", "stale_rows_not_removed", "segment={} reason=\"{}\" directory={:?}",
                 options_.number, describe(written.error()), options_.directory);
    }
    return {};
}

}  // namespace qdrantd::segment
