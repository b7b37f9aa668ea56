// SPDX-License-Identifier: Apache-2.0
// Fuzzes decompression. The first byte of the input selects the coding and the chunk size.
#include "api/rest/http/content_coding.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {
namespace {

constexpr std::size_t kInflatedMax = std::size_t{1} << 20;

std::optional<std::string> inflated(ContentCoding coding, std::string_view body,
                                    std::size_t chunk) {
    Decompressor inflater(coding);
    std::string out;
    while (!body.empty()) {
        const bool read = inflater.push(body.substr(0, chunk), out, kInflatedMax).ok();
        QD_HOLDS(out.size() <= kInflatedMax);
        if (!read) return std::nullopt;
        body.remove_prefix(std::min(chunk, body.size()));
    }
    if (!inflater.finish().ok()) return std::nullopt;
    return out;
}

}  // namespace

QD_FUZZ_TARGET(content_coding_fuzz) {
    static_cast<void>(parse_content_coding(input));
    static_cast<void>(accepted_coding(input));
    if (input.empty()) return;
    const auto first = static_cast<unsigned char>(input.front());
    const auto coding = static_cast<ContentCoding>(first % 4 + 1);
    const auto chunk = std::size_t{first} / 4 + 1;
    const auto body = input.substr(1);
    QD_HOLDS(inflated(coding, body, chunk) == inflated(coding, body, body.size()));
    const auto packed = compress(coding, body);
    QD_HOLDS(inflated(coding, packed, chunk) == std::string(body));
}

}  // namespace qdrantd::rest
