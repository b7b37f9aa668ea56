// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_data.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/live_files.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

using segment::kMetaFamily;

constexpr std::uint32_t kFirstSegment = 1;
constexpr std::size_t kReplayBytes = 8UL << 20;

using replication::next;

}  // namespace

const std::vector<storage::ColumnFamilySpec>& store_families() {
    static const std::vector<storage::ColumnFamilySpec> list{
        {"log", storage::ColumnFamilyKind::kLog},
        {"points", storage::ColumnFamilyKind::kPoints},
        {"slots", storage::ColumnFamilyKind::kPoints},
        {"payload", storage::ColumnFamilyKind::kPayload},
        {"meta", storage::ColumnFamilyKind::kSmall},
    };
    return list;
}

std::string encode_manifest(const segment::SegmentManifest& manifest) {
    return seal_row(manifest.encode());
}

Result<segment::SegmentManifest> decode_manifest(std::string_view row) {
    QD_ASSIGN(const auto body, unseal_row(row, kManifestKey));
    return segment::SegmentManifest::decode(body);
}

Result<segment::SegmentManifest> read_manifest(const storage::KvStore& store) {
    QD_ASSIGN(const auto row, required_row(store, kManifestKey));
    return decode_manifest(row);
}

Result<std::shared_ptr<ShardData>> ShardData::open(Options options) {
    std::shared_ptr<ShardData> data(new ShardData(std::move(options)));
    const auto& shard_registry = data->options_.registry;
    bool must_exist = false;
    if (shard_registry) {
        QD_ASSIGN(must_exist, shard_registry->contains(data->options_.id));
    }
    must_exist = must_exist || data->options_.must_exist;
    QD_ASSIGN(const bool is_new, data->prepare_directory(must_exist));
    data->is_new_ = is_new;
    QD_ASSIGN(data->store_,
              storage::open_rocksdb(
                  data->path_of(kStoreDirectory), store_families(), *data->options_.shared,
                  is_new ? storage::OpenMode::kOpenOrCreate : storage::OpenMode::kMustExist));
    QD_TRY(is_new ? data->create() : data->recover());
    QD_ASSIGN(data->times_, WriteTimes::open(*data->store_, *data->log_));
    // Register the shard before it accepts its first write.
    if (shard_registry) QD_TRY(shard_registry->add(data->options_.id));
    return data;
}

std::string ShardData::path_of(std::string_view name) const {
    return fmt::format("{}/{}", options_.directory, name);
}

/// Returns the collection and shard id in the form in which the store records them.
std::string ShardData::place() const {
    return options_.registry ? options_.registry->place_of(options_.id) : std::string();
}

Status ShardData::check_place() const {
    QD_ASSIGN(const auto row, required_row(*store_, kPlaceKey));
    QD_ASSIGN(const auto found, unseal_row(row, kPlaceKey));
    if (found == place()) return {};
    return Error{ErrorCode::kChecksum,
                 fmt::format("the directory holds shard `{}` instead of `{}`", found, place())};
}

Result<bool> ShardData::prepare_directory(bool must_exist) {
    if (must_exist && !storage::file_exists(options_.directory)) {
        return Error{ErrorCode::kChecksum, "the shard directory is missing"};
    }
    std::error_code error;
    if (std::filesystem::is_regular_file(options_.directory, error))
        return Error{ErrorCode::kChecksum, "the shard's path is a file, not a directory"};
    QD_TRY(storage::create_directories_durably(options_.directory));
    auto opened = DurableWatermark::open(path_of(kDurableWatermarkFile));
    if (opened.ok()) {
        watermark_ = std::move(opened).value();
    } else if (opened.error().code != ErrorCode::kNotFound) {
        return std::move(opened).error();
    }
    const bool creating = storage::file_exists(path_of(kCreatingFile));
    if (watermark_ != nullptr) {
        if (!creating) return false;
        // Creation was interrupted just before its last step.
        QD_TRY(storage::remove_file(path_of(kCreatingFile)));
        QD_TRY(storage::sync_directory(options_.directory));
        return false;
    }
    const bool found = storage::file_exists(path_of(kStoreDirectory)) ||
                       storage::file_exists(path_of(kSegmentsDirectory));
    if (must_exist || (!creating && found)) {
        return Error{ErrorCode::kChecksum, "the durable watermark is missing"};
    }
    // Write the marker first, because a power loss may leave any subset of the files created next.
    QD_TRY(storage::write_file_durably(path_of(kCreatingFile), ""));
    QD_TRY(storage::remove_tree(path_of(kStoreDirectory)));
    QD_TRY(storage::remove_tree(path_of(kSegmentsDirectory)));
    return true;
}

