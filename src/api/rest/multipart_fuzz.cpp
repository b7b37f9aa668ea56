// SPDX-License-Identifier: Apache-2.0
// Fuzzes the multipart reader with the boundary `b`. The first byte of the input sets the chunk
// size.
#include "api/rest/http/multipart.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {
namespace {

struct ReadParts {
    bool ok = false;
    std::string file, name;
    bool operator==(const ReadParts&) const = default;
};

ReadParts read_in_chunks(std::string_view body, std::size_t chunk) {
    MultipartReader reader("b", "snapshot");
    ReadParts parts;
    while (!body.empty()) {
        if (!reader.feed(body.substr(0, chunk), parts.file).ok()) return {};
        body.remove_prefix(std::min(chunk, body.size()));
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
    const auto chunk = std::size_t{static_cast<unsigned char>(input.front())} % 16 + 1;
    const auto body = input.substr(1);
    // The result must not depend on how the network splits the body.
    QD_HOLDS(read_in_chunks(body, chunk) == read_in_chunks(body, body.size()));
}

}  // namespace qdrantd::rest
