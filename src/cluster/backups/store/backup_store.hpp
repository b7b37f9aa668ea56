// SPDX-License-Identifier: Apache-2.0
// Where backups are kept: small whole values under keys such as `objects/ab/cdef`. How to use:
// open_store() by the settings. Thread safety: all methods; they block on a disk or the network.
// Ownership: owned by who opened it. Errors: kNotFound for a missing key; kUnavailable, kTimeout
// where a later try may succeed; messages name the target, never its keys. Invariants: a value is
// there whole or not at all, and durable once put() returned.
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
    /// Replaces what is there.
    virtual Status put(const std::string& key, std::string_view bytes) = 0;
    virtual Result<std::string> get(const std::string& key) = 0;
    /// Fine when it is not there.
    virtual Status remove(const std::string& key) = 0;
    /// The keys that begin with `prefix`, which ends with a slash, and their sizes.
    virtual Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) = 0;
    /// For messages.
    [[nodiscard]] virtual std::string name() const = 0;
};

/// `check_cancelled` is asked while the network is waited for; its error ends a call.
std::unique_ptr<BackupStore> open_store(const BackupOptions& options,
                                        std::function<Status()> check_cancelled);
std::unique_ptr<BackupStore> make_directory_store(std::string directory);
std::unique_ptr<BackupStore> make_s3_store(S3Target target, std::function<Status()> check_cancelled);

}  // namespace qdrantd::cluster
