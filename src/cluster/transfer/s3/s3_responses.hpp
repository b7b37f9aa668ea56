// SPDX-License-Identifier: Apache-2.0
// Parses the XML listings and errors of S3-compatible object stores.
// Errors: kFormat for a malformed listing. A malformed error document yields empty fields.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/cluster/transfer/object_store.hpp>

namespace qdrantd::cluster {

struct S3ListPage {
    std::map<std::string, S3Object> objects;  // by key; without archived objects
    std::uint64_t archived = 0;               // objects that cannot be read until they are restored
    std::string next;                         // the continuation token; empty on the last page
};
/// A key outside `prefix` is an error, because skipping it could hide stored data.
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

}  // namespace qdrantd::cluster
