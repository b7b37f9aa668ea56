// SPDX-License-Identifier: Apache-2.0
// Detects the format of a file from its first bytes, regardless of its name.
#include "cli/formats/record_source.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "cli/formats/file_records.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kReadBytes = std::size_t{1} << 20;

struct PeekedFile {
    std::shared_ptr<InputFile> input;
    std::string beginning;

    /// Returns a source that replays `beginning` and then reads the rest of the file.
    [[nodiscard]] TextInput::ByteSource bytes() const {
        return [file = input, first = beginning](std::string& out) mutable -> Result<bool> {
            if (first.empty()) return file->read(out, kReadBytes);
            out += std::exchange(first, {});
            return true;
        };
    }
};

Result<PeekedFile> open_and_peek(const std::string& path) {
    QD_ASSIGN(auto input, InputFile::open(path));
    PeekedFile peeked{std::make_shared<InputFile>(std::move(input)), {}};
    QD_ASSIGN(const bool has_content, peeked.input->read(peeked.beginning, kReadBytes));
    if (has_content) return peeked;
    return Error{ErrorCode::kBadInput, "the file is empty"};
}

/// Recognizes common unsupported formats, and explains how to convert them.
Status reject_unsupported(std::string_view beginning, const std::string& path) {
    if (beginning.starts_with("PAR1")) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format(
                "Parquet is not supported. Convert it to JSON Lines with pandas:\n  python3 -c "
                "\"import pandas; pandas.read_parquet('{}').to_json('points.jsonl', "
                "orient='records', lines=True)\"",
                path)};
    }
    if (beginning.starts_with("PK\x03\x04"))
        return Error{ErrorCode::kBadInput,
                     "this is a spreadsheet or an archive; save the table as CSV"};
    if (beginning.starts_with("\x89HDF"))
        return Error{ErrorCode::kBadInput,
                     "HDF5 is not supported; save the vectors with numpy.save()"};
    return {};
}

/// Whether the text starts like JSON, in UTF-8 or UTF-16.
bool begins_as_json(std::string_view beginning) {
    for (const char c : beginning.substr(0, 1000)) {
        if (c == '{' || c == '[') return true;
        if (std::string_view(" \t\r\n\0\xEF\xBB\xBF\xFF\xFE", 10).find(c) == std::string_view::npos)
            return false;
    }
    return false;
}

/// Spools a stream to an unlinked temporary file, because CSV input is read twice.
Result<std::string> spool_to_file(const PeekedFile& peeked) {
    const auto directory = std::filesystem::temp_directory_path().string();
    const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    const auto fail = [&] {
        return Error{ErrorCode::kIo, fmt::format("{}: {}", directory, std::strerror(errno))};
    };
    if (file < 0) return fail();
    const auto bytes = peeked.bytes();
    for (std::string chunk;; chunk.clear()) {
        QD_ASSIGN(const bool more, bytes(chunk));
        if (!more) break;
        for (std::size_t written = 0; written < chunk.size();) {
            const auto n = ::write(file, chunk.data() + written, chunk.size() - written);
            if (n < 0 && errno != EINTR) return fail();
            written += n < 0 ? 0 : static_cast<std::size_t>(n);
        }
    }
    return fmt::format("/proc/self/fd/{}", file);
}

/// Finds the payload file for `vectors.npy`: `vectors.payload.jsonl`, which `export` writes, or
/// else a file such as `vectors.jsonl` or `vectors.csv`.
std::string find_payload_file(const std::string& path) {
    for (const auto* extension :
         {".payload.jsonl", ".jsonl", ".jsonl.gz", ".json", ".csv", ".csv.gz"}) {
        auto candidate = std::filesystem::path(path).replace_extension(extension);
        std::error_code code;
        if (std::filesystem::exists(candidate, code)) return candidate.string();
    }
    return {};
}

Result<std::unique_ptr<RecordSource>> open_array(const std::string& path, const PeekedFile& peeked,
                                                 const InputHints& hints) {
    QD_ASSIGN(auto reader, NpyReader::open(peeked.bytes()));
    NpyFile vectors{peeked.input, std::make_shared<NpyReader>(std::move(reader))};
    const auto payload = hints.payload.empty() ? find_payload_file(path) : hints.payload;
    if (payload.empty()) return npy_records(std::move(vectors), hints);
    QD_ASSIGN(const auto payload_file, open_and_peek(payload));
    if (!begins_as_json(payload_file.beginning))
        return csv_records(payload, payload, hints, std::move(vectors));
    QD_ASSIGN(auto text, open_text(payload, hints.encoding));
    return json_records(std::move(text), hints, std::move(vectors));
}

}  // namespace

Result<TextFile> open_text(const std::string& path, const std::string& encoding) {
    QD_ASSIGN(auto input, InputFile::open(path));
    auto shared = std::make_shared<InputFile>(std::move(input));
    TextInput text([shared](std::string& out) { return shared->read(out, kReadBytes); }, encoding);
    return TextFile{std::move(shared), std::move(text)};
}

ImportedId record_id(std::string_view content, std::uint64_t record, const InputHints& hints) {
    if (hints.first_id) return {fmt::format("{}", *hints.first_id + record), false};
    return {fmt::format("\"{}\"", uuid_v5(content)), false};
}

Result<std::unique_ptr<RecordSource>> open_records(const std::string& path,
                                                   const InputHints& hints) {
    QD_ASSIGN(const auto peeked, open_and_peek(path));
    const std::string_view beginning = peeked.beginning;
    QD_TRY(reject_unsupported(beginning, path));
    if (beginning.starts_with(kNpyMagic)) return open_array(path, peeked, hints);
    if (begins_as_json(beginning)) {
        return json_records(TextFile{peeked.input, TextInput(peeked.bytes(), hints.encoding)},
                            hints);
    }
    std::error_code code;
    if (std::filesystem::is_regular_file(path, code)) return csv_records(path, path, hints);
    QD_ASSIGN(const auto spooled, spool_to_file(peeked));
    return csv_records(spooled, "standard input", hints);
}

}  // namespace qdrantd::cli