segment::SegmentOptions ShardData::segment_options(std::uint32_t number) const {
    segment::SegmentOptions options;
    options.directory = segment_directory(number);
    options.number = number;
    options.store = store_.get();
    const auto current = schema();
    options.config = current.config;
    options.schema = current.fields;
    options.defer_payload_load = true;
    return options;
}

ShardSchema ShardData::schema() const {
    const std::lock_guard lock(mutex_);
    return schema_;
}

std::uint64_t ShardData::schema_version() const {
    const std::lock_guard lock(mutex_);
    return schema_version_;
}

void ShardData::set_schema(ShardSchema schema) {
    const std::lock_guard lock(mutex_);
    schema_ = std::move(schema);
    ++schema_version_;
}

Status ShardData::fault_point_step(std::string_view name) const {
    log_debug("shard", "step", "directory={} name={} collection={} shard={}", options_.directory,
              name, options_.collection, options_.id.value);
    if (fault_point(name)) return Error{ErrorCode::kIo, fmt::format("fault: {}", name)};
    return {};
}

std::string ShardData::segment_directory(std::uint32_t number) const {
    return fmt::format("{}/{}/{}", options_.directory, kSegmentsDirectory, number);
}

std::shared_ptr<segment::Segment> ShardData::adopt(
    std::unique_ptr<segment::Segment> segment) const {
    // The deleter lives as long as any weak pointer, so it must release the store explicitly.
    auto store = store_;
    return {segment.release(), [store](segment::Segment* owned) mutable {
                std::default_delete<segment::Segment>()(owned);
                store.reset();
            }};
}

Status ShardData::create() {
    identity_ = Random::entropy();
    QD_TRY(storage::create_directories_durably(segment_directory(kFirstSegment)));
    QD_ASSIGN(auto segment, segment::Segment::create(segment_options(kFirstSegment)));
    QD_ASSIGN(const auto manifest, segment->checkpoint());
    storage::WriteBatch batch;
    batch.put(kMetaFamily, kFormatKey, encode_format({kShardFormatVersion, identity_}));
    batch.put(kMetaFamily, kPlaceKey, seal_row(place()));
    batch.put(kMetaFamily, kAppliedKey, encode_applied({}, identity_));
    batch.put(kMetaFamily, kManifestKey, encode_manifest(manifest));
    if (fault_point("shard.create.batch")) return Error{ErrorCode::kIo, "fault"};
    QD_TRY(store_->write(batch, storage::Sync::kSync));
    if (fault_point("shard.create.mark")) return Error{ErrorCode::kIo, "fault"};
    QD_ASSIGN(watermark_,
              DurableWatermark::create(
                  fmt::format("{}/{}", options_.directory, kDurableWatermarkFile), identity_));
    // From now on, a missing watermark is corruption.
    QD_TRY(storage::remove_file(path_of(kCreatingFile)));
    QD_TRY(storage::sync_directory(options_.directory));
    QD_ASSIGN(log_, OperationLog::open(*store_, identity_, OpSeq(0)));
    set_segment(adopt(std::move(segment)), manifest);
    return {};
}

