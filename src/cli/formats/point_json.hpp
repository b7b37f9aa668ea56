// SPDX-License-Identifier: Apache-2.0
// Assembles the JSON of a point from the fields of an input record.
// Thread safety: pure functions; a builder is not thread-safe.
// Errors: kFormat, which names the field.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// A point ID that the server accepts. Text that is neither an unsigned integer nor a UUID is
/// mapped to a deterministic UUID.
struct ImportedId {
    std::string json;
    bool derived = false;  // derived from text, which should be kept in the payload
};
ImportedId imported_id(std::string_view text);
/// Equivalent to Python's uuid.uuid5(uuid.NAMESPACE_OID, text).
std::string uuid_v5(std::string_view text);

/// Call the methods in the order vector, payload, done. All values are serialized JSON.
class PointJsonBuilder {
  public:
    PointJsonBuilder(std::string& out, std::string_view id);
    /// `name` is empty for the unnamed vector.
    void vector(std::string_view json, std::string_view name);
    /// Adds one payload field. `key` is not JSON-encoded.
    void payload(std::string_view key, std::string_view json);
    /// Sets the whole payload.
    void raw_payload(std::string_view json);
    void done();

  private:
    std::string& out_;
    bool payload_open_ = false;
};

/// Returns the document `{"text":…,"model":…}`, which the server embeds.
std::string document_json(std::string_view text, std::string_view model);

/// Whether `column` is a conventional name for IDs or for vectors.
bool is_id_column(std::string_view column);
bool is_vector_column(std::string_view column);

}  // namespace qdrantd::cli
