// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/content_coding.hpp"

#include <array>
#include <charconv>

#include <brotli/decode.h>
#include <brotli/encode.h>
#include <fmt/core.h>
#include <zlib.h>
#include <zstd.h>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::size_t kOutputChunkBytes = std::size_t{32} * 1024;
/// Selects zlib's 32 KiB window. Adding 16 selects the gzip format, and adding 32 accepts both.
constexpr int kWindowBits = 15;
/// Frames with a window above 8 MiB are rejected, so that memory stays bounded.
constexpr int kZstdWindowLogMax = 23;
constexpr int kLevel = 1;

/// Checks the first byte of a normal or skippable frame (RFC 8878, 3.1). The library might also
/// accept legacy formats, which no client sends.
bool begins_zstd(char first) {
    const auto byte = static_cast<unsigned char>(first);
    return byte == 0x28U || (byte & 0xf0U) == 0x50U;
}

Error malformed_compression() {
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      "Format error in JSON body: the compressed body is malformed");
}

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; }

std::string normalize_token(std::string_view text) {
    std::string word;
    for (const char c : text) {
        if (c != ' ' && c != '\t') word.push_back(lower(c));
    }
    return word;
}

std::string compress_zlib(std::string_view body, bool gzip) {
    z_stream stream{};
    if (deflateInit2(&stream, kLevel, Z_DEFLATED, gzip ? kWindowBits + 16 : kWindowBits, 8,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        return {};
    }
    std::string out(deflateBound(&stream, body.size()), '\0');
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(body.data()));
    stream.avail_in = static_cast<uInt>(body.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    const bool done = deflate(&stream, Z_FINISH) == Z_STREAM_END;
    out.resize(done ? stream.total_out : 0);
    deflateEnd(&stream);
    return out;
}

std::string compress_brotli(std::string_view body) {
    std::string out(BrotliEncoderMaxCompressedSize(body.size()), '\0');
    auto size = out.size();
    const auto done =
        BrotliEncoderCompress(kLevel, BROTLI_DEFAULT_WINDOW, BROTLI_DEFAULT_MODE, body.size(),
                              reinterpret_cast<const std::uint8_t*>(body.data()), &size,
                              reinterpret_cast<std::uint8_t*>(out.data()));
    out.resize(done == BROTLI_TRUE ? size : 0);
    return out;
}

std::string compress_zstd(std::string_view body) {
    std::string out(ZSTD_compressBound(body.size()), '\0');
    const auto size = ZSTD_compress(out.data(), out.size(), body.data(), body.size(), kLevel);
    out.resize(ZSTD_isError(size) != 0 ? 0 : size);
    return out;
}

}  // namespace

std::optional<ContentCoding> parse_content_coding(std::string_view header) {
    const auto word = normalize_token(header);
    if (word.empty() || word == "identity") return ContentCoding::kIdentity;
    if (word == "gzip" || word == "x-gzip") return ContentCoding::kGzip;
    if (word == "deflate") return ContentCoding::kDeflate;
    if (word == "br") return ContentCoding::kBrotli;
    if (word == "zstd") return ContentCoding::kZstd;
    return std::nullopt;
}

ContentCoding accepted_coding(std::string_view header) {
    std::pair<double, ContentCoding> best{0, ContentCoding::kIdentity};
    while (!header.empty()) {
        const auto end = std::min(header.find(','), header.size());
        const auto entry = normalize_token(header.substr(0, end));
        header.remove_prefix(std::min(end + 1, header.size()));
        const auto name = entry.substr(0, entry.find(';'));
        const auto weight = entry.find(";q=");
        double q = 1;
        if (weight != std::string::npos) {
            q = 0;
            std::from_chars(entry.data() + weight + 3, entry.data() + entry.size(), q);
        }
        // The client's quality value takes precedence over our own preference (RFC 9110, 12.5.3).
        if (const auto coding = parse_content_coding(name); coding && q > 0)
            best = std::max(best, {q, *coding});
    }
    return best.second;
}

std::string_view coding_name(ContentCoding coding) {
    switch (coding) {
        case ContentCoding::kGzip:
            return "gzip";
        case ContentCoding::kDeflate:
            return "deflate";
        case ContentCoding::kBrotli:
            return "br";
        case ContentCoding::kZstd:
            return "zstd";
        case ContentCoding::kIdentity:
            break;
    }
    return "identity";
}

std::string compress(ContentCoding coding, std::string_view body) {
    if (coding == ContentCoding::kZstd) return compress_zstd(body);
    if (coding == ContentCoding::kBrotli) return compress_brotli(body);
    return compress_zlib(body, coding == ContentCoding::kGzip);
}

Error body_too_large_error(std::size_t limit) {
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      fmt::format("JSON payload has exceeded limit ({} bytes).", limit));
}

