// SPDX-License-Identifier: Apache-2.0
// A segment is the searchable unit of a shard. It holds points in densely numbered slots, with
// their vector columns, HNSW graphs and payload indexes, and it plans and runs queries. Slots are
// never reused: changing a point's vectors allocates a new slot and tombstones the old one. Vectors
// up to the checkpoint are in checksummed files; replay() restores later ones from the log.
//
// The writer calls stage() any number of times, writes the batch to the store, then calls
// publish(), or discard() if the write failed. Only its own exists(), payload_of() and vectors_of()
// see staged changes. A failed stage() leaves earlier staged changes intact.
//
// Each read sees all points as of one sequence number, so a replaced point appears once, old or
// new, and never torn. Payloads that were changed in place may be newer than that.
//
// Thread safety: one writer thread; readers on any thread.
// Ownership: owns the files under `directory` and borrows the store.
// Errors: kChecksum and kFormat for corrupt files, which fail the shard; kIo; kInsufficientStorage.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/vector_counts.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::segment {

/// The column families of a shard's store, in opening order (docs/formats/shard-store.md).
inline constexpr storage::ColumnFamily kLogFamily = 0;
inline constexpr storage::ColumnFamily kPointsFamily = 1;   // point id -> slot, version, vectors
inline constexpr storage::ColumnFamily kSlotsFamily = 2;    // tombstoned slots
inline constexpr storage::ColumnFamily kPayloadFamily = 3;  // slot -> payload JSON
inline constexpr storage::ColumnFamily kMetaFamily = 4;

struct SegmentOptions {
    std::string directory;     // holds the segment's vector and graph files
    std::uint32_t number = 1;  // the prefix of its keys in the store
    storage::KvStore* store = nullptr;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    /// The oldest log entry. With OpSeq(UINT64_MAX), open() ignores the points file.
    OpSeq log_first{1};
    bool defer_payload_load = false;  // open() may leave large loads to payload_index_load()
};

struct SegmentInfo {
    std::uint64_t points = 0;           // live and visible to readers
    std::uint64_t deferred_points = 0;  // invisible until they are indexed
    std::uint64_t slots = 0;            // allocated, including tombstoned slots
    std::uint64_t indexed_vectors = 0;  // in HNSW graphs
    std::uint64_t pending_vectors = 0;  // waiting to be indexed under the current thresholds
    std::map<model::JsonPath, std::uint64_t> indexed_payloads;
    std::uint64_t memory_bytes = 0;
    std::uint64_t vector_bytes = 0;                      // of live points, before compression
    std::map<std::string, model::VectorCounts> vectors;  // by name
};

struct IndexingProgress {
    std::uint64_t points = 0;  // live
    std::uint64_t indexed_vectors = 0;
};

class LivePoints;
class PayloadIndexLoad;
class VectorColumns;

/// The points that matched a filter, in slot order. Each takes between a few bits and four bytes.
/// Thread safety: one thread. Ownership: borrows the segment.
class MatchingPoints {
  public:
    MatchingPoints(MatchingPoints&& other) noexcept;
    MatchingPoints& operator=(MatchingPoints&&) = delete;
    ~MatchingPoints();
    [[nodiscard]] std::uint64_t count() const;
    /// Returns the next id as of the time that the filter was evaluated, or nullopt at the end.
    std::optional<model::PointId> next();

