// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/decode_pool.hpp"

#include <cstring>

namespace qdrantd::rest {

namespace {

/// A client waits this long for room; it has sent its body already.
constexpr auto kPatience = std::chrono::seconds(20);

/// Characters in front of a value. Those inside strings count, too: the estimate may be high.
std::size_t count_values(std::string_view text) {
    using Block = std::uint8_t __attribute__((vector_size(16)));
    constexpr std::size_t kBlocks = 255;  // as many as a byte counts
    std::size_t total = 1;
    std::size_t at = 0;
    while (text.size() - at >= sizeof(Block)) {
        Block sums{};
        const auto end = at + std::min(kBlocks, (text.size() - at) / sizeof(Block)) * sizeof(Block);
        for (; at < end; at += sizeof(Block)) {
            Block bytes;
            std::memcpy(&bytes, text.data() + at, sizeof(bytes));
            // A comparison gives -1 for true.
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
    // Each value: 16 bytes of tape, two marks of 4 and the length of a string. Payloads are written
    // out as text and parsed once more.
    return {2 * (29 * values + text.size()) + 3 * text.size(), text.size() + 32 * values};
}

DecodePool::DecodePool(const Options& options)
    : decoded_(ByteBudget::make(options.max_decoded_bytes)),
      parsing_(ByteBudget::make(options.max_parsing_bytes)),
      pool_({.name = "decode", .threads = options.decode_threads, .queue_capacity = 256}) {}

Result<ByteBudget::Reservation> DecodePool::charge(std::size_t decoded) {
    auto hold = decoded_->take(decoded);
    if (!hold) return Error{ErrorCode::kUnavailable, "too many large requests are in work", 1};
    return std::move(*hold);
}

Status DecodePool::run(std::size_t parsing, UniqueFunction<void(Status, JsonParser&)> work) {
    return pool_.post([this, parsing, work = std::move(work)]() mutable {
        auto room = parsing_->take_until(parsing, Deadline::after(kPatience));
        Status status;
        if (!room) {
            status = Error{ErrorCode::kUnavailable, "too many large requests are being decoded", 1};
        }
        {
            JsonParser parser;
            work(std::move(status), parser);
        }
        room.reset();
    });
}

}  // namespace qdrantd::rest
