// SPDX-License-Identifier: Apache-2.0
// Stores snapshots in an S3 bucket, which several peers and other programs may share. Only objects
// that are named like snapshots, directly in the directory of a scope, are ever read or deleted.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/transfer/object_store.hpp>

#include "cluster/snapshots/snapshot_store.hpp"

namespace qdrantd::cluster {

namespace {

/// Qdrant responds to every failure of the bucket with 500.
template <typename T>
Result<T> as_bucket_result(Result<T> result) {
    if (!result.ok() && result.error().code != ErrorCode::kInsufficientStorage)
        result.error().code = ErrorCode::kInternal;
    return result;
}

/// Serves the small sequential reads of one download from one buffered part of the object.
class BufferedObjectReader {
  public:
    BufferedObjectReader(S3Bucket& bucket, std::string key, std::uint64_t size)
        : bucket_(&bucket), key_(std::move(key)), size_(size) {}

    Status operator()(std::uint64_t offset, std::string& out) {
        if (offset < begin_ || offset + out.size() > begin_ + buffer_.size()) {
            const auto bytes =
                std::max<std::uint64_t>(out.size(), std::min(kS3PartBytes, size_ - offset));
            QD_ASSIGN(buffer_, bucket_->get_range(key_, offset, bytes));
            begin_ = offset;
        }
        buffer_.copy(out.data(), out.size(), offset - begin_);
        return {};
    }

  private:
    S3Bucket* bucket_;
    std::string key_;
    std::uint64_t size_;
    std::uint64_t begin_ = 0;
    std::string buffer_;
};

class S3SnapshotStore final : public SnapshotStore {
  public:
    explicit S3SnapshotStore(std::unique_ptr<S3Bucket> bucket) : bucket_(std::move(bucket)) {}

    Result<std::vector<SnapshotDescription>> list(const SnapshotScope& scope) override {
        QD_ASSIGN(const auto directory, snapshot_directory_of(scope));
        QD_ASSIGN(const auto objects, as_bucket_result(bucket_->list_level(directory)));
        std::vector<SnapshotDescription> snapshots;
        for (const auto& [key, object] : objects) {
            const auto name = key.substr(directory.size());
            if (!is_listed_snapshot_name(name)) continue;
            // Qdrant stores no checksums in a bucket.
            const auto sum = objects.find(key + kSnapshotChecksumSuffix);
            const bool has_sum =
                sum != objects.end() && sum->second.bytes <= kSnapshotChecksumBytesMax;
            snapshots.push_back(describe_snapshot(
                stored(name, object), has_sum ? bucket_->get(sum->first) : std::string()));
        }
        return snapshots;
    }

    Result<StoredSnapshot> find(const SnapshotScope& scope, const std::string& name) override {
        QD_ASSIGN(const auto key, key_of(scope, name));
        QD_ASSIGN(const auto objects, as_bucket_result(bucket_->list_level(key)));
        const auto object = objects.find(key);
        if (object == objects.end()) return snapshot_not_found(name);
        auto snapshot = stored(name, object->second);
        snapshot.read = BufferedObjectReader(*bucket_, key, snapshot.size);
        return snapshot;
    }

    Status remove(const SnapshotScope& scope, const std::string& name) override {
        QD_TRY(find(scope, name));
        QD_ASSIGN(const auto key, key_of(scope, name));
        QD_TRY(as_bucket_result(bucket_->remove(key)));
        return as_bucket_result(bucket_->remove(key + kSnapshotChecksumSuffix));
    }

    Result<std::string> local_file(const SnapshotScope& scope, const std::string& name,
                                   const TempPath& download, const SnapshotJob& job) override {
        QD_ASSIGN(const auto snapshot, find(scope, name));
        QD_ASSIGN(const auto key, key_of(scope, name));
        QD_TRY(as_bucket_result(
            bucket_->download(key, download.path(), snapshot.size, {job.check_cancelled})));
        return download.path();
    }

    Status keep_upload(const SnapshotScope&, const UploadedSnapshot&, const SnapshotJob&) override {
        return {};
    }

  private:
    /// The names of shard snapshots and full snapshots are the same on all peers, so a conditional
    /// write of the checksum reserves the name. The listing covers snapshots without a checksum and
    /// stores without such writes; it may fail, because creating needs no right to list.
    Result<bool> try_add(const SnapshotScope& scope, const std::string& name,
                         const PackedArchive& archive, const SnapshotJob& job) override {
        QD_ASSIGN(const auto key, key_of(scope, name));
        const auto sum_key = key + kSnapshotChecksumSuffix;
        const auto listed = bucket_->list_level(key);
        if (listed.ok() && (listed->contains(key) || listed->contains(sum_key))) return false;
        QD_ASSIGN(const bool reserved,
                  as_bucket_result(bucket_->put_if_absent(sum_key, archive.summary.sha256)));
        if (!reserved) return false;
        const auto uploaded =
            bucket_->upload(key, archive.file.path(), archive.summary.bytes, {job.check_cancelled});
        if (uploaded.ok()) return true;
        ignore_result(bucket_->remove(sum_key), "a checksum without a snapshot is not listed");
        return as_bucket_result<bool>(uploaded.error());
    }

    static Result<std::string> key_of(const SnapshotScope& scope, const std::string& name) {
        if (!is_listed_snapshot_name(name) || !is_file_name(name)) return snapshot_not_found(name);
        QD_ASSIGN(const auto directory, snapshot_directory_of(scope));
        return directory + name;
    }

    static StoredSnapshot stored(const std::string& name, const S3Object& object) {
        return {{},
                name,
                object.bytes,
                object.modified_sec,
                fmt::format("{:x}-{:x}", object.bytes, object.modified_sec)};
    }

    const std::unique_ptr<S3Bucket> bucket_;
};

}  // namespace

std::unique_ptr<SnapshotStore> make_s3_snapshot_store(const S3Target& target,
                                                      const SnapshotWorkspace& workspace) {
    return std::make_unique<S3SnapshotStore>(
        make_s3_store(target, [&workspace] { return workspace.check_running(); }));
}

}  // namespace qdrantd::cluster
