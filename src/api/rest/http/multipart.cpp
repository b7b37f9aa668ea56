// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/multipart.hpp"

#include <algorithm>
#include <cctype>

#include <fmt/core.h>

namespace qdrantd::rest {

namespace {

constexpr std::size_t kHeadersMax = 16UL * 1024;
constexpr std::size_t kBoundaryMax = 200;

Error multipart_error(std::string_view what) {
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      fmt::format("Format error in multipart body: {}", what));
}

char to_lower(char c) { return static_cast<char>(std::tolower(static_cast<unsigned char>(c))); }

bool equals_ignore_case(std::string_view a, std::string_view b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](char x, char y) { return to_lower(x) == to_lower(y); });
}

std::string_view trimmed(std::string_view text) {
    while (!text.empty() && (text.front() == ' ' || text.front() == '\t'))
        text.remove_prefix(1);
    while (!text.empty() && (text.back() == ' ' || text.back() == '\t'))
        text.remove_suffix(1);
    return text;
}

/// Returns the value of the header parameter `; name=value` or `; name="value"`.
std::optional<std::string> parameter(std::string_view header, std::string_view name) {
    auto at = header.find(';');
    while (at != std::string_view::npos) {
        header.remove_prefix(at + 1);
        const auto equals = header.find('=');
        if (equals == std::string_view::npos) return std::nullopt;
        const bool is_named = equals_ignore_case(trimmed(header.substr(0, equals)), name);
        header.remove_prefix(equals + 1);
        std::string value;
        std::size_t used = 0;
        if (!header.empty() && header.front() == '"') {
            for (used = 1; used < header.size() && header[used] != '"'; ++used) {
                if (header[used] == '\\' && used + 1 < header.size()) ++used;
                value.push_back(header[used]);
            }
        } else {
            used = std::min(header.find(';'), header.size());
            value = std::string(trimmed(header.substr(0, used)));
        }
        if (is_named) return value;
        at = header.find(';', used);
    }
    return std::nullopt;
}

}  // namespace

std::optional<std::string> multipart_boundary(std::string_view content_type) {
    const auto kind = trimmed(content_type.substr(0, content_type.find(';')));
    if (!equals_ignore_case(kind, "multipart/form-data")) return std::nullopt;
    auto boundary = parameter(content_type, "boundary");
    if (!boundary || boundary->empty() || boundary->size() > kBoundaryMax) return std::nullopt;
    return boundary;
}

// The buffer starts with a CRLF, so that the first delimiter looks like all the others.
MultipartReader::MultipartReader(const std::string& boundary, std::string field)
    : delimiter_("\r\n--" + boundary), field_(std::move(field)), buffer_("\r\n") {}

Status MultipartReader::feed(std::string_view chunk, std::string& out) {
    buffer_.append(chunk);
    for (;;) {
        QD_ASSIGN(const bool more, step(out));
        if (!more) return {};
    }
}

Status MultipartReader::finish() const {
    if (state_ != State::kEnd) return multipart_error("the body is truncated");
    if (!found_) return multipart_error(fmt::format("Field `{}` is required", field_));
    return {};
}

Result<bool> MultipartReader::step(std::string& out) {
    switch (state_) {
        case State::kPreamble:
            return skip_to_delimiter(nullptr);
        case State::kAfterDelimiter: {
            if (buffer_.size() < 2) return false;
            if (buffer_.starts_with("--")) {
                state_ = State::kEnd;
                return true;
            }
            const auto end = buffer_.find("\r\n");
            if (end == std::string::npos) {
                if (buffer_.size() > kHeadersMax) return multipart_error("a malformed delimiter");
                return false;
            }
            if (!trimmed(std::string_view(buffer_).substr(0, end)).empty())
                return multipart_error("a malformed delimiter");
            take(end);  // keep the CRLF, because the part may have no headers
            state_ = State::kHeaders;
            return true;
        }
        case State::kHeaders:
            return read_headers();
        case State::kData:
            return skip_to_delimiter(wanted_ ? &out : nullptr);
        case State::kEnd:
            buffer_.clear();
            return false;
    }
    return false;
}

/// Moves the bytes before the next delimiter to `out`. Returns true once it has passed the
/// delimiter.
bool MultipartReader::skip_to_delimiter(std::string* out) {
    const auto at = buffer_.find(delimiter_);
    const bool found = at != std::string::npos;
    // Keep the bytes that could be the start of a delimiter.
    const auto kept = delimiter_.size() - 1;
    const auto passed = found ? at : buffer_.size() - std::min(buffer_.size(), kept);
    if (out != nullptr) out->append(buffer_, 0, passed);
    take(found ? at + delimiter_.size() : passed);
    if (found) state_ = State::kAfterDelimiter;
    return found;
}

Result<bool> MultipartReader::read_headers() {
    const auto end = buffer_.find("\r\n\r\n");
    if (end == std::string::npos) {
        if (buffer_.size() > kHeadersMax)
            return multipart_error("the headers of a part are too long");
        return false;
    }
    // In an empty part, the CRLF that ends the headers also begins the delimiter. Detecting that
    // needs enough input for a whole delimiter.
    if (buffer_.size() - (end + 2) < delimiter_.size()) return false;
    wanted_ = false;
    auto headers = std::string_view(buffer_).substr(0, end);
    while (!headers.empty()) {
        const auto line_end = std::min(headers.find("\r\n"), headers.size());
        const auto line = headers.substr(0, line_end);
        headers.remove_prefix(std::min(line_end + 2, headers.size()));
        const auto colon = line.find(':');
        if (colon == std::string_view::npos) continue;
        if (!equals_ignore_case(trimmed(line.substr(0, colon)), "content-disposition")) continue;
        const auto value = line.substr(colon + 1);
        if (found_ || parameter(value, "name") != field_) continue;
        wanted_ = true;
        file_name_ = parameter(value, "filename").value_or(std::string());
    }
    found_ = found_ || wanted_;
    take(end + 2);
    if (!buffer_.starts_with(delimiter_)) take(2);
    state_ = State::kData;
    return true;
}

}  // namespace qdrantd::rest
