// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <simdjson.h>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {

namespace {

using namespace std::string_view_literals;

constexpr std::size_t kEncodingSampleBytes = 1024;
constexpr std::size_t kCharacterBytesMax = 4;

struct ByteOrderMark {
    std::string_view bytes, encoding;
};
// UTF-32LE must precede UTF-16LE, whose byte order mark is a prefix of its own.
constexpr std::array kByteOrderMarks = {
    ByteOrderMark{"\xEF\xBB\xBF"sv, "UTF-8"sv}, ByteOrderMark{"\xFF\xFE\0\0"sv, "UTF-32LE"sv},
    ByteOrderMark{"\0\0\xFE\xFF"sv, "UTF-32BE"sv}, ByteOrderMark{"\xFF\xFE"sv, "UTF-16LE"sv},
    ByteOrderMark{"\xFE\xFF"sv, "UTF-16BE"sv}};

/// Detects UTF-16 without a byte order mark: every Latin letter has a zero byte.
std::string_view utf16_by_zeros(std::string_view bytes) {
    std::array<std::size_t, 2> zeros{};
    for (std::size_t i = 0; i < bytes.size(); ++i)
        zeros[i % 2] += bytes[i] == '\0' ? 1U : 0U;
    const auto threshold = bytes.size() / 5;  // two in five characters
    if (zeros[1] > threshold && zeros[0] == 0) return "UTF-16LE";
    if (zeros[0] > threshold && zeros[1] == 0) return "UTF-16BE";
    return {};
}

bool is_ascii(std::string_view text) {
    return std::none_of(text.begin(), text.end(),
                        [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

/// Returns the length of an incomplete UTF-8 sequence at the end of the text.
std::size_t incomplete_suffix(std::string_view text) {
    for (std::size_t back = 1; back <= std::min(kCharacterBytesMax, text.size()); ++back) {
        const auto byte = static_cast<unsigned char>(text[text.size() - back]);
        if (byte < 0x80) return 0;
        if (byte < 0xC0) continue;
        const std::size_t length = byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
        return back < length ? back : 0;
    }
    return 0;
}

/// Whether `text` has a valid multi-byte UTF-8 character, which is rare in windows-1252 text.
bool has_utf8_letter(std::string_view text) {
    for (std::size_t i = 0; i + 1 < text.size(); ++i) {
        const auto head = static_cast<unsigned char>(text[i]);
        const std::size_t length = head < 0xC2 ? 0 : head < 0xE0 ? 2 : head < 0xF0 ? 3 : 0;
        if (length != 0 && simdjson::validate_utf8(text.substr(i, length))) return true;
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
    while (!ended_ && waiting_.size() < kEncodingSampleBytes) {
        QD_ASSIGN(const bool more, bytes_(waiting_));
        ended_ = !more;
    }
    std::string detected;
    for (const auto& mark : kByteOrderMarks) {
        if (!waiting_.starts_with(mark.bytes)) continue;
        waiting_.erase(0, mark.bytes.size());
        detected = mark.encoding;
        break;
    }
    if (detected.empty())
        detected = utf16_by_zeros(std::string_view(waiting_).substr(0, kEncodingSampleBytes));
    if (encoding_.empty()) encoding_ = detected;
    if (encoding_.empty() || encoding_ == "UTF-8" || encoding_ == "utf-8") return {};
    return convert_from(encoding_);
}

Status TextInput::take_utf8(bool last, std::string& out) {
    const auto held = last ? 0 : incomplete_suffix(waiting_);
    const auto chunk = std::string_view(waiting_).substr(0, waiting_.size() - held);
    if (simdjson::validate_utf8(chunk.data(), chunk.size())) {
        if (encoding_.empty() && !is_ascii(chunk)) encoding_ = "UTF-8";
        out += chunk;
        waiting_.erase(0, chunk.size());
        return {};
    }
    if (!encoding_.empty() || has_utf8_letter(chunk)) {
        return Error{ErrorCode::kBadInput,
                     "the text is not consistently UTF-8; specify its encoding with --encoding, "
                     "such as windows-1252"};
    }
    // All earlier text was ASCII, which is the same in both encodings.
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
