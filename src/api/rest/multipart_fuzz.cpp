// SPDX-License-Identifier: Apache-2.0
// A body whose boundary is `b`, behind a byte that says how long its pieces are.
#include "api/rest/http/multipart.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {
namespace {

struct ReadParts {
    bool ok = false;
    std::string file, name;
    bool operator==(const ReadParts&) const = default;
};

ReadParts read_in_pieces(std::string_view body, std::size_t piece) {
    MultipartReader reader("b", "snapshot");
    ReadParts parts;
    while (!body.empty()) {
        if (!reader.feed(body.substr(0, piece), parts.file).ok()) return {};
        body.remove_prefix(std::min(piece, body.size()));
    }
    if (!reader.finish().ok()) return {};
    parts.ok = true;
    parts.name = reader.file_name();
    return parts;
}

}  // namespace

QD_FUZZ_TARGET(multipart_fuzz) {
    static_cast<void>(multipart_boundary(input));
    if (input.empty()) return;
    const auto piece = std::size_t{static_cast<unsigned char>(input.front())} % 16 + 1;
    const auto body = input.substr(1);
    // The network cuts where it likes.
    QD_HOLDS(read_in_pieces(body, piece) == read_in_pieces(body, body.size()));
}

}  // namespace qdrantd::rest
