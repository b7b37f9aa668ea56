// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <simdjson.h>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {

namespace {

using namespace std::string_view_literals;

constexpr std::size_t kBytesToLookAt = 1024;
constexpr std::size_t kCharacterBytesMax = 4;

struct Mark {
    std::string_view bytes, encoding;
};
// UTF-32LE begins as UTF-16LE does.
constexpr std::array kMarks = {Mark{"\xEF\xBB\xBF"sv, "UTF-8"sv},
                               Mark{"\xFF\xFE\0\0"sv, "UTF-32LE"sv},
                               Mark{"\0\0\xFE\xFF"sv, "UTF-32BE"sv},
                               Mark{"\xFF\xFE"sv, "UTF-16LE"sv}, Mark{"\xFE\xFF"sv, "UTF-16BE"sv}};

/// Of text without a mark: Latin letters in UTF-16 have a zero beside each.
std::string_view utf16_by_zeros(std::string_view bytes) {
    std::array<std::size_t, 2> zeros{};
    for (std::size_t i = 0; i < bytes.size(); ++i)
        zeros[i % 2] += bytes[i] == '\0' ? 1U : 0U;
    const auto most = bytes.size() / 5;  // two of five characters
    if (zeros[1] > most && zeros[0] == 0) return "UTF-16LE";
    if (zeros[0] > most && zeros[1] == 0) return "UTF-16BE";
    return {};
}

bool is_ascii(std::string_view text) {
    return std::none_of(text.begin(), text.end(),
                        [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

/// Bytes at the end that begin a character and do not end it.
std::size_t cut_character(std::string_view text) {
    for (std::size_t back = 1; back <= std::min(kCharacterBytesMax, text.size()); ++back) {
        const auto byte = static_cast<unsigned char>(text[text.size() - back]);
        if (byte < 0x80) return 0;
        if (byte < 0xC0) continue;
        const std::size_t whole = byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
        return back < whole ? back : 0;
    }
    return 0;
}

/// Whether a character of several bytes is in `text`: two of windows-1252 seldom look like one.
bool has_utf8_letter(std::string_view text) {
    for (std::size_t i = 0; i + 1 < text.size(); ++i) {
        const auto head = static_cast<unsigned char>(text[i]);
        const std::size_t whole = head < 0xC2 ? 0 : head < 0xE0 ? 2 : head < 0xF0 ? 3 : 0;
        if (whole != 0 && simdjson::validate_utf8(text.substr(i, whole))) return true;
    }
    return false;
}

}  // namespace

TextInput::TextInput(ByteSource bytes, std::string encoding)
    : bytes_(std::move(bytes)), encoding_(std::move(encoding)) {}

Status TextInput::convert_from(const std::string& encoding) {
    encoding_ = encoding;
    QD_ASSIGN(converter_, text::Utf8Converter::open(encoding));
    return {};
}

Status TextInput::start() {
    started_ = true;
    while (!ended_ && waiting_.size() < kBytesToLookAt) {
        QD_ASSIGN(const bool more, bytes_(waiting_));
        ended_ = !more;
    }
    std::string found;
    for (const auto& mark : kMarks) {
        if (!waiting_.starts_with(mark.bytes)) continue;
        waiting_.erase(0, mark.bytes.size());
        found = mark.encoding;
        break;
    }
    if (found.empty()) found = utf16_by_zeros(std::string_view(waiting_).substr(0, kBytesToLookAt));
    if (encoding_.empty()) encoding_ = found;
    if (encoding_.empty() || encoding_ == "UTF-8" || encoding_ == "utf-8") return {};
    return convert_from(encoding_);
}

Status TextInput::take_utf8(bool last, std::string& out) {
    const auto held = last ? 0 : cut_character(waiting_);
    const auto piece = std::string_view(waiting_).substr(0, waiting_.size() - held);
    if (simdjson::validate_utf8(piece.data(), piece.size())) {
        if (encoding_.empty() && !is_ascii(piece)) encoding_ = "UTF-8";
        out += piece;
        waiting_.erase(0, piece.size());
        return {};
    }
    if (!encoding_.empty() || has_utf8_letter(piece)) {
        return Error{ErrorCode::kBadInput,
                     "some of the text is UTF-8, and some is not; name its encoding "
                     "with --encoding, such as windows-1252"};
    }
    // All before was ASCII, which both have.
    return convert_from("windows-1252");
}

Result<bool> TextInput::read(std::string& out) {
    if (!started_) {
        QD_TRY(start());
    } else if (!ended_) {
        QD_ASSIGN(const bool more, bytes_(waiting_));
        ended_ = !more;
    }
    if (ended_ && waiting_.empty()) return false;
    if (!converter_) QD_TRY(take_utf8(ended_, out));
    if (!converter_) return true;
    QD_TRY(converter_->convert(waiting_, ended_, out));
    waiting_.clear();
    return true;
}

}  // namespace qdrantd::cli
