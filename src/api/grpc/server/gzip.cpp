// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/gzip.hpp"

#include <vector>

#include <fmt/core.h>
#include <zlib.h>

namespace qdrantd::grpc_api {

namespace {

constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
constexpr int kGzipWindow = 15 + 16;

std::vector<grpc::Slice> slices_of(const grpc::ByteBuffer& bytes) {
    std::vector<grpc::Slice> slices;
    // Dump() fails if the buffer holds no message.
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
    constexpr std::uint8_t kMagic[2] = {0x1F, 0x8B};
    std::size_t seen = 0;
    for (const auto& slice : slices_of(bytes)) {
        for (std::size_t i = 0; i < slice.size(); ++i) {
            if (slice.begin()[i] != kMagic[seen]) return false;
            if (++seen == std::size(kMagic)) return true;
        }
    }
    return false;
}

Result<grpc::ByteBuffer> inflate_message(const grpc::ByteBuffer& bytes, std::size_t limit) {
    const Error corrupt{ErrorCode::kFormat, "failed to decompress the message"};
    Inflate inflater;
    if (!inflater.ready) return corrupt;
    auto& stream = inflater.stream;
    std::vector<grpc::Slice> chunks;
    std::size_t total = 0;
    int state = Z_OK;
    for (const auto& slice : slices_of(bytes)) {
        // zlib does not modify its input.
        stream.next_in = const_cast<Bytef*>(slice.begin());
        stream.avail_in = static_cast<uInt>(slice.size());
        while (state == Z_OK && (stream.avail_in > 0 || stream.avail_out == 0)) {
            std::uint8_t chunk[kChunkBytes];
            stream.next_out = chunk;
            stream.avail_out = kChunkBytes;
            state = inflate(&stream, Z_NO_FLUSH);
            if (state == Z_BUF_ERROR) state = Z_OK;
            const auto produced = kChunkBytes - stream.avail_out;
            total += produced;
            if (total > limit) {
                return Error{
                    ErrorCode::kBadRequest,
                    fmt::format("the message has more than {} bytes when decompressed", limit)};
            }
            if (produced > 0) chunks.emplace_back(chunk, produced);
            if (produced == 0 && stream.avail_in == 0) break;
        }
        if (state != Z_OK) break;
    }
    if (state != Z_STREAM_END) return corrupt;
    return grpc::ByteBuffer(chunks.data(), chunks.size());
}

}  // namespace qdrantd::grpc_api