Status ShardData::recover() {
    QD_ASSIGN(const auto format, required_row(*store_, kFormatKey));
    QD_ASSIGN(const auto decoded, decode_format(format));
    identity_ = decoded.identity;
    if (!options_.relocated) QD_TRY(check_place());
    QD_ASSIGN(const auto row, required_row(*store_, kAppliedKey));
    QD_ASSIGN(current_.applied, decode_applied(row, identity_));
    if (watermark_->identity() != identity_) {
        return Error{ErrorCode::kChecksum, "the durable watermark belongs to another shard"};
    }
    QD_TRY(recover_segment(!options_.verifies_log));
    if (store_->iterate(segment::kSlotsFamily)->valid()) sign_wal();
    auto replayed = replay_log();
    const auto saved = current_.segment->points_file_seq();
    if (!replayed.ok() && saved && *saved < current_.manifest.covered) {
        // The corruption may be in an old part of the log that only the saved point table needs.
        log_warn("shard", "point_table_discarded", "{} error={:?}", log_fields(),
                 describe(replayed.error()));
        QD_TRY(recover_segment(false));
        replayed = replay_log();
    }
    QD_TRY(replayed);
    const auto last = log_->last().seq;
    if (last < watermark_->position().seq) {
        return Error{ErrorCode::kChecksum,
                     fmt::format("the store ends at operation {}, but {} was durable", last.value,
                                 watermark_->position().seq.value)};
    }
    if (!options_.replicated) QD_TRY(apply_unapplied());
    QD_TRY(storage::remove_file(path_of(kNeedsVerificationFile)));
    return remove_leftovers();
}

void ShardData::require_verification() const {
    ignore_result(storage::write_file_durably(path_of(kNeedsVerificationFile), ""),
                  "otherwise the corruption is detected again a little later");
}

std::optional<std::string> ShardData::find_missing_file() const {
    if (const auto name = storage::find_missing_file(*store_))
        return fmt::format("{}/{}", kStoreDirectory, *name);
    const auto required = [this] {
        const std::lock_guard lock(mutex_);
        const auto segment = fmt::format("{}/{}", kSegmentsDirectory, current_.manifest.number);
        std::vector<std::string> names{std::string(kDurableWatermarkFile), segment};
        for (const auto& file : current_.manifest.files) {
            if (file.name.starts_with("vec-")) names.push_back(segment + "/" + file.name);
        }
        return names;
    };
    for (const auto& name : required()) {
        std::error_code error;
        if (std::filesystem::exists(path_of(name), error) || error) continue;
        // A checkpoint or a vacuum may have replaced the file since it was listed.
        const auto still_required = required();
        if (std::find(still_required.begin(), still_required.end(), name) != still_required.end())
            return name;
    }
    return std::nullopt;
}

/// Writes the shard's identity to the WAL. Call it before recovery erases anything, because a WAL
/// that contains only erasures could not be distinguished from that of another shard.
void ShardData::sign_wal() {
    const auto format = store_->get(kMetaFamily, kFormatKey);
    if (!format.ok() || !*format) return;
    storage::WriteBatch batch;
    batch.put(kMetaFamily, kFormatKey, **format);
    ignore_result(store_->write(batch, storage::Sync::kNoSync), "the erasure fails too");
}

Status ShardData::recover_segment(bool with_points_file) {
    QD_ASSIGN(const auto manifest, read_manifest(*store_));
    if (manifest.covered > current_.applied.seq) {
        return Error{ErrorCode::kChecksum, "the checkpoint is ahead of the store"};
    }
    if (options_.verifies_vectors || storage::file_exists(path_of(kNeedsVerificationFile))) {
        QD_TRY(segment::Segment::verify(segment_directory(manifest.number), manifest,
                                        [] { return Status(); }));
    }
    auto options = segment_options(manifest.number);
    options.log_first = OpSeq(UINT64_MAX);
    if (with_points_file) {
        const auto log = store_->iterate(segment::kLogFamily);
        options.log_first = next(manifest.covered);
        if (log->valid()) {
            QD_ASSIGN(options.log_first, seq_of_log_key(log->key()));
        }
    }
    QD_ASSIGN(auto segment, segment::Segment::open(std::move(options), manifest));
    set_segment(adopt(std::move(segment)), manifest);
    return {};
}

