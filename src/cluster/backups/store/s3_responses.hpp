// SPDX-License-Identifier: Apache-2.0
// What an object store of the kind of Amazon S3 answers, read out of its XML: lists and errors.
// Also how it wants names written. Thread safety: pure functions. Errors: kFormat for what is no
// such list; an error that does not read is empty.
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
    std::string next;            // what asks for the rest; empty: that was all
};
/// A key outside `prefix` is an error, because skipping it could hide stored backups.
Result<S3ListPage> parse_s3_list(std::string_view xml, std::string_view prefix);

struct S3Error {
    std::string code, message;
};
/// Nothing else of the answer, which may tell keys.
S3Error parse_s3_error(std::string_view xml);
/// For example `status 403, AccessDenied: Access Denied`.
std::string s3_failure_text(long status, const S3Error& error);

/// The decoded text of the first element with this name and no attributes.
std::optional<std::string> xml_text(std::string_view xml, std::string_view name);

/// Letters, digits and `-._~` stay; `/` does where `path`.
std::string percent_encoded(std::string_view text, bool path);

}  // namespace qdrantd::cluster
