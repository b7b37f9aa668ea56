// SPDX-License-Identifier: Apache-2.0
// Reads points from a file, one record at a time.
// How to use: open_records() detects the format; then call next() until it returns false.
// Thread safety: not thread-safe.
// Errors: kFormat means that only this record is invalid, and next() continues after it. Any other
// error is fatal.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/formats/column_profile.hpp"

namespace qdrantd::cli {

struct Record {
    std::string json;        // `{"id":…,"vector":…,"payload":{…}}`
    std::string shard_key;   // JSON; empty: none
    std::uint64_t line = 0;  // the first line, or the zero-based row of a NumPy array
};

/// Options that describe the input. Empty fields are detected from the file.
struct InputHints {
    std::string encoding;
    std::string id;                         // column or field
    std::optional<std::uint64_t> first_id;  // numbers the records that have no ID
    std::string vector;                     // column or field; `dim_*` selects numbered columns
    std::string text;                       // column or field for the server to embed
    std::string model;                      // the model that embeds `text`
    std::string vector_name;                // the target vector; empty: the unnamed vector
    std::string payload;                    // the payload file for a NumPy array
    std::optional<char> separator;
    std::vector<std::string> columns;
    DecimalSeparator decimal = DecimalSeparator::kUnknown;
};

class RecordSource {
  public:
    virtual ~RecordSource() = default;
    virtual Result<bool> next(Record& record) = 0;
    /// The fraction of the file that was read (0 to 1), or a negative value if it is unknown.
    [[nodiscard]] virtual double fraction() const = 0;
    /// Returns `line` or `row`, for messages.
    [[nodiscard]] virtual std::string_view place() const { return "line"; }
    /// Whether IDs default to row numbers, which may collide with existing points.
    [[nodiscard]] virtual bool uses_row_numbers_as_ids() const { return false; }
    /// Returns the spec of the collection that the file was exported from, or "" if it is unknown.
    [[nodiscard]] virtual std::string collection() const { return {}; }
};

/// The path `-` means standard input.
Result<std::unique_ptr<RecordSource>> open_records(const std::string& path,
                                                   const InputHints& hints);

}  // namespace qdrantd::cli
