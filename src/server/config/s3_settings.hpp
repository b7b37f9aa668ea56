// SPDX-License-Identifier: Apache-2.0
// Reads and validates the settings of an S3 bucket. Thread safety: that of the reader.
// Errors: collected by the reader; they never quote a credential.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/cluster/backups/s3_target.hpp>

#include "server/config/settings_reader.hpp"

namespace qdrantd {

/// Reads the keys below `section`. Returns nothing if no bucket is set. `trust` is left empty.
std::optional<cluster::S3Target> read_s3_target(SettingsReader& in, const std::string& section);

}  // namespace qdrantd
