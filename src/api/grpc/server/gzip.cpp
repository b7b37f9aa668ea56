// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/gzip.hpp"

#include <vector>

#include <fmt/core.h>
#include <zlib.h>

namespace qdrantd::grpc_api {

namespace {

constexpr std::size_t kPiece = std::size_t{64} * 1024;
constexpr int kGzipWindow = 15 + 16;

std::vector<grpc::Slice> slices_of(const grpc::ByteBuffer& bytes) {
    std::vector<grpc::Slice> slices;
    // Without a message there are none.
    if (!bytes.Dump(&slices).ok()) slices.clear();
    return slices;
}

struct Inflate {
    z_stream stream{};
    Inflate() { ready = inflateInit2(&stream, kGzipWindow) == Z_OK; }
    ~Inflate() { inflateEnd(&stream); }
    Inflate(const Inflate&) = delete;
    Inflate& operator=(const Inflate&) = delete;
    bool ready = false;
};

}  // namespace

bool is_compressed(const grpc::ByteBuffer& bytes) {
    constexpr std::uint8_t kMark[2] = {0x1F, 0x8B};
    std::size_t seen = 0;
    for (const auto& slice : slices_of(bytes)) {
        for (std::size_t i = 0; i < slice.size(); ++i) {
            if (slice.begin()[i] != kMark[seen]) return false;
            if (++seen == std::size(kMark)) return true;
        }
    }
    return false;
}

Result<grpc::ByteBuffer> inflate_message(const grpc::ByteBuffer& bytes, std::size_t limit) {
    const Error broken{ErrorCode::kFormat, "failed to decompress the message"};
    Inflate inflater;
    if (!inflater.ready) return broken;
    auto& stream = inflater.stream;
    std::vector<grpc::Slice> pieces;
    std::size_t total = 0;
    int state = Z_OK;
    for (const auto& slice : slices_of(bytes)) {
        // zlib does not write there.
        stream.next_in = const_cast<Bytef*>(slice.begin());
        stream.avail_in = static_cast<uInt>(slice.size());
        while (state == Z_OK && (stream.avail_in > 0 || stream.avail_out == 0)) {
            std::uint8_t piece[kPiece];
            stream.next_out = piece;
            stream.avail_out = kPiece;
            state = inflate(&stream, Z_NO_FLUSH);
            if (state == Z_BUF_ERROR) state = Z_OK;
            const auto made = kPiece - stream.avail_out;
            total += made;
            if (total > limit) {
                return Error{
                    ErrorCode::kBadRequest,
                    fmt::format("the message has more than {} bytes when decompressed", limit)};
            }
            if (made > 0) pieces.emplace_back(piece, made);
            if (made == 0 && stream.avail_in == 0) break;
        }
        if (state != Z_OK) break;
    }
    if (state != Z_STREAM_END) return broken;
    return grpc::ByteBuffer(pieces.data(), pieces.size());
}

}  // namespace qdrantd::rpc
