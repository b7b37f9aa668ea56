// SPDX-License-Identifier: Apache-2.0
// Derives the URLs of an S3 bucket from its settings.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/cluster/transfer/s3_target.hpp>

namespace qdrantd::cluster {

/// Ends with a slash, so that an encoded key can be appended.
std::string s3_bucket_url(const S3Target& target);
/// Empty, or ending with a slash. Leading slashes and `.` segments are removed.
std::string s3_key_prefix(std::string_view configured);

}  // namespace qdrantd::cluster
