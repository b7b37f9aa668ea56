// SPDX-License-Identifier: Apache-2.0
// The inside of a segment, shared by the sources that implement it: writing (segment_write.cpp),
// opening (segment_open.cpp, segment_points.cpp), checkpoints and background work
// (segment_upkeep.cpp), reading (segment_read.cpp, segment_search.cpp).
//
// Publication, in this order: payload indexes get the new slots; the directory lists them; ended
// slots are marked; the view is published. A reader takes a view first, so it finds every slot it
// may see in every index, and drops what is newer or ended by asking its view. What ended stays in
// indexes, directory and store until the oldest view is past its end; then it is purged with a
// later batch (stage_purge).
//
// Vectors come and go with the configuration (segment_vectors.cpp), which readers notice by another
// list of them.
//
// Lock order: checkpointing, vector_changes, payload_build, showing, then the locks inside the
// payload index and the directory.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <roaring/roaring.hh>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/segment/segment.hpp>
#include <qdrantd/index/payload_index.hpp>

#include "segment/query/deadline_check.hpp"
#include "segment/query/filter_cache.hpp"
#include "segment/columns/unconfigured_column.hpp"
#include "segment/points/payload_storage.hpp"
#include "segment/points/id_tracker.hpp"
#include "segment/columns/sparse_vector_column.hpp"
#include "segment/write/staging.hpp"
#include "segment/columns/vector_column_set.hpp"

namespace qdrantd::segment {

struct Segment::Impl {
    explicit Impl(SegmentOptions given);

    // --- the vectors that points may have: segment_vectors.cpp ---
    [[nodiscard]] std::shared_ptr<const VectorColumnSet> vectors() const { return *column_set.read(); }
    Status open_vectors(const SegmentManifest& manifest);
    /// REQUIRES: vector_changes is held, as for the next.
    Status apply_config(const model::CollectionConfig& config);
    /// Values that fit their names; makes room for names that the configuration lacks yet.
    Status admit(const model::NamedVectors& vectors);
    Result<VectorColumn*> add_unconfigured_column(const std::string& stored);
    [[nodiscard]] std::shared_ptr<VectorColumn> make_column(const std::string& stored,
                                                            const model::VectorParams& params,
                                                            std::uint32_t number, Slot first) const;
    [[nodiscard]] std::shared_ptr<VectorColumn> make_column(const std::string& stored,
                                                            const model::SparseVectorParams& params,
                                                            std::uint32_t number) const;
    /// Of a stored name that is configured.
    [[nodiscard]] std::shared_ptr<VectorColumn> make_configured(const std::string& stored,
                                                                std::uint32_t number,
                                                                Slot first) const;
    /// What was kept for a name that is configured now.
    Result<std::shared_ptr<VectorColumn>> convert_unconfigured(const UnconfiguredColumn& kept, Slot end) const;
    void publish_columns(std::vector<std::shared_ptr<VectorColumn>> all);
    /// Begins or ends to count dimensions, as the configuration says.
    void update_idf_counting(SparseVectorColumn& field) const;
    /// Published live points that have it.
    void each_live(const VectorColumn& column, const std::function<void(Slot)>& visit) const;

    /// Of readers, or of those who must not miss a point that is not shown yet.
    [[nodiscard]] ReadView view(bool include_deferred) const {
        return include_deferred ? views.take_latest() : views.take();
    }
    /// Shows what is indexed by now, where that is asked for, else all; runs `then` before anybody
    /// else does so.
    void make_indexed_visible(const std::function<void()>& then = {});

    // --- writing: segment_write.cpp ---
    struct NewPoint {
        const model::PointId* id;
        const model::NamedVectors* vectors;
        std::string payload;
    };
    struct Place {
        Slot slot;  // the latest, which a new one of this point follows; kNoSlot: never there
        bool lives;
    };
    /// As the writer sees it.
    [[nodiscard]] Place place_of(const model::PointId& id) const;
    /// The same; no slot when the point is not there.
    [[nodiscard]] Slot current_slot(const model::PointId& id) const;
    [[nodiscard]] Result<std::string> current_payload(Slot slot) const;
    [[nodiscard]] std::vector<std::string> names_of(Slot slot) const;
    Status reserve(Slot first, std::size_t count);
    /// Changes nothing that counts before the slot does.
    Status put_vectors(Slot slot, const model::NamedVectors& vectors);
    Status stage_put(OpSeq seq, const PutPoints& put, storage::WriteBatch& batch);
    Status stage_vectors(OpSeq seq, const PutVectors& put, storage::WriteBatch& batch);
    Status stage_new(OpSeq seq, std::vector<NewPoint> points, storage::WriteBatch& batch);
    void tombstone_slot(Slot slot, OpSeq seq, storage::WriteBatch& batch);
    Status stage_remove(OpSeq seq, const RemovePoints& remove, storage::WriteBatch& batch);
    Status stage_patch(OpSeq seq, const PatchPayload& patch, storage::WriteBatch& batch);
    Status stage_purge(std::size_t ending, storage::WriteBatch& batch);

