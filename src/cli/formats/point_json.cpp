// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/point_json.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <qdrantd/model/point/point_id.hpp>

#include "cli/formats/json.hpp"

namespace qdrantd::cli {

namespace {

/// uuid.NAMESPACE_OID of RFC 9562.
constexpr std::array<std::uint8_t, 16> kNamespace = {
    0x6b, 0xa7, 0xb8, 0x12, 0x9d, 0xad, 0x11, 0xd1, 0x80, 0xb4, 0x00, 0xc0, 0x4f, 0xd4, 0x30, 0xc8};

bool is_one_of(std::string_view column, std::initializer_list<std::string_view> names) {
    std::string lower(column);
    std::transform(lower.begin(), lower.end(), lower.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
    return std::find(names.begin(), names.end(), lower) != names.end();
}

}  // namespace

std::string uuid_v5(std::string_view text) {
    std::string bytes(kNamespace.begin(), kNamespace.end());
    bytes += text;
    std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
    EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
    std::array<std::uint8_t, 16> uuid{};
    std::copy_n(digest.begin(), uuid.size(), uuid.begin());
    uuid[6] = static_cast<std::uint8_t>((uuid[6] & 0x0F) | 0x50);
    uuid[8] = static_cast<std::uint8_t>((uuid[8] & 0x3F) | 0x80);
    return model::PointId::uuid(uuid).to_string();
}

ImportedId imported_id(std::string_view text) {
    // pandas writes 17 as 17.0 if the column has missing values.
    const auto digits = text.substr(0, text.size() - (text.ends_with(".0") ? 2U : 0U));
    const bool number = !digits.empty() && (digits == "0" || digits.front() != '0') &&
                        digits.find_first_not_of("0123456789") == std::string_view::npos;
    const auto id = model::PointId::parse(number ? digits : text);
    if (!id.ok() || (!number && !id->is_uuid())) return {json_text(uuid_v5(text)), true};
    ImportedId imported;
    id->append_json(imported.json);
    return imported;
}

PointJsonBuilder::PointJsonBuilder(std::string& out, std::string_view id) : out_(out) {
    out_ += R"({"id":)";
    out_ += id;
}

void PointJsonBuilder::vector(std::string_view json, std::string_view name) {
    out_ += R"(,"vector":)";
    if (!name.empty()) out_ += fmt::format("{{{}:", json_text(name));
    out_ += json;
    if (!name.empty()) out_.push_back('}');
}

void PointJsonBuilder::payload(std::string_view key, std::string_view json) {
    out_ += std::exchange(payload_open_, true) ? "," : R"(,"payload":{)";
    out_ += json_text(key);
    out_.push_back(':');
    out_ += json;
}

void PointJsonBuilder::raw_payload(std::string_view json) {
    out_ += R"(,"payload":)";
    out_ += json;
}

void PointJsonBuilder::done() { out_ += payload_open_ ? "}}" : "}"; }

std::string document_json(std::string_view text, std::string_view model) {
    return json_text({{"text", text}, {"model", model}});
}

bool is_id_column(std::string_view column) {
    return is_one_of(column, {"id", "_id", "point_id", "uuid", "_point_id"});
}

bool is_vector_column(std::string_view column) {
    return is_one_of(column, {"vector", "vectors", "embedding", "embeddings"});
}

}  // namespace qdrantd::cli