  private:
    friend class Segment;
    struct State;
    explicit MatchingPoints(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

class Segment {
  public:
    /// Creates an empty segment, erasing anything that a crash left under its number.
    static Result<std::unique_ptr<Segment>> create(SegmentOptions options);
    /// Opens a checkpoint; replay() must follow. Points come from the points file or else the
    /// store. Only the newest vectors are verified here, and load_some() verifies the rest.
    static Result<std::unique_ptr<Segment>> open(SegmentOptions options,
                                                 const SegmentManifest& manifest);
    ~Segment();
    /// Rereads the vector files of `manifest` and returns kChecksum if one is corrupt. Graphs and
    /// other derived files are skipped because they can be rebuilt.
    static Status verify(const std::string& directory, const SegmentManifest& manifest,
                         const std::function<Status()>& check_cancelled);
    /// The removed vectors that points of a closed segment still name, although their files are
    /// gone.
    static Result<std::vector<std::string>> dropped_vectors(const storage::KvStore& store,
                                                            const SegmentManifest& manifest);
    /// Changes the stored vector names of a closed segment, in the store and in `manifest`, which
    /// the caller must persist. Points lose the vectors that are not in `names`.
    /// REQUIRES: the checkpoint covers every applied mutation, and `names` has all its vectors.
    static Status rename_vectors(storage::KvStore& store, SegmentManifest& manifest,
                                 const std::map<std::string, std::string>& names);
    /// Erases every key of segment `number`. The caller removes its directory.
    static void erase_keys(std::uint32_t number, storage::WriteBatch& batch);
    /// Reclaims the space of those keys. REQUIRES: their erasure is durable.
    static Status reclaim_keys(std::uint32_t number, storage::KvStore& store);

    // --- writer ---
    /// Replays the mutations after points_file_seq(), or else after the checkpoint, in order.
    /// REQUIRES: nothing else has been called since open().
    Status replay(OpSeq seq, const Mutation& mutation);
    /// Ends the replay. Returns kChecksum if vectors, points and slots are inconsistent.
    Status finish_replay(OpSeq applied);
    Status stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch);
    /// Makes all staged mutations visible to readers; `applied` is the last of them.
    void publish(OpSeq applied);
    void discard();
    [[nodiscard]] bool exists(const model::PointId& id) const;  // includes staged changes
    [[nodiscard]] Result<model::Payload> payload_of(const model::PointId& id) const;
    /// The last write to the point, or nullopt if it does not exist. REQUIRES: nothing is staged.
    [[nodiscard]] std::optional<OpSeq> last_write_seq(const model::PointId& id) const;
    /// All vectors of the point, by stored name (model/vector_generations.hpp) as in mutations.
    [[nodiscard]] Result<model::NamedVectors> vectors_of(const model::PointId& id) const;
    /// The published points that match. REQUIRES: nothing is staged.
    [[nodiscard]] Result<MatchingPoints> matching(const model::Filter& filter) const;
    /// The payload's size, including staged changes. REQUIRES: the point exists.
    [[nodiscard]] Result<std::size_t> payload_bytes(const model::PointId& id) const;
    /// Whether the published point matches. REQUIRES: nothing is staged; the point exists.
    [[nodiscard]] Result<bool> matches(const model::PointId& id, const model::Filter& filter) const;
    /// Makes the published vectors durable, and also the graphs if they grew by a tenth or if
    /// `stopping`. Runs concurrently with readers, the writer and index_some(), which it may delay.
    /// The points file is rewritten once `logged`, the log bytes after it, exceeds its size.
    Result<SegmentManifest> checkpoint(bool stopping = false, std::uint64_t logged = UINT64_MAX);
    /// The last mutation in the points file, if there is one. The log must retain all later entries
    /// for replay(). Only the thread that opens and checkpoints the segment may call this.
    [[nodiscard]] std::optional<OpSeq> points_file_seq() const;
    /// Removes the files that `durable` does not list. REQUIRES: that manifest is durable.
    void release_files(const SegmentManifest& durable);

    // --- readers ---
    // With `prevent_unoptimized`, reads see deferred points only with `include_deferred`. They
    // charge their results to `reservation` and their work to `report`, unless those are null.

    /// Runs one query stage. `request.offset` is ignored, so the caller must add it to the limit.
    [[nodiscard]] Result<std::vector<model::ScoredPoint>> query(
        const model::QueryRequest& request, Deadline deadline,
        ResponseReservation* reservation = nullptr, model::ReadReport* report = nullptr) const;
    /// Whether the query is expected to take less than 0.3 ms, not counting disk reads.
    [[nodiscard]] bool is_cheap(const model::QueryRequest& request) const;
    /// Statistics for the terms of a text query or the dimensions of a sparse nearest query.
    [[nodiscard]] Result<model::TermStatistics> term_statistics(const model::QueryRequest& request,
                                                                Deadline deadline) const;
    [[nodiscard]] Result<std::vector<model::Record>> retrieve(
        const model::RetrieveRequest& request, ResponseReservation* reservation = nullptr,
        bool include_deferred = false, model::ReadReport* report = nullptr,
        Deadline deadline = Deadline::never()) const;
    [[nodiscard]] Result<model::ScrollPage> scroll(const model::ScrollRequest& request,
                                                   Deadline deadline,
                                                   ResponseReservation* reservation = nullptr,
                                                   bool include_deferred = false,
                                                   model::ReadReport* report = nullptr) const;
    [[nodiscard]] Result<std::uint64_t> count(const model::CountRequest& request, Deadline deadline,
                                              bool include_deferred = false,
                                              model::ReadReport* report = nullptr) const;
    /// A field's most frequent values, by count, then value. kBadInput if it has no index.
    [[nodiscard]] Result<std::vector<model::FacetHit>> facet(
        const model::FacetRequest& request, Deadline deadline,
        ResponseReservation* reservation = nullptr, model::ReadReport* report = nullptr) const;
    /// Returns kIo once a page of a mapped file was unreadable, so that results may be wrong.
    [[nodiscard]] Status mapping_status() const;
    /// The last mutation that readers see.
    [[nodiscard]] OpSeq visible_until() const;
    /// Makes all deferred points visible, for a segment that replaces another.
    void make_all_visible();
    [[nodiscard]] SegmentInfo info() const;
    /// Inspects every file. The caller must add the expected cache size of the payloads.
    [[nodiscard]] model::MemoryReport memory() const;
    [[nodiscard]] IndexingProgress indexing_progress() const;  // a cheap subset of info()
    /// The fraction of slots that are tombstoned.
    [[nodiscard]] double deleted_ratio() const;

    // --- background work, concurrent with everything else ---
    /// After open(), loads or verifies a few MiB of vectors; false when none are left. Calls must
    /// not overlap. After kChecksum or kIo, the next call retries the same file.
    Result<bool> load_some();
    /// Whether all files were verified. Until then, a copy could hide corruption from checksums.
    [[nodiscard]] bool is_verified() const;
    [[nodiscard]] PayloadIndexLoad& payload_index_load() const;
    /// Indexes up to `limit` slots and returns how many vectors remain. Thread-safe.
    std::size_t index_some(std::size_t limit);
    /// Applies vector names, thresholds and HNSW options. After a change of m or ef_construct,
    /// index_some() rebuilds the graphs. After an error, the segment must be reopened.
    Status set_config(const model::CollectionConfig& config);
    void inherit_index_types(const Segment& source);  // A vacuum calls this on the empty segment.
    /// Polls `cancelled` and then fails with kCancelled. After any error, `path` has no index.
    Status create_field_index(const model::JsonPath& path, const model::FieldSchema& schema,
                              const std::function<bool()>& cancelled = {});
    void delete_field_index(const model::JsonPath& path);
    /// Takes a snapshot of the live points, for rebuilding the segment.
    /// REQUIRES: the writer is paused, and everything that it wrote is published.
    [[nodiscard]] LivePoints live_points() const;

  private:
    friend class SegmentCompaction;
    struct Components;
    [[nodiscard]] const VectorColumns& vector_columns() const;
    explicit Segment(SegmentOptions options);
    const std::unique_ptr<Components> components_;
};

}  // namespace qdrantd::segment
