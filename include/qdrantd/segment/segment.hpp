// SPDX-License-Identifier: Apache-2.0
// One searchable unit of a shard: points in dense slots, their columns (vectors by name, graph,
// payload indexes) and the plan of a query.
//
// Writing (one thread, the shard's writer): begin no transaction; stage(seq, effect, batch) any
// number of times, write the batch, then publish(), or discard() if the write failed. Staged
// changes are seen by the writer's own exists()/payload_of()/vectors_of() and by nobody else.
// Reading (any thread): take a ReadView, which fixes the applied sequence number; every read
// through it sees each point as of that number (payload changes in place may show a newer payload),
// and a replaced point is seen once, old or new, never torn.
//
// A failed stage() leaves what was staged before as it was.
// Slots only grow; a change of vectors takes a new slot and ends the old one. Rows up to the
// checkpoint are in checksummed chunk files; later ones are written again from the log after a
// crash (replay()). Thread safety: as above. Ownership: owns its files under `directory`, borrows the
// store. Errors: kChecksum and kFormat when files are damaged (the shard then fails, it is never
// served), kIo, kInsufficientStorage.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/model/point/vector_counts.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::segment {

/// Families of a shard's store, in the order they are opened with (docs/formats/shard-store.md).
inline constexpr storage::ColumnFamily kLogFamily = 0;
inline constexpr storage::ColumnFamily kPointsFamily = 1;   // segment, point id -> slot, version, vectors
inline constexpr storage::ColumnFamily kSlotsFamily = 2;    // segment, slot that ended -> nothing
inline constexpr storage::ColumnFamily kPayloadFamily = 3;  // segment, slot -> payload JSON
inline constexpr storage::ColumnFamily kMetaFamily = 4;

struct SegmentOptions {
    std::string directory;        // of this segment's vector and graph files
    std::uint32_t number = 1;  // first part of its keys in the store
    storage::KvStore* store = nullptr;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    /// For open(): the first operation that the log has. OpSeq(UINT64_MAX): the rows of the store
    /// are read, whatever file of points there is.
    OpSeq log_first{1};
    bool defer_payload_load = false;  // open() leaves many payloads to payload_index_load()
};

struct SegmentInfo {
    std::uint64_t points = 0;           // live, as readers see them
    std::uint64_t deferred_points = 0;    // that wait for their index
    std::uint64_t slots = 0;            // taken, dead ones included
    std::uint64_t indexed_vectors = 0;  // linked in graphs
    std::uint64_t pending_vectors = 0;  // to be linked under the current thresholds
    std::map<model::JsonPath, std::uint64_t> indexed_payloads;
    std::uint64_t memory_bytes = 0;
    std::uint64_t vector_bytes = 0;                      // of live points, before any compression
    std::map<std::string, model::VectorCounts> vectors;  // by name
};

/// How far the graphs are.
struct IndexingProgress {
    std::uint64_t points = 0;  // live
    std::uint64_t indexed_vectors = 0;
};

class LivePoints;
class PayloadIndexLoad;

/// The points a filter selected, a few bits to four bytes each, however many there are. Handed out
/// in slot order. Thread safety: one thread. Ownership: borrows the segment.
class MatchingPoints {
  public:
    MatchingPoints(MatchingPoints&& other) noexcept;
    MatchingPoints& operator=(MatchingPoints&&) = delete;
    ~MatchingPoints();
    [[nodiscard]] std::uint64_t count() const;
    /// The next one's id, as it was when the filter was answered; nothing at the end.
    std::optional<model::PointId> next();

