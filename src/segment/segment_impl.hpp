// SPDX-License-Identifier: Apache-2.0
// The implementation of Segment, shared by the sources of this module.
//
// Publication has four steps, in this order: the payload indexes receive the new slots, the id
// tracker lists them, replaced and deleted slots are tombstoned, and the new state is published. A
// reader takes its view first, so every index has all slots that the reader may see, and the view
// filters out newer and tombstoned slots. A tombstoned slot stays in the indexes, the id tracker
// and the store until no view can see it; a later batch then purges it (stage_purge).
//
// Vector columns are added and removed with the configuration (segment_vectors.cpp), which replaces
// the VectorColumnSet that readers take.
//
// Lock order: checkpointing, vector_changes, payload_build, visibility_mutex, then the locks inside
// the payload index and the id tracker.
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
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/segment/segment.hpp>

#include "segment/columns/sparse_vector_column.hpp"
#include "segment/columns/unconfigured_column.hpp"
#include "segment/columns/vector_column_set.hpp"
#include "segment/points/id_tracker.hpp"
#include "segment/points/payload_storage.hpp"
#include "segment/query/deadline_check.hpp"
#include "segment/query/filter_cache.hpp"
#include "segment/write/staging.hpp"

namespace qdrantd::segment {

struct Segment::Impl {
    explicit Impl(SegmentOptions segment_options);

    // --- vector columns: segment_vectors.cpp ---
    [[nodiscard]] std::shared_ptr<const VectorColumnSet> vectors() const {
        return *column_set.read();
    }
    Status open_vectors(const SegmentManifest& manifest);
    /// REQUIRES: vector_changes is held.
    Status apply_config(const model::CollectionConfig& config);
    /// Checks the values against their columns, and adds columns for names that are not configured
    /// yet. REQUIRES: vector_changes is held.
    Status admit(const model::NamedVectors& vectors);
    Result<VectorColumn*> add_unconfigured_column(const std::string& stored);
    [[nodiscard]] std::shared_ptr<VectorColumn> make_column(const std::string& stored,
                                                            const model::VectorParams& params,
                                                            std::uint32_t number, Slot first) const;
    [[nodiscard]] std::shared_ptr<VectorColumn> make_column(const std::string& stored,
                                                            const model::SparseVectorParams& params,
                                                            std::uint32_t number) const;
    /// REQUIRES: the stored name is configured.
    [[nodiscard]] std::shared_ptr<VectorColumn> make_configured(const std::string& stored,
                                                                std::uint32_t number,
                                                                Slot first) const;
    /// Moves the values of a name whose configuration has arrived into a regular column.
    Result<std::shared_ptr<VectorColumn>> convert_unconfigured(
        const UnconfiguredColumn& unconfigured, Slot end) const;
    void publish_columns(std::vector<std::shared_ptr<VectorColumn>> all);
    /// Starts or stops counting dimensions for IDF, according to the configuration.
    void update_idf_counting(SparseVectorColumn& column) const;
    /// Visits the published live slots that have a value in `column`.
    void each_live(const VectorColumn& column, const std::function<void(Slot)>& visit) const;

    /// The visible state or, with `include_deferred`, the latest published one.
    [[nodiscard]] ReadView view(bool include_deferred) const {
        return include_deferred ? views.take_latest() : views.take();
    }
    /// Makes as many points visible as `prevent_unoptimized` allows. The callback runs under
    /// visibility_mutex, after the new limit has been set.
    void make_indexed_visible(const std::function<void()>& under_lock = {});

    // --- writing: write/segment_write.cpp ---
    struct NewPoint {
        const model::PointId* id;
        const model::NamedVectors* vectors;
        std::string payload;
    };
    struct Place {
        Slot slot;  // the point's latest slot, even if tombstoned; kNoSlot if there is none
        bool lives;
    };
    /// Includes staged changes.
    [[nodiscard]] Place place_of(const model::PointId& id) const;
    /// Includes staged changes. Returns kNoSlot if the point does not exist.
    [[nodiscard]] Slot current_slot(const model::PointId& id) const;
    [[nodiscard]] Result<std::string> current_payload(Slot slot) const;
    [[nodiscard]] std::vector<std::string> names_of(Slot slot) const;
    Status reserve(Slot first, std::size_t count);
    /// Has no visible effect until the slot is published.
    Status put_vectors(Slot slot, const model::NamedVectors& vectors);
    Status stage_put(OpSeq seq, const PutPoints& put, storage::WriteBatch& batch);
    Status stage_vectors(OpSeq seq, const PutVectors& put, storage::WriteBatch& batch);
    Status stage_new(OpSeq seq, std::vector<NewPoint> points, storage::WriteBatch& batch);
    void tombstone_slot(Slot slot, OpSeq seq, storage::WriteBatch& batch);
    Status stage_remove(OpSeq seq, const RemovePoints& remove, storage::WriteBatch& batch);
    Status stage_patch(OpSeq seq, const PatchPayload& patch, storage::WriteBatch& batch);
    Status stage_purge(std::size_t new_tombstones, storage::WriteBatch& batch);

