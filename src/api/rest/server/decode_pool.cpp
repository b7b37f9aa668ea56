// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/decode_pool.hpp"

#include <cstring>

namespace qdrantd::rest {

namespace {

/// How long a request waits for parsing memory. It is generous, because the body has already been
/// sent.
constexpr auto kParseMemoryTimeout = std::chrono::seconds(20);

/// Counts the characters that precede a value. Those inside strings count too, so this may
/// overestimate.
std::size_t count_values(std::string_view text) {
    using Block = std::uint8_t __attribute__((vector_size(16)));
    constexpr std::size_t kBlocks = 255;  // the most that a byte can count
    std::size_t total = 1;
    std::size_t at = 0;
    while (text.size() - at >= sizeof(Block)) {
        Block sums{};
        const auto end = at + std::min(kBlocks, (text.size() - at) / sizeof(Block)) * sizeof(Block);
        for (; at < end; at += sizeof(Block)) {
            Block bytes;
            std::memcpy(&bytes, text.data() + at, sizeof(bytes));
            // A vector comparison yields -1 for true.
            sums -= reinterpret_cast<Block>(
                (bytes == std::uint8_t{','}) | (bytes == std::uint8_t{':'}) |
                (bytes == std::uint8_t{'['}) | (bytes == std::uint8_t{'{'}));
        }
        for (std::size_t i = 0; i < sizeof(Block); ++i)
            total += sums[i];
    }
    for (; at < text.size(); ++at)
        total += text[at] == ',' || text[at] == ':' || text[at] == '[' || text[at] == '{';
    return total;
}

}  // namespace

DecodeCost DecodeCost::of(std::string_view text) {
    const auto values = count_values(text);
    // Each value takes 16 bytes of simdjson tape, two 4-byte structural indexes and a string
    // length. Payloads are serialized and parsed a second time.
    return {2 * (29 * values + text.size()) + 3 * text.size(), text.size() + 32 * values};
}

DecodePool::DecodePool(const Options& options)
    : decoded_(ByteBudget::make(options.max_decoded_bytes)),
      parsing_(ByteBudget::make(options.max_parsing_bytes)),
      decoders_(
          {.name = "rest-decode", .concurrency = options.decode_threads, .queue_capacity = 256}) {}

Result<ByteBudget::Reservation> DecodePool::charge(std::size_t decoded) {
    auto reservation = decoded_->take(decoded);
    if (!reservation)
        return Error{ErrorCode::kUnavailable,
                     "too many large requests are in progress; retry later", 1};
    return std::move(*reservation);
}

Status DecodePool::run(std::size_t parsing, UniqueFunction<void(Status, JsonParser&)> work) {
    return decoders_.post([this, parsing, work = std::move(work)]() mutable {
        auto reservation = parsing_->take_until(parsing, Deadline::after(kParseMemoryTimeout));
        Status status;
        if (!reservation) {
            status = Error{ErrorCode::kUnavailable, "too many large requests are being decoded", 1};
        }
        {
            JsonParser parser;
            work(std::move(status), parser);
        }
        reservation.reset();
    });
}

}  // namespace qdrantd::rest
