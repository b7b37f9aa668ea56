// SPDX-License-Identifier: Apache-2.0
// The kinds of files that points are read from. Thread safety and errors: as of RecordSource.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cli/formats/npy_file.hpp"
#include "cli/io/input_file.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/formats/record_source.hpp"

namespace qdrantd::cli {

struct TextFile {
    std::shared_ptr<InputFile> input;  // which `text` reads
    TextInput text;
};
Result<TextFile> open_text(const std::string& path, const std::string& encoding);

struct NpyFile {
    std::shared_ptr<InputFile> input;
    std::shared_ptr<NpyReader> reader;
};

/// The id of a record whose file gives none: its number where the hints say so, else made from what
/// it holds, so that a record that comes again is the same point.
ImportedId record_id(std::string_view content, std::uint64_t record, const InputHints& hints);

/// `vectors`: where they are in a file of their own, in the same order.
Result<std::unique_ptr<RecordSource>> json_records(TextFile file, const InputHints& hints,
                                                   NpyFile vectors = {});
/// Reads the file twice: what its columns hold is known only at its end. `name`: for messages.
Result<std::unique_ptr<RecordSource>> csv_records(const std::string& path, const std::string& name,
                                                  const InputHints& hints,
                                                  NpyFile vectors = {});
std::unique_ptr<RecordSource> npy_records(NpyFile file, const InputHints& hints);

}  // namespace qdrantd::cli
