// SPDX-License-Identifier: Apache-2.0
// Collections of other programs in the storage folder: of a Qdrant server, or of the local mode of
// its Python client. They are neither read nor touched, but who started this server on them must
// hear of it. Thread safety: free functions. Errors: what cannot be read counts as not there.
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
/// A warning for each program whose data is there, with what to do.
void warn_of_foreign_data(const std::string& storage_path);
/// Fails for the storage of versions that kept their collections in a `catalog` database.
Status reject_legacy_storage(const std::string& directory);

}  // namespace qdrantd::cluster