  private:
    friend class Segment;
    struct State;
    explicit MatchingPoints(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

class Segment {
  public:
    /// A new, empty segment; what a crash left under its number is erased.
    static Result<std::unique_ptr<Segment>> create(SegmentOptions options);
    /// From a checkpoint, with points from the store where no file has them. Rows of later slots
    /// follow by replay(). load_some() verifies all but the newest vectors.
    static Result<std::unique_ptr<Segment>> open(SegmentOptions options,
                                                 const SegmentManifest& manifest);
    ~Segment();
    /// Reads the vectors' files that `manifest` covers again; kChecksum where one is damaged.
    /// Graphs are left out: a damaged one is made anew.
    static Status verify(const std::string& directory, const SegmentManifest& manifest,
                         const std::function<Status()>& check_cancelled);
    /// Gives vectors of a segment that is not open other stored names, in the store and in
    /// `manifest`, which is the caller's to keep. REQUIRES: all that was applied is in its files.
    static Status rename_vectors(storage::KvStore& store, SegmentManifest& manifest,
                                 const std::map<std::string, std::string>& names);
    /// Erases every key of segment `number`; its folder is the caller's to remove.
    static void erase_keys(std::uint32_t number, storage::WriteBatch& batch);
    /// Gives their space back. REQUIRES: they are erased, durably.
    static Status reclaim_keys(std::uint32_t number, storage::KvStore& store);

    // --- writer ---
    /// An operation behind points_file_seq(), or else behind the checkpoint, in order of their
    /// sequence numbers. Only after open(), before anything else.
    Status replay(OpSeq seq, const Mutation& mutation);
    /// Ends the replay; checks that rows, points and slots agree (kChecksum when they do not).
    Status finish_replay(OpSeq applied);
    Status stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch);
    /// Shows all staged operations to readers; `applied` is the last of them.
    void publish(OpSeq applied);
    void discard();
    [[nodiscard]] bool exists(const model::PointId& id) const;  // staged state included
    [[nodiscard]] Result<model::Payload> payload_of(const model::PointId& id) const;
    /// The operation that wrote the point last; nothing where there is no such point. REQUIRES:
    /// nothing is staged.
    [[nodiscard]] std::optional<OpSeq> last_write_seq(const model::PointId& id) const;
    /// All, by their stored names (model/vector_generations.hpp), as effects have them.
    [[nodiscard]] Result<model::NamedVectors> vectors_of(const model::PointId& id) const;
    /// Published points that match; REQUIRES: nothing is staged.
    [[nodiscard]] Result<MatchingPoints> matching(const model::Filter& filter) const;
    /// Bytes of the point's payload; staged state included. REQUIRES: the point exists.
    [[nodiscard]] Result<std::size_t> payload_bytes(const model::PointId& id) const;
    /// Does the published point match? REQUIRES: nothing is staged, the point exists.
    [[nodiscard]] Result<bool> matches(const model::PointId& id, const model::Filter& filter) const;
    /// Writes rows and, where worth it (they grew by a tenth) or when `stopping`, graphs out and
    /// makes them durable. Takes what was published; runs beside readers, beside the writer and
    /// beside index_some(), which it may hold up; one at a time. `logged`: bytes of the log behind
    /// points_file_seq(); the file of points is written anew once they are more than it has.
    Result<SegmentManifest> checkpoint(bool stopping = false, std::uint64_t logged = UINT64_MAX);
    /// The last operation in the file of points, where there is one: replay() wants those behind
    /// it, so the log must keep them. For the one who opens it and then makes checkpoints.
    [[nodiscard]] std::optional<OpSeq> points_file_seq() const;
    /// Removes files of the folder that `durable` does not name. Call it once that manifest is in
    /// the store for good; open() does, too.
    void release_files(const SegmentManifest& durable);

    // --- readers ---
    // With `prevent_unoptimized`, reads see deferred points only with `include_deferred`. They reserve
    // memory for their results in `room` and add their work to `report`, if those are given.

    /// Runs one stage of a query. `request.offset` is ignored; the caller asks for limit + offset.
    [[nodiscard]] Result<std::vector<model::ScoredPoint>> query(
        const model::QueryRequest& request, Deadline deadline, ResponseReservation* room = nullptr,
        model::ReadReport* report = nullptr) const;
    [[nodiscard]] bool is_cheap(const model::QueryRequest& request) const;  // 0.3 ms, but for disks
    /// For the words of a text query, or the dimensions of a nearest query with a sparse vector.
    [[nodiscard]] Result<model::TermStatistics> term_statistics(const model::QueryRequest& request,
                                                                Deadline deadline) const;
    [[nodiscard]] Result<std::vector<model::Record>> retrieve(
        const model::RetrieveRequest& request, ResponseReservation* room = nullptr, bool include_deferred = false,
        model::ReadReport* report = nullptr, Deadline deadline = Deadline::never()) const;
    [[nodiscard]] Result<model::ScrollPage> scroll(const model::ScrollRequest& request,
                                                   Deadline deadline, ResponseReservation* room = nullptr,
                                                   bool include_deferred = false,
                                                   model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<std::uint64_t> count(const model::CountRequest& request, Deadline deadline,
                                              bool include_deferred = false,
                                              model::ReadReport* report = nullptr) const;
    /// The most frequent values of a field, by count, then value. kBadInput without an index.
    [[nodiscard]] Result<std::vector<model::FacetHit>> facet(
        const model::FacetRequest& request, Deadline deadline, ResponseReservation* room = nullptr,
        model::ReadReport* report = nullptr) const;
    /// kIo once the disk did not give a page of its mapped files: what was read may be wrong.
    [[nodiscard]] Status mapping_status() const;
    /// The last operation that readers see.
    [[nodiscard]] OpSeq visible_until() const;
    /// Hides nothing of what there is: for one that takes the place of another.
    void make_all_visible();
    [[nodiscard]] SegmentInfo info() const;
    /// Looks at every file. What payloads are expected to have in the cache is the caller's to add.
    [[nodiscard]] model::MemoryReport memory() const;
    [[nodiscard]] IndexingProgress indexing_progress() const;  // a part of info() that costs little
    /// Share of dead slots, 0..1.
    [[nodiscard]] double deleted_ratio() const;

    // --- background work, beside everything else ---
    /// After open(): copies some MiB of vectors from files to memory, or verifies them; false when
    /// none are left. One call at a time. kChecksum, kIo: a file is damaged, and is tried again.
    Result<bool> load_some();
    /// Whether every file was read. Until then damage may be copied, and counts as right there.
    [[nodiscard]] bool is_verified() const;
    [[nodiscard]] PayloadIndexLoad& payload_index_load() const;  // of payload indexes, after open()
    /// Links up to `limit` slots into the graphs; returns how many vectors remain. Several threads
    /// may call it at once.
    std::size_t index_some(std::size_t limit);
    /// Takes over names of vectors, thresholds and HNSW options; a change of m or ef_construct
    /// rebuilds the graphs by index_some(). After an error the segment is to be opened anew.
    Status set_config(const model::CollectionConfig& config);
    /// Asks `cancelled` now and then and ends with kCancelled once it says so. After an error there
    /// is no index of `path`.
    Status create_field_index(const model::JsonPath& path, const model::FieldSchema& schema,
                              const std::function<bool()>& cancelled = {});
    void delete_field_index(const model::JsonPath& path);
    /// Fixes the live points as of now, for building the next generation. REQUIRES: the writer
    /// waits, and nothing is written that is not published.
    [[nodiscard]] LivePoints live_points() const;

    struct Impl;  // the inside, for the sources of this module

  private:
    explicit Segment(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// The live points of a segment right after one operation; later ones do not show.
/// Thread safety: one thread. Ownership: borrows the segment and holds a view of it.
class LivePoints {
  public:
    LivePoints(LivePoints&& other) noexcept;
    LivePoints& operator=(LivePoints&&) = delete;
    ~LivePoints();
    /// The operation.
    [[nodiscard]] OpSeq seq() const;
    using Sink = std::function<Status(OpSeq, model::Point)>;
    /// In slot order: calls `sink` with (version, point); stops on its error. The version of a
    /// point that was changed since is at most seq(), and not exact. To be called once.
    Status for_each(const Sink& sink);
    /// The same in the order in which they are best stored (PayloadIndex::storage_order()).
    Status for_each_in_storage_order(const Sink& sink);

  private:
    friend class Segment;
    struct State;
    explicit LivePoints(std::unique_ptr<State> state);
    Status emit_point(Slot slot, const Sink& sink);
    std::unique_ptr<State> state_;
};

}  // namespace qdrantd::segment
