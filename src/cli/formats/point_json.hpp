// SPDX-License-Identifier: Apache-2.0
// A point as JSON, put together from what a file has. Thread safety: pure functions; a builder has
// one user. Errors: kFormat, naming the field.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// An id as the server takes it. Text that is neither a number nor a UUID gives a UUID made from
/// it, the same each time.
struct ImportedId {
    std::string json;
    bool made = false;  // from a text, which is worth keeping
};
ImportedId imported_id(std::string_view text);
/// Of version 5, as Python's uuid.uuid5(uuid.NAMESPACE_OID, text).
std::string uuid_v5(std::string_view text);

/// Members of a point in their order: id, vector, payload. Values are JSON.
class PointJsonBuilder {
  public:
    PointJsonBuilder(std::string& out, std::string_view id);
    /// `name`: of a named vector.
    void vector(std::string_view json, std::string_view name);
    /// Key as plain text.
    void payload(std::string_view key, std::string_view json);
    /// All of it.
    void raw_payload(std::string_view json);
    void done();

  private:
    std::string& out_;
    bool payload_open_ = false;
};

/// `{"text":…,"model":…}`, which the server makes a vector of.
std::string document_json(std::string_view text, std::string_view model);

/// Whether people call the column of ids, or of vectors, so.
bool is_id_column(std::string_view column);
bool is_vector_column(std::string_view column);

}  // namespace qdrantd::cli
