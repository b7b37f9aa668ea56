// SPDX-License-Identifier: Apache-2.0
// An opened shard: its store, durable mark, operation log and current segment, brought to one state
// by recovery.
//
// Recovery: the store is opened and must have at least what the durable mark says; the segment is
// opened from the manifest of the last checkpoint, rows logged after it are written again from the
// log; what is logged and not applied is applied, unless other copies decide about that.
//
// Files in the shard's folder (docs/formats/shard-store.md): store/, segments/<number>/,
// durable-mark. Thread safety: accessors from any thread; the log's and segment's writing functions
// by the shard's writer. Ownership: segments keep the store open as long as somebody holds them.
// Errors of open(): kChecksum, kFormat for damage or another version; kIo, kInsufficientStorage
// when the disk refuses for now.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/segment/segment.hpp>
#include <qdrantd/shard/shard.hpp>

#include "shard/log/durable_watermark.hpp"
#include "shard/log/operation_log.hpp"
#include "shard/degraded/write_times.hpp"

namespace qdrantd::shard {

/// Configuration and payload indexes as they are now; they change while the shard is open.
struct ShardSchema {
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> fields;
};

class ShardData {
  public:
    struct Options {
        std::string directory;
        ShardId id;
        std::shared_ptr<ShardRegistry> made;  // null: the folder alone says whether it was made
        bool must_exist = false;           // it was made, whatever `made` says
        storage::SharedResources* shared = nullptr;
        ShardSchema schema;
        /// Other copies decide what is confirmed: nothing is applied when it is opened.
        bool replicated = false;
        /// Reads all of the log, also what a summary is kept of: it comes from elsewhere.
        bool verifies_log = false;
        /// Reads all of the vectors, too, before anybody gets to see them.
        bool verifies_vectors = false;
        /// The directory was moved on purpose, so its name does not say which shard it holds.
        bool relocated = false;
    };
    static Result<std::shared_ptr<ShardData>> open(Options options);

    [[nodiscard]] const std::string& directory() const { return options_.directory; }
    /// It was made by this opening.
    [[nodiscard]] bool is_new() const { return is_new_; }
    [[nodiscard]] storage::KvStore& store() const { return *store_; }
    [[nodiscard]] storage::SharedResources& shared() const { return *options_.shared; }
    [[nodiscard]] std::weak_ptr<storage::KvStore> weak_store() const { return store_; }
    [[nodiscard]] OperationLog& log() const { return *log_; }
    [[nodiscard]] DurableWatermark& mark() const { return *mark_; }
    [[nodiscard]] WriteTimes& times() const { return *times_; }
    [[nodiscard]] std::shared_ptr<segment::Segment> segment() const;
    [[nodiscard]] std::uint32_t segment_number() const;
    [[nodiscard]] OpSeq covered() const;
    [[nodiscard]] LogPosition applied() const;
    void set_applied(LogPosition applied);

    /// Long work has come to the step `name`: told in the log for who debugs or tests. kIo where a
    /// test wants it to fail there.
    [[nodiscard]] Status fault_point_step(std::string_view name) const;
    [[nodiscard]] std::string segment_directory(std::uint32_t number) const;
    [[nodiscard]] segment::SegmentOptions segment_options(std::uint32_t number) const;
    [[nodiscard]] ShardSchema schema() const;
    /// A file turned out to be damaged: the next opening verifies all of them.
    void require_verification() const;
    /// The path, relative to the shard's folder, of a file that the next opening needs and that no
    /// longer exists. Files that can be rebuilt are not checked.
    [[nodiscard]] std::optional<std::string> find_missing_file() const;
    /// Counts changes of the schema.
    [[nodiscard]] std::uint64_t schema_version() const;
    void set_schema(ShardSchema schema);
    /// Held while a checkpoint is made and while the current segment is replaced.
    [[nodiscard]] std::mutex& checkpointing() const { return checkpointing_; }
    /// The log is not cut in front at or behind this number; OpSeq(UINT64_MAX) = no pin.
    void pin_log(OpSeq first) { log_pin_.store(first); }
    [[nodiscard]] OpSeq log_pin() const { return log_pin_.load(); }
    /// Other copies may ask for the log from here on; OpSeq(UINT64_MAX): none does.
    void retain_log_from(OpSeq first) { log_retained_from_.store(first); }
    [[nodiscard]] OpSeq log_retained_from() const { return log_retained_from_.load(); }
    [[nodiscard]] std::uint64_t identity() const { return identity_; }
    /// Keeps the store open as long as the segment.
    [[nodiscard]] std::shared_ptr<segment::Segment> adopt(
        std::unique_ptr<segment::Segment> segment) const;
    /// Whether the store has exactly this manifest, and all that was applied, for good.
    [[nodiscard]] bool is_durable(const segment::SegmentManifest& manifest) const;
    /// The manifest that is in the store for good now, and the segment it is of.
    void set_segment(std::shared_ptr<segment::Segment> segment,
                     const segment::SegmentManifest& manifest);

  private:
    explicit ShardData(Options options) : options_(std::move(options)), schema_(options_.schema) {}
    [[nodiscard]] std::string path_of(std::string_view name) const;
    /// Takes away what an interrupted making left. True when the shard must be made. `was_made`:
    /// never.
    Result<bool> prepare_directory(bool was_made);
    [[nodiscard]] std::string place() const;
    [[nodiscard]] Status check_place() const;
    Status create();
    Status recover();
    void sign_wal();
    Status recover_segment(bool with_points_file);
    Status replay_log();
    Status apply_unapplied();
    Status remove_leftovers();

    struct Current {
        std::shared_ptr<segment::Segment> segment;
        segment::SegmentManifest manifest;  // that of the store
        LogPosition applied;
    };

    const Options options_;  // its schema is that of the opening
    bool is_new_ = false;
    std::uint64_t identity_ = 0;
    std::shared_ptr<storage::KvStore> store_;
    std::unique_ptr<DurableWatermark> mark_;
    std::unique_ptr<OperationLog> log_;
    std::unique_ptr<WriteTimes> times_;  // borrows the log
    mutable std::mutex checkpointing_;
    std::atomic<OpSeq> log_pin_{OpSeq(UINT64_MAX)};
    std::atomic<OpSeq> log_retained_from_{OpSeq(UINT64_MAX)};
    mutable std::mutex mutex_;
    ShardSchema schema_;
    std::uint64_t schema_version_ = 0;
    Current current_;
};

inline constexpr std::string_view kStoreDirectory = "store";
inline constexpr std::string_view kSegmentsDirectory = "segments";
inline constexpr std::string_view kDurableWatermarkFile = "durable-mark";
/// There while the shard is made; what is found with it and without a durable mark holds nothing.
inline constexpr std::string_view kCreatingFile = "making";
/// There once files turned out to be damaged, until an opening finds them whole.
inline constexpr std::string_view kNeedsVerificationFile = "doubted";

/// Column families in the order of segment::k…Family.
const std::vector<storage::ColumnFamilySpec>& store_families();
std::string encode_manifest(const segment::SegmentManifest& manifest);
Result<segment::SegmentManifest> decode_manifest(std::string_view row);

}  // namespace qdrantd::shard