    // --- the file of points: segment_points.cpp ---
    struct PointsFile {
        SegmentManifest::File file;
        OpSeq seq;  // the last operation in it
    };
    [[nodiscard]] Result<SegmentManifest::File> write_points(const ReadView& view,
                                                             const VectorColumnSet& list,
                                                             const std::string& name) const;
    /// Writes one where it is worth it, and lists the one there is in `manifest`.
    /// A file of the folder that no manifest names.
    [[nodiscard]] bool may_use(const std::string& file) const;
    Status save_points(const ReadView& view, const VectorColumnSet& list, bool stopping,
                       std::uint64_t logged, SegmentManifest& manifest);
    /// Sets points_file where there is a good one.
    Status load_points_file(const SegmentManifest& manifest);
    /// `named`: null for a name that was removed.
    Status load_point_rows(std::string_view rows, Slot slots, const std::vector<VectorColumn*>& named);
    Status tombstone_until(Slot until);
    /// What an operation behind the file did. REQUIRES: it was loaded.
    Status replay_point_changes(OpSeq seq, const Mutation& mutation);
    Status replay_put(OpSeq seq, const std::vector<NewPoint>& points);
    void tombstone_replayed(Slot slot);

    // --- opening: segment_open.cpp ---
    Status prepare_directory();
    Result<VectorColumn*> column_of(const std::string& stored);
    Status load_points();
    Status begin_payload_load();
    /// Puts the payloads that readers may see into the index of `path`.
    Status build_field_index(const model::JsonPath& path, const std::function<bool()>& cancelled);
    Status erase_leftovers();

    // --- reading: segment_read.cpp ---
    /// As clients see them.
    [[nodiscard]] static model::NamedVectors vectors_at(const VectorColumnSet& list, Slot slot,
                                                        const model::VectorSelector& selector);
    /// All, as they are stored.
    [[nodiscard]] static model::NamedVectors stored_vectors_at(const VectorColumnSet& list, Slot slot);
    [[nodiscard]] Result<std::vector<model::Record>> records(std::vector<Slot> slots,
                                                             const model::PayloadSelector& payload,
                                                             const model::VectorSelector& vectors,
                                                             ResponseReservation* room,
                                                             DeadlineCheck& deadline) const;
    [[nodiscard]] Result<model::ScrollPage> scroll_by_value(const model::ScrollRequest& request,
                                                            const ReadView& view,
                                                            DeadlineCheck& check,
                                                            ResponseReservation* room) const;

    const SegmentOptions options;  // its config is that of the opening
    /// Held by the writer while it stages or publishes, and while the configuration changes.
    std::mutex vector_changes;
    model::CollectionConfig config;  // as of now
    Guarded<std::shared_ptr<const VectorColumnSet>> column_set;
    std::uint32_t next_column = 0;  // number for its files
    Slot reserved_slots = 0;        // that have memory in all columns
    SlotColumns columns;
    IdTracker id_tracker{columns};
    mutable ViewTracker views;
    std::atomic<bool> defers_points{false};  // points that wait for their index
    std::mutex visibility_mutex;
    PayloadStorage payloads;
    index::PayloadIndex payload_index;
    mutable FilterCache filter_cache;
    PayloadIndexLoad payload_index_load{payloads, payload_index, [this] { filter_cache.invalidate(); }};

    /// Held while payloads are read and indexed by a builder, and while a publication changes them.
    std::mutex payload_build;

    // Of the writer.
    Staging staging;
    std::deque<Staging::Tombstone> tombstoned;  // published, not purged
    Guarded<Roaring> tombstoned_slots;      // the same, for those who count
    // Of the opening.
    Slot loaded_slots = 0;  // slots that have memory, dead or not
    Slot replayed_slots = 0;
    Slot saved_slots = 0;  // of the checkpoint
    OpSeq covered;
    bool replaying = false;

    std::mutex checkpointing;
    // Of the opening, then of the checkpointer.
    std::optional<PointsFile> points_file;
    std::uint64_t points_number = 0;
};

}  // namespace qdrantd::segment
