// SPDX-License-Identifier: Apache-2.0
// Points that are read from a file, one after the other. How to use: open_records() finds what kind
// of file it is; next() until it gives false. Thread safety: none. Errors of next(): kFormat where
// this record alone is wrong, and next() goes on behind it; all else ends the file.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/formats/cell_types.hpp"

namespace qdrantd::cli {

struct Record {
    std::string json;        // `{"id":…,"vector":…,"payload":{…}}`
    std::string shard_key;   // JSON; empty: none
    std::uint64_t line = 0;  // where it begins; of arrays of numbers the row, from 0
};

/// What a file cannot say of itself. Empty: it is found.
struct InputHints {
    std::string encoding;
    std::string id;                         // column or field
    std::optional<std::uint64_t> first_id;  // of records without ids: they are counted from it on
    std::string vector;                     // column or field; `dim_*`: all columns that begin so
    std::string text;                       // column or field that the server makes the vector of
    std::string model;                      // by this model
    std::string vector_name;                // of the collection; empty: the one without a name
    std::string payload;                    // file with the payloads of an array of vectors
    std::optional<char> separator;
    std::vector<std::string> columns;
    DecimalSeparator decimal = DecimalSeparator::kUnknown;
};

class RecordSource {
  public:
    virtual ~RecordSource() = default;
    virtual Result<bool> next(Record& record) = 0;
    /// How much was read, 0 to 1; below 0 where that is not known.
    [[nodiscard]] virtual double fraction() const = 0;
    /// `line` or `row`, for messages.
    [[nodiscard]] virtual std::string_view place() const { return "line"; }
    /// Whether ids are numbers of rows that nobody asked for: they may be those of other points.
    [[nodiscard]] virtual bool uses_row_numbers_as_ids() const { return false; }
    /// The request that makes a collection like the one the file was written from; empty: not
    /// known.
    [[nodiscard]] virtual std::string collection() const { return {}; }
};

/// `path`: `-` is standard input.
Result<std::unique_ptr<RecordSource>> open_records(const std::string& path,
                                                   const InputHints& hints);

}  // namespace qdrantd::cli
