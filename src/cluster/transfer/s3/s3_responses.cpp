// SPDX-License-Identifier: Apache-2.0
#include "cluster/transfer/s3/s3_responses.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include <fmt/core.h>

#include <qdrantd/model/filter/datetime.hpp>

namespace qdrantd::cluster {

namespace {

/// Returns the text of the first element with this name and no attributes, and advances past it.
std::optional<std::string_view> consume_element(std::string_view& xml, std::string_view name) {
    const auto open = fmt::format("<{}>", name);
    const auto close = fmt::format("</{}>", name);
    const auto begin = xml.find(open);
    if (begin == std::string_view::npos) return std::nullopt;
    const auto inside = begin + open.size();
    const auto end = xml.find(close, inside);
    if (end == std::string_view::npos) return std::nullopt;
    const auto text = xml.substr(inside, end - inside);
    xml.remove_prefix(end + close.size());
    return text;
}

std::optional<std::string_view> find_element(std::string_view xml, std::string_view name) {
    return consume_element(xml, name);
}

void append_code_point(std::string& out, std::uint32_t code) {
    constexpr std::array<std::uint32_t, 4> kLeadBits{0x00, 0xC0, 0xE0, 0xF0};
    const unsigned continuations = code < 0x80 ? 0U : code < 0x800 ? 1U : code < 0x10000 ? 2U : 3U;
    out.push_back(static_cast<char>(kLeadBits[continuations] | (code >> (6 * continuations))));
    for (auto left = continuations; left > 0; --left)
        out.push_back(static_cast<char>(0x80U | ((code >> (6 * (left - 1))) & 0x3FU)));
}

/// The character that `&name;` stands for (XML 1.0, sections 4.1 and 4.6).
std::optional<std::uint32_t> referenced_character(std::string_view name) {
    constexpr std::array<std::pair<std::string_view, std::uint32_t>, 5> kEntities{
        {{"amp", U'&'}, {"lt", U'<'}, {"gt", U'>'}, {"quot", U'"'}, {"apos", U'\''}}};
    for (const auto& [entity, code] : kEntities) {
        if (name == entity) return code;
    }
    if (!name.starts_with('#')) return std::nullopt;
    const bool hexadecimal = name.starts_with("#x");
    name.remove_prefix(hexadecimal ? 2 : 1);
    std::uint32_t code = 0;
    const auto* end = name.data() + name.size();
    const auto read = std::from_chars(name.data(), end, code, hexadecimal ? 16 : 10);
    if (read.ec != std::errc() || read.ptr != end || code > 0x10FFFF ||
        (code >= 0xD800 && code <= 0xDFFF))
        return std::nullopt;
    return code;
}

/// Decodes references, and leaves malformed ones as they are.
std::string decode_xml_references(std::string_view text) {
    constexpr std::size_t kReferenceBytesMax = 16;
    std::string out;
    while (!text.empty()) {
        const auto end = text.front() == '&' ? text.substr(0, kReferenceBytesMax).find(';')
                                             : std::string_view::npos;
        const auto code = end == std::string_view::npos
                              ? std::nullopt
                              : referenced_character(text.substr(1, end - 1));
        if (code) {
            append_code_point(out, *code);
            text.remove_prefix(end + 1);
        } else {
            out.push_back(text.front());
            text.remove_prefix(1);
        }
    }
    return out;
}

/// Whether a listed object must be restored before it can be read. GLACIER_IR and Google's ARCHIVE
/// are readable at once; the names in mixed case are Alibaba's.
bool is_archived(std::string_view entry) {
    constexpr std::array<std::string_view, 5> kArchiveClasses{"GLACIER", "DEEP_ARCHIVE", "Archive",
                                                              "ColdArchive", "DeepColdArchive"};
    const auto storage_class = find_element(entry, "StorageClass").value_or("");
    return std::find(kArchiveClasses.begin(), kArchiveClasses.end(), storage_class) !=
               kArchiveClasses.end() &&
           !find_element(entry, "RestoreExpiryDate");
}

}  // namespace

std::optional<std::string> xml_text(std::string_view xml, std::string_view name) {
    const auto text = find_element(xml, name);
    return text ? std::optional(decode_xml_references(*text)) : std::nullopt;
}

Result<S3ListPage> parse_s3_list(std::string_view xml, std::string_view prefix) {
    const Error unreadable{ErrorCode::kFormat, "the object store returned a malformed listing"};
    const auto truncated = find_element(xml, "IsTruncated");
    if (!truncated) return unreadable;
    S3ListPage list;
    if (*truncated == "true") {
        const auto next = find_element(xml, "NextContinuationToken");
        if (!next || next->empty()) return unreadable;
        list.next = decode_xml_references(*next);
    }
    while (const auto entry = consume_element(xml, "Contents")) {
        const auto key = find_element(*entry, "Key");
        const auto size = find_element(*entry, "Size");
        std::uint64_t bytes = 0;
        if (!key || !size) return unreadable;
        const auto* end = size->data() + size->size();
        const auto read = std::from_chars(size->data(), end, bytes);
        if (read.ec != std::errc() || read.ptr != end) return unreadable;
        auto name = decode_xml_references(*key);
        if (!name.starts_with(prefix)) {
            return Error{
                ErrorCode::kFormat,
                fmt::format("the object store listed the key '{}' for the prefix '{}'; it may "
                            "rewrite keys, so use a prefix of letters, digits and single slashes",
                            name, prefix)};
        }
        if (is_archived(*entry)) {
            ++list.archived;
        } else {
            const auto micros =
                model::parse_datetime(find_element(*entry, "LastModified").value_or(""));
            list.objects.emplace(std::move(name), S3Object{bytes, micros.value_or(0) / 1'000'000});
        }
    }
    return list;
}

S3Error parse_s3_error(std::string_view xml) {
    constexpr std::size_t kTextMax = 300;
    S3Error error;
    if (const auto code = find_element(xml, "Code"))
        error.code = decode_xml_references(code->substr(0, kTextMax));
    if (const auto text = find_element(xml, "Message"))
        error.message = decode_xml_references(text->substr(0, kTextMax));
    return error;
}

std::string s3_failure_text(long status, const S3Error& error) {
    return fmt::format("status {}{}{}{}{}", status, error.code.empty() ? "" : ", ", error.code,
                       error.message.empty() ? "" : ": ", error.message);
}

std::string percent_encoded(std::string_view text, bool path) {
    constexpr std::string_view kPlain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    std::string out;
    for (const char c : text) {
        if (kPlain.find(c) != std::string_view::npos || (path && c == '/')) {
            out.push_back(c);
        } else {
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return out;
}

}  // namespace qdrantd::cluster
