// SPDX-License-Identifier: Apache-2.0
// Finds what a file is by how it begins, whatever it is called.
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

struct Begun {
    std::shared_ptr<InputFile> input;
    std::string beginning;

    /// The beginning, then what follows it.
    [[nodiscard]] TextInput::ByteSource bytes() const {
        return [file = input, first = beginning](std::string& out) mutable -> Result<bool> {
            if (first.empty()) return file->read(out, kReadBytes);
            out += std::exchange(first, {});
            return true;
        };
    }
};

Result<Begun> open_begun(const std::string& path) {
    QD_ASSIGN(auto input, InputFile::open(path));
    Begun begun{std::make_shared<InputFile>(std::move(input)), {}};
    QD_ASSIGN(const bool some, begun.input->read(begun.beginning, kReadBytes));
    if (some) return begun;
    return Error{ErrorCode::kBadInput, "the file is empty"};
}

/// Formats that people have, and this program does not read: what to do instead.
Status refuse_others(std::string_view beginning, const std::string& path) {
    if (beginning.starts_with("PAR1")) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("Parquet is not read. With Python's pandas this makes JSON lines of "
                        "it:\n  python3 -c \"import pandas; pandas.read_parquet('{}')"
                        ".to_json('points.jsonl', orient='records', lines=True)\"",
                        path)};
    }
    if (beginning.starts_with("PK\x03\x04"))
        return Error{ErrorCode::kBadInput,
                     "this is a spreadsheet or an archive; save the table as CSV"};
    if (beginning.starts_with("\x89HDF"))
        return Error{ErrorCode::kBadInput, "HDF5 is not read; save the vectors with numpy.save()"};
    return {};
}

/// Begins as JSON does, also in UTF-16.
bool begins_as_json(std::string_view beginning) {
    for (const char c : beginning.substr(0, 1000)) {
        if (c == '{' || c == '[') return true;
        if (std::string_view(" \t\r\n\0\xEF\xBB\xBF\xFF\xFE", 10).find(c) == std::string_view::npos)
            return false;
    }
    return false;
}

/// A file without a name that has all that comes: a table is read twice.
Result<std::string> keep(const Begun& begun) {
    const auto directory = std::filesystem::temp_directory_path().string();
    const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    const auto fail = [&] {
        return Error{ErrorCode::kIo, fmt::format("{}: {}", directory, std::strerror(errno))};
    };
    if (file < 0) return fail();
    const auto bytes = begun.bytes();
    for (std::string piece;; piece.clear()) {
        QD_ASSIGN(const bool more, bytes(piece));
        if (!more) break;
        for (std::size_t done = 0; done < piece.size();) {
            const auto n = ::write(file, piece.data() + done, piece.size() - done);
            if (n < 0 && errno != EINTR) return fail();
            done += n < 0 ? 0 : static_cast<std::size_t>(n);
        }
    }
    return fmt::format("/proc/self/fd/{}", file);
}

/// `vectors.npy` may have its payloads in `vectors.payload.jsonl`, where `export` writes them, in
/// `vectors.jsonl` or `vectors.csv`.
std::string payload_beside(const std::string& path) {
    for (const auto* ending :
         {".payload.jsonl", ".jsonl", ".jsonl.gz", ".json", ".csv", ".csv.gz"}) {
        auto beside = std::filesystem::path(path).replace_extension(ending);
        std::error_code code;
        if (std::filesystem::exists(beside, code)) return beside.string();
    }
    return {};
}

Result<std::unique_ptr<RecordSource>> open_array(const std::string& path, const Begun& begun,
                                                 const InputHints& hints) {
    QD_ASSIGN(auto reader, NpyReader::open(begun.bytes()));
    NpyFile vectors{begun.input, std::make_shared<NpyReader>(std::move(reader))};
    const auto payload = hints.payload.empty() ? payload_beside(path) : hints.payload;
    if (payload.empty()) return npy_records(std::move(vectors), hints);
    QD_ASSIGN(const auto beside, open_begun(payload));
    if (!begins_as_json(beside.beginning))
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

ImportedId record_id(std::string_view content, std::uint64_t record,
                         const InputHints& hints) {
    if (hints.first_id) return {fmt::format("{}", *hints.first_id + record), false};
    return {fmt::format("\"{}\"", uuid_v5(content)), false};
}

Result<std::unique_ptr<RecordSource>> open_records(const std::string& path,
                                                   const InputHints& hints) {
    QD_ASSIGN(const auto begun, open_begun(path));
    const std::string_view beginning = begun.beginning;
    QD_TRY(refuse_others(beginning, path));
    if (beginning.starts_with(kNpyMagic)) return open_array(path, begun, hints);
    if (begins_as_json(beginning)) {
        return json_records(TextFile{begun.input, TextInput(begun.bytes(), hints.encoding)}, hints);
    }
    std::error_code code;
    if (std::filesystem::is_regular_file(path, code)) return csv_records(path, path, hints);
    QD_ASSIGN(const auto kept, keep(begun));
    return csv_records(kept, "standard input", hints);
}

}  // namespace qdrantd::cli
