// SPDX-License-Identifier: Apache-2.0
// The RecordSource implementations for each file format.
// Thread safety and errors: see RecordSource.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cli/formats/npy_file.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/formats/record_source.hpp"
#include "cli/io/input_file.hpp"

namespace qdrantd::cli {

struct TextFile {
    std::shared_ptr<InputFile> input;  // the file that `text` reads
    TextInput text;
};
Result<TextFile> open_text(const std::string& path, const std::string& encoding);

struct NpyFile {
    std::shared_ptr<InputFile> input;
    std::shared_ptr<NpyReader> reader;
};

/// Returns the ID for a record that has none. With `first_id` it is sequential. Otherwise it is
/// derived from the content, so that importing the same record again updates the same point.
ImportedId record_id(std::string_view content, std::uint64_t record, const InputHints& hints);

/// `vectors` is set if the vectors are in a separate file, in the same order.
Result<std::unique_ptr<RecordSource>> json_records(TextFile file, const InputHints& hints,
                                                   NpyFile vectors = {});
/// Reads the file twice, because column types depend on all rows. `name` is used in messages.
Result<std::unique_ptr<RecordSource>> csv_records(const std::string& path, const std::string& name,
                                                  const InputHints& hints, NpyFile vectors = {});
std::unique_ptr<RecordSource> npy_records(NpyFile file, const InputHints& hints);

}  // namespace qdrantd::cli
