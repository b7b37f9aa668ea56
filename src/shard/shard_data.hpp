// SPDX-License-Identifier: Apache-2.0
// An open shard: its store, durable watermark, operation log and current segment, which recovery
// has made consistent.
//
// Recovery opens the store, which must reach at least the durable watermark. It opens the segment
// from the manifest of the last checkpoint and replays the later operations from the log. A
// standalone shard also applies any entries that were appended but not applied.
//
// The directory contains store/, segments/<number>/ and durable-mark (docs/formats/shard-store.md).
// Thread safety: the accessors are thread-safe. Only the shard's writer modifies log and segment.
// Ownership: each segment keeps the store open.
// Errors: open() returns kChecksum for corruption, kFormat for another version, and kIo or
// kInsufficientStorage for disk errors that may be temporary.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/segment/segment.hpp>
#include <qdrantd/shard/shard.hpp>

#include "shard/degraded/write_times.hpp"
#include "shard/log/durable_watermark.hpp"
#include "shard/log/operation_log.hpp"
#include "shard/shard_name.hpp"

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
        std::string collection;  // for log events
        ShardId id;
        std::shared_ptr<ShardRegistry> registry;  // if null, only the directory is consulted
        bool must_exist = false;                  // regardless of the registry
        storage::SharedResources* shared = nullptr;
        ShardSchema schema;
        /// Replication decides what is committed, so opening applies nothing.
        bool replicated = false;
        /// Verifies the whole log, including its summarized part, because it comes from elsewhere.
        bool verifies_log = false;
        /// Verifies all vectors before they become readable.
        bool verifies_vectors = false;
        /// The directory was moved on purpose, so its name does not say which shard it holds.
        bool relocated = false;
    };
    static Result<std::shared_ptr<ShardData>> open(Options options);

    [[nodiscard]] const std::string& directory() const { return options_.directory; }
    [[nodiscard]] std::string log_fields() const {
        return ShardName{options_.collection, options_.id, options_.directory}.log_fields();
    }
    /// Returns whether open() created the shard.
    [[nodiscard]] bool is_new() const { return is_new_; }
    [[nodiscard]] storage::KvStore& store() const { return *store_; }
    [[nodiscard]] storage::SharedResources& shared() const { return *options_.shared; }
    [[nodiscard]] std::weak_ptr<storage::KvStore> weak_store() const { return store_; }
    [[nodiscard]] OperationLog& log() const { return *log_; }
    [[nodiscard]] DurableWatermark& watermark() const { return *watermark_; }
    [[nodiscard]] WriteTimes& times() const { return *times_; }
    [[nodiscard]] std::shared_ptr<segment::Segment> segment() const;
    [[nodiscard]] std::uint32_t segment_number() const;
    [[nodiscard]] OpSeq covered() const;
    [[nodiscard]] LogPosition applied() const;
    void set_applied(LogPosition applied);

    /// Logs that a long operation has reached step `name`, for debugging and tests. Returns kIo if
    /// a test injects a fault there.
    [[nodiscard]] Status fault_point_step(std::string_view name) const;
    [[nodiscard]] std::string segment_directory(std::uint32_t number) const;
    [[nodiscard]] segment::SegmentOptions segment_options(std::uint32_t number) const;
    [[nodiscard]] ShardSchema schema() const;
    /// Makes the next open verify all files, because one was found to be corrupt.
    void require_verification() const;
    /// Returns the numbers of the segment directories, in any order.
    [[nodiscard]] Result<std::vector<std::uint32_t>> segment_numbers() const;
    /// Erases the rows of a segment that is not current, and then removes its directory.
    [[nodiscard]] Status remove_segment(std::uint32_t number, storage::Sync sync) const;
    /// Returns the relative path of a file that the next open needs and that no longer exists.
    /// Files that can be rebuilt are not checked.
    [[nodiscard]] std::optional<std::string> find_missing_file() const;
    /// Counts changes of the schema.
    [[nodiscard]] std::uint64_t schema_version() const;
    void set_schema(ShardSchema schema);
    /// Held during a checkpoint and while the current segment is replaced.
    [[nodiscard]] std::mutex& checkpointing() const { return checkpointing_; }
    /// Prevents compaction of the log from `first` on. OpSeq(UINT64_MAX) removes the pin.
    void pin_log(OpSeq first) { log_pin_.store(first); }
    [[nodiscard]] OpSeq log_pin() const { return log_pin_.load(); }
    /// Retains the log from `first` on for other replicas. OpSeq(UINT64_MAX) retains nothing.
    void retain_log_from(OpSeq first) { log_retained_from_.store(first); }
    [[nodiscard]] OpSeq log_retained_from() const { return log_retained_from_.load(); }
    [[nodiscard]] std::uint64_t identity() const { return identity_; }
    /// Returns a shared segment that keeps the store open.
    [[nodiscard]] std::shared_ptr<segment::Segment> adopt(
        std::unique_ptr<segment::Segment> segment) const;
    /// Returns whether exactly this manifest, and every applied operation, is durable in the store.
    [[nodiscard]] bool is_durable(const segment::SegmentManifest& manifest) const;
    /// Sets the current segment and its manifest, which must already be durable.
    void set_segment(std::shared_ptr<segment::Segment> segment,
                     const segment::SegmentManifest& manifest);

  private:
    explicit ShardData(Options options) : options_(std::move(options)), schema_(options_.schema) {}
    [[nodiscard]] std::string path_of(std::string_view name) const;
    /// Cleans up after an interrupted creation. Returns true if the shard must be created, which it
    /// never does if `must_exist`.
    Result<bool> prepare_directory(bool must_exist);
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
        segment::SegmentManifest manifest;  // as stored
        LogPosition applied;
    };

    const Options options_;  // with the schema at the time of opening
    bool is_new_ = false;
    std::uint64_t identity_ = 0;
    std::shared_ptr<storage::KvStore> store_;
    std::unique_ptr<DurableWatermark> watermark_;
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
/// Exists during creation. With this file and without a watermark, the directory holds no data.
inline constexpr std::string_view kCreatingFile = "making";
/// Exists from the detection of corruption until an open has verified all files.
inline constexpr std::string_view kNeedsVerificationFile = "doubted";

/// Returns the column families in the order of segment::k…Family.
const std::vector<storage::ColumnFamilySpec>& store_families();
std::string encode_manifest(const segment::SegmentManifest& manifest);
Result<segment::SegmentManifest> decode_manifest(std::string_view row);
Result<segment::SegmentManifest> read_manifest(const storage::KvStore& store);

}  // namespace qdrantd::shard