struct Decompressor::Impl {
    explicit Impl(ContentCoding kind) : coding(kind) {
        if (coding == ContentCoding::kZstd) {
            zstd = ZSTD_createDStream();
            usable = zstd != nullptr && ZSTD_isError(ZSTD_DCtx_setParameter(
                                            zstd, ZSTD_d_windowLogMax, kZstdWindowLogMax)) == 0;
        } else if (coding == ContentCoding::kBrotli) {
            // Brotli's window is at most 16 MiB, and never takes more memory than the decoded data.
            brotli = BrotliDecoderCreateInstance(nullptr, nullptr, nullptr);
            usable = brotli != nullptr;
        } else {
            const int bits = coding == ContentCoding::kGzip ? kWindowBits + 16 : kWindowBits;
            usable = inflateInit2(&zlib, bits) == Z_OK;
        }
    }
    ~Impl() {
        if (coding == ContentCoding::kZstd) {
            ZSTD_freeDStream(zstd);
        } else if (coding == ContentCoding::kBrotli) {
            BrotliDecoderDestroyInstance(brotli);
        } else {
            inflateEnd(&zlib);
        }
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    /// Consumes input from `chunk` and writes output to `buffer`. Returns false for corrupt input.
    bool step(std::string_view& chunk, std::span<char> buffer, std::size_t& produced) {
        if (coding == ContentCoding::kZstd) return step_zstd(chunk, buffer, produced);
        if (coding == ContentCoding::kBrotli) return step_brotli(chunk, buffer, produced);
        return step_zlib(chunk, buffer, produced);
    }

    bool step_zlib(std::string_view& chunk, std::span<char> buffer, std::size_t& produced) {
        zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(chunk.data()));
        zlib.avail_in = static_cast<uInt>(std::min<std::size_t>(chunk.size(), 1U << 30U));
        const auto offered = zlib.avail_in;
        zlib.next_out = reinterpret_cast<Bytef*>(buffer.data());
        zlib.avail_out = static_cast<uInt>(buffer.size());
        const int code = inflate(&zlib, Z_NO_FLUSH);
        chunk.remove_prefix(offered - zlib.avail_in);
        produced = buffer.size() - zlib.avail_out;
        complete = code == Z_STREAM_END;
        return code == Z_OK || code == Z_STREAM_END || code == Z_BUF_ERROR;
    }

    bool step_brotli(std::string_view& chunk, std::span<char> buffer, std::size_t& produced) {
        auto available_in = chunk.size();
        const auto* in = reinterpret_cast<const std::uint8_t*>(chunk.data());
        auto available_out = buffer.size();
        auto* out = reinterpret_cast<std::uint8_t*>(buffer.data());
        const auto code = BrotliDecoderDecompressStream(brotli, &available_in, &in, &available_out,
                                                        &out, nullptr);
        chunk.remove_prefix(chunk.size() - available_in);
        produced = buffer.size() - available_out;
        complete = code == BROTLI_DECODER_RESULT_SUCCESS;
        return code != BROTLI_DECODER_RESULT_ERROR;
    }

    bool step_zstd(std::string_view& chunk, std::span<char> buffer, std::size_t& produced) {
        if (!begun && !chunk.empty() && !begins_zstd(chunk.front())) return false;
        begun = begun || !chunk.empty();
        ZSTD_inBuffer in{chunk.data(), chunk.size(), 0};
        ZSTD_outBuffer out{buffer.data(), buffer.size(), 0};
        const auto code = ZSTD_decompressStream(zstd, &out, &in);
        chunk.remove_prefix(in.pos);
        produced = out.pos;
        complete = code == 0;
        return ZSTD_isError(code) == 0;
    }

    /// Prepares for a concatenated gzip member (RFC 1952, 2.2) or zstd frame (RFC 8878, 3). Returns
    /// false for the other codings.
    bool begin_next() {
        if (coding == ContentCoding::kGzip && inflateReset(&zlib) != Z_OK) return false;
        complete = false;
        begun = false;
        return coding == ContentCoding::kGzip || coding == ContentCoding::kZstd;
    }

    const ContentCoding coding;
    z_stream zlib{};
    ZSTD_DStream* zstd = nullptr;
    BrotliDecoderState* brotli = nullptr;
    bool usable = false;
    bool begun = false;  // the current zstd frame has begun
    bool complete = false;
};

Decompressor::Decompressor(ContentCoding coding) : impl_(std::make_unique<Impl>(coding)) {}
Decompressor::~Decompressor() = default;

Status Decompressor::push(std::string_view chunk, std::string& out, std::size_t limit) {
    if (!impl_->usable)
        return Error{ErrorCode::kUnavailable, "out of memory while decompressing the request body"};
    std::array<char, kOutputChunkBytes> buffer;  // NOLINT: filled before it is read
    for (;;) {
        if (impl_->complete && chunk.empty()) return {};
        if (impl_->complete && !impl_->begin_next()) return malformed_compression();
        std::size_t produced = 0;
        const auto before = chunk.size();
        if (!impl_->step(chunk, buffer, produced)) return malformed_compression();
        if (out.size() + produced > limit) return body_too_large_error(limit);
        // The buffer doubles, but never beyond the limit.
        if (const auto needed = out.size() + produced; needed > out.capacity()) {
            out.reserve(std::min(limit, needed * 2) + kJsonPadding);
        }
        out.append(buffer.data(), produced);
        if (produced == 0 && chunk.size() == before)
            return chunk.empty() ? Status() : malformed_compression();
        if (chunk.empty() && produced < buffer.size()) return {};
    }
}

Status Decompressor::finish() const {
    if (impl_->complete) return {};
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      "Format error in JSON body: the compressed body is truncated");
}

}  // namespace qdrantd::rest
