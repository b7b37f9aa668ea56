// SPDX-License-Identifier: Apache-2.0
// Parses the XML listings and errors of S3-compatible object stores, and percent-encodes names.
// Thread safety: pure functions.
// Errors: kFormat for a malformed listing. A malformed error document yields empty fields.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

struct S3ListPage {
    std::map<std::string, std::uint64_t> sizes;  // by key; without archived objects
    std::uint64_t archived = 0;  // objects that cannot be read until they are restored
    std::string next;            // the continuation token; empty on the last page
};
/// A key outside `prefix` is an error, because skipping it could hide stored backups.
Result<S3ListPage> parse_s3_list(std::string_view xml, std::string_view prefix);

struct S3Error {
    std::string code, message;
};
/// Extracts only the code and the message, because the rest of the response may reveal keys.
S3Error parse_s3_error(std::string_view xml);
/// For example `status 403, AccessDenied: Access Denied`.
std::string s3_failure_text(long status, const S3Error& error);

/// The decoded text of the first element with this name and no attributes.
std::optional<std::string> xml_text(std::string_view xml, std::string_view name);

/// Encodes everything except letters, digits and `-._~`. With `path`, `/` is also preserved.
std::string percent_encoded(std::string_view text, bool path);

}  // namespace qdrantd::cluster
