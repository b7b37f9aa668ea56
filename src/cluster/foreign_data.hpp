// SPDX-License-Identifier: Apache-2.0
// Detects collections that a Qdrant server, or the local mode of its Python client, left in the
// storage directory. They are neither read nor changed, but the operator must be told about them.
// Thread safety: free functions.
// Errors: an unreadable directory is treated as empty.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

struct ForeignData {
    std::string writer;
    std::vector<std::string> collections;  // sorted
    bool operator==(const ForeignData&) const = default;
};

std::vector<ForeignData> find_foreign_data(const std::string& storage_path);
/// Logs a warning, with advice, for each program whose data is present.
void warn_of_foreign_data(const std::string& storage_path);
/// Fails if the directory was written by a version that kept its collections in a `catalog`
/// database.
Status reject_legacy_storage(const std::string& directory);

}  // namespace qdrantd::cluster
