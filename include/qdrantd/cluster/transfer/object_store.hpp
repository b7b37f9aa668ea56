// SPDX-License-Identifier: Apache-2.0
// Stores of values under keys such as `objects/ab/cdef`: a shared directory, or an S3 bucket.
// Thread safety: all methods; they block on the disk or the network.
// Errors: kNotFound for a missing key; kUnavailable or kTimeout if a retry may succeed. Messages
// name the store, but never its credentials.
// Invariants: writes are atomic, and a value is durable once its write has returned.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/cluster/transfer/file_copy.hpp>
#include <qdrantd/cluster/transfer/s3_target.hpp>

namespace qdrantd::cluster {

/// For values that fit into memory.
class ObjectStore {
  public:
    virtual ~ObjectStore() = default;
    /// Replaces any existing value.
    virtual Status put(const std::string& key, std::string_view bytes) = 0;
    virtual Result<std::string> get(const std::string& key) = 0;
    /// Succeeds if the key does not exist.
    virtual Status remove(const std::string& key) = 0;
    /// The keys that begin with `prefix`, which ends with a slash, and their sizes.
    virtual Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) = 0;
    /// The name of the store, for messages.
    [[nodiscard]] virtual std::string name() const = 0;
};

struct S3Object {
    std::uint64_t bytes = 0;
    std::int64_t modified_sec = 0;  // since the Unix epoch
};

/// Also stores files of any size, as one object each.
class S3Bucket : public ObjectStore {
  public:
    /// The objects whose keys begin with `prefix` and have no slash after it.
    virtual Result<std::map<std::string, S3Object>> list_level(const std::string& prefix) = 0;
    /// Returns false if the key exists. A store without conditional writes replaces the value.
    virtual Result<bool> put_if_absent(const std::string& key, std::string_view bytes) = 0;
    /// Returns exactly that range of the object. REQUIRES: `bytes` is not 0.
    virtual Result<std::string> get_range(const std::string& key, std::uint64_t offset,
                                          std::uint64_t bytes) = 0;
    /// Uses a multipart upload for a large file, and aborts it after an error.
    virtual Status upload(const std::string& key, const std::string& path, std::uint64_t bytes,
                          const TransferContext& context) = 0;
    /// Downloads an object of that size into a new file.
    Status download(const std::string& key, const std::string& path, std::uint64_t bytes,
                    const TransferContext& context);
};

/// The size of the parts in which large objects are uploaded and downloaded.
inline constexpr std::uint64_t kS3PartBytes = std::uint64_t{8} << 20;

std::unique_ptr<ObjectStore> make_directory_store(std::string directory);
/// `check_cancelled` is called during network waits, on any thread that uses the bucket.
std::unique_ptr<S3Bucket> make_s3_store(S3Target target, CancellationCheck check_cancelled);

/// Encodes everything except letters, digits and `-._~`. With `path`, `/` is also preserved.
std::string percent_encoded(std::string_view text, bool path);

}  // namespace qdrantd::cluster