/// Opens the log, and replays the operations applied after the checkpoint or the saved point table.
Status ShardData::replay_log() {
    const auto covered = current_.segment->points_file_seq().value_or(current_.manifest.covered);
    const auto applied = current_.applied.seq;
    const auto replay = [&](const LogRecordView& record) -> Status {
        const auto seq = record.position.seq;
        if (seq <= covered || seq > applied) return {};
        QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
        return current_.segment->replay(seq, mutation);
    };
    QD_ASSIGN(log_, OperationLog::open(*store_, identity_, applied, SystemClock::instance(),
                                       {options_.verifies_log ? OpSeq(0) : covered, replay}));
    if (covered < applied && log_->first() > next(covered)) {
        return Error{ErrorCode::kChecksum,
                     fmt::format("the operation log starts at {}, but the checkpoint ends at {}",
                                 log_->first().value, covered.value)};
    }
    return current_.segment->finish_replay(applied);
}

/// A standalone shard treats every appended entry as committed.
Status ShardData::apply_unapplied() {
    while (current_.applied.seq < log_->last().seq) {
        QD_ASSIGN(const auto records, log_->read_from(next(current_.applied.seq), kReplayBytes));
        storage::WriteBatch batch;
        for (const auto& record : records) {
            QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
            QD_TRY(current_.segment->stage(record.position.seq, mutation, batch));
            current_.applied = record.position;
        }
        batch.put(kMetaFamily, kAppliedKey, encode_applied(current_.applied, identity_));
        QD_TRY(store_->write(batch, storage::Sync::kSync));
        current_.segment->publish(current_.applied.seq);
        log_->set_applied(current_.applied.seq);
    }
    return {};
}

Result<std::vector<std::uint32_t>> ShardData::segment_numbers() const {
    const auto path = path_of(kSegmentsDirectory);
    std::vector<std::uint32_t> numbers;
    std::error_code error;
    std::filesystem::directory_iterator entries(path, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto name = entries->path().filename().string();
        std::uint32_t number = 0;
        const auto [end, failed] = std::from_chars(name.data(), name.data() + name.size(), number);
        if (failed == std::errc() && end == name.data() + name.size()) numbers.push_back(number);
    }
    if (error) return storage::file_error(error.value(), "cannot list", path);
    return numbers;
}

/// The rows go first, because the next open finds them only by the directory.
Status ShardData::remove_segment(std::uint32_t number, storage::Sync sync) const {
    storage::WriteBatch batch;
    segment::Segment::erase_keys(number, batch);
    QD_TRY(store_->write(batch, sync));
    return storage::remove_tree(segment_directory(number));
}

/// Removes the segments that an interrupted vacuum left behind, before or after its switch.
Status ShardData::remove_leftovers() {
    const auto numbers = segment_numbers();
    if (!numbers.ok()) return {};  // the next open tries again
    for (const auto number : *numbers) {
        if (number == current_.manifest.number) continue;
        sign_wal();
        QD_TRY(remove_segment(number, storage::Sync::kNoSync));
        log_info("shard", "stale_segment_removed", "{} segment={}", log_fields(), number);
    }
    return {};
}

std::shared_ptr<segment::Segment> ShardData::segment() const {
    const std::lock_guard lock(mutex_);
    return current_.segment;
}

std::uint32_t ShardData::segment_number() const {
    const std::lock_guard lock(mutex_);
    return current_.manifest.number;
}

OpSeq ShardData::covered() const {
    const std::lock_guard lock(mutex_);
    return current_.manifest.covered;
}

LogPosition ShardData::applied() const {
    const std::lock_guard lock(mutex_);
    return current_.applied;
}

void ShardData::set_applied(LogPosition applied) {
    const std::lock_guard lock(mutex_);
    current_.applied = applied;
}

bool ShardData::is_durable(const segment::SegmentManifest& manifest) const {
    const std::lock_guard lock(mutex_);
    return manifest == current_.manifest && current_.applied.seq == manifest.covered &&
           watermark_->position().seq >= manifest.covered;
}

void ShardData::set_segment(std::shared_ptr<segment::Segment> segment,
                            const segment::SegmentManifest& manifest) {
    const std::lock_guard lock(mutex_);
    current_.segment.swap(segment);  // the old one is destroyed outside the lock
    current_.manifest = manifest;
}

}  // namespace qdrantd::shard