    // --- the points file: persist/points_file.cpp ---
    struct PointsFile {
        SegmentManifest::File file;
        OpSeq seq;  // the last mutation that it covers
    };
    [[nodiscard]] Result<SegmentManifest::File> write_points(const ReadView& view,
                                                             const VectorColumnSet& vector_columns,
                                                             const std::string& name) const;
    /// Whether a file that the manifest does not list may still be in use.
    [[nodiscard]] bool may_use(const std::string& file) const;
    /// Writes a new points file if one is due, and lists the current one in `manifest`.
    Status save_points(const ReadView& view, const VectorColumnSet& vector_columns, bool stopping,
                       std::uint64_t logged, SegmentManifest& manifest);
    /// Sets points_file if the manifest has a usable one.
    Status load_points_file(const SegmentManifest& manifest);
    /// `named` has null for each vector name that was removed.
    Status load_point_rows(std::string_view rows, Slot slots,
                           const std::vector<VectorColumn*>& named);
    Status tombstone_until(Slot until);
    /// Applies a mutation that is newer than the points file. REQUIRES: the file was loaded.
    Status replay_point_changes(OpSeq seq, const Mutation& mutation);
    Status replay_put(OpSeq seq, const std::vector<NewPoint>& points);
    void tombstone_replayed(Slot slot);

    // --- opening: persist/segment_open.cpp ---
    Status prepare_directory();
    Result<VectorColumn*> column_of(const std::string& stored);
    Status load_points();
    Status begin_payload_load();
    /// Adds every payload that a reader may see to the index of `path`.
    Status build_field_index(const model::JsonPath& path, const std::function<bool()>& cancelled);
    Status erase_leftovers();

    // --- reading: query/segment_read.cpp ---
    /// The selected vectors, by the names that clients use.
    [[nodiscard]] static model::NamedVectors vectors_at(const VectorColumnSet& vector_columns,
                                                        Slot slot,
                                                        const model::VectorSelector& selector);
    /// All vectors, by stored name.
    [[nodiscard]] static model::NamedVectors stored_vectors_at(
        const VectorColumnSet& vector_columns, Slot slot);
    [[nodiscard]] Result<std::vector<model::Record>> records(std::vector<Slot> slots,
                                                             const model::PayloadSelector& payload,
                                                             const model::VectorSelector& vectors,
                                                             ResponseReservation* reservation,
                                                             DeadlineCheck& deadline) const;
    [[nodiscard]] Result<model::ScrollPage> scroll_by_value(const model::ScrollRequest& request,
                                                            const ReadView& view,
                                                            DeadlineCheck& check,
                                                            ResponseReservation* reservation) const;

    const SegmentOptions options;  // holds the configuration as of opening
    /// Held by the writer while it stages or publishes, and while the configuration changes.
    std::mutex vector_changes;
    model::CollectionConfig config;  // the current configuration
    Guarded<std::shared_ptr<const VectorColumnSet>> column_set;
    std::uint32_t next_column = 0;  // the file number of the next column
    Slot reserved_slots = 0;        // slots that have memory in all columns
    SlotColumns columns;
    IdTracker id_tracker{columns};
    mutable ViewTracker views;
    std::atomic<bool> defers_points{false};  // `prevent_unoptimized`
    std::atomic<bool> optimizers_disabled{false};
    std::mutex visibility_mutex;
    /// The lowest slot that a deferred mutation may have tombstoned, or kNoSlot. Guarded by
    /// visibility_mutex.
    Slot lowest_deferred_tombstone = kNoSlot;
    PayloadStorage payloads;
    index::PayloadIndex payload_index;
    mutable FilterCache filter_cache;
    PayloadIndexLoad payload_index_load{payloads, payload_index,
                                        [this] { filter_cache.invalidate(); }};

    /// Held while an index build reads payloads, and while publish() changes them.
    std::mutex payload_build;

    // Owned by the writer.
    Staging staging;
    std::deque<Staging::Tombstone> tombstoned;  // published but not yet purged
    Guarded<Roaring> tombstoned_slots;          // the same slots, for readers
    // Used while opening.
    Slot loaded_slots = 0;  // slots that have memory, live or not
    Slot replayed_slots = 0;
    Slot saved_slots = 0;  // slots in the checkpoint
    OpSeq covered;
    bool replaying = false;

    std::mutex checkpointing;
    // Owned by the opening thread, then by the checkpointer.
    std::optional<PointsFile> points_file;
    std::uint64_t points_number = 0;
};

}  // namespace qdrantd::segment
