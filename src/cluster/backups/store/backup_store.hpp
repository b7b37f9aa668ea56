// SPDX-License-Identifier: Apache-2.0
// The target of backups: a store of small values under keys such as `objects/ab/cdef`.
// How to use: create the configured store with open_store().
// Thread safety: all methods; they block on the disk or the network.
// Errors: kNotFound for a missing key; kUnavailable or kTimeout if a retry may succeed. Messages
// name the target, but never its credentials.
// Invariants: put() is atomic, and the value is durable once it has returned.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/cluster/backups/backup_options.hpp>

namespace qdrantd::cluster {

class BackupStore {
  public:
    virtual ~BackupStore() = default;
    /// Replaces any existing value.
    virtual Status put(const std::string& key, std::string_view bytes) = 0;
    virtual Result<std::string> get(const std::string& key) = 0;
    /// Succeeds if the key does not exist.
    virtual Status remove(const std::string& key) = 0;
    /// The keys that begin with `prefix`, which ends with a slash, and their sizes.
    virtual Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) = 0;
    /// The name of the target, for messages.
    [[nodiscard]] virtual std::string name() const = 0;
};

/// `check_cancelled` is called during network waits, and its error aborts the operation.
std::unique_ptr<BackupStore> open_store(const BackupOptions& options,
                                        std::function<Status()> check_cancelled);
std::unique_ptr<BackupStore> make_directory_store(std::string directory);
std::unique_ptr<BackupStore> make_s3_store(S3Target target,
                                           std::function<Status()> check_cancelled);

}  // namespace qdrantd::cluster
