// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/wire_codec.hpp>

#include <map>
#include <vector>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

enum class WireColor : std::uint8_t { kRed, kBlue };

struct WireSample {
    WireColor color = WireColor::kRed;
    PeerId peer;
    std::chrono::milliseconds timeout{};
    std::int32_t offset = 0;
    std::string name;
    std::optional<std::uint8_t> limit = 9;
    std::vector<std::uint32_t> ids{9};
    std::map<std::string, bool> flags{{"default", true}};
    std::uint8_t added_later = 0;

    bool operator==(const WireSample&) const = default;
};

void serialize(WireCodec& codec, WireSample& sample) {
    codec.constant(1);
    codec.enumeration(sample.color, WireColor::kBlue);
    codec.u64(sample.peer);
    codec.varint(sample.timeout);
    codec.u32(sample.offset);
    codec.str(sample.name);
    codec.optional(sample.limit, [&](auto& limit) { codec.u8(limit); });
    codec.list(sample.ids, [&](auto& id) { codec.varint(id); });
    codec.map(sample.flags, [&](auto& key, auto& flag) {
        codec.str(key);
        codec.u8(flag);
    });
    if (codec.has_more()) codec.u8(sample.added_later);
}

WireSample wire_sample() {
    return {.color = WireColor::kBlue,
            .peer = PeerId(2),
            .timeout = std::chrono::milliseconds(300),
            .offset = -2,
            .name = "xy",
            .limit = std::nullopt,
            .ids = {3, 4},
            .flags = {{"k", true}},
            .added_later = 5};
}

TEST(WireCodec, EncodesFieldsInOrderAndReplacesDefaultsWhenDecoding) {
    using namespace std::string_literals;
    const auto bytes = "\1\1\2\0\0\0\0\0\0\0\xac\2\xfe\xff\xff\xff\2xy\0\2\3\4\1\1k\1\5"s;
    EXPECT_EQ(to_wire(wire_sample()), bytes);
    EXPECT_EQ(from_wire<WireSample>(bytes).value(), wire_sample());
    EXPECT_EQ(from_wire<WireSample>(to_wire(WireSample())).value(), WireSample());
}

TEST(WireCodec, ToleratesOnlyMissingTrailingFieldsAndExtraBytes) {
    auto bytes = to_wire(wire_sample());
    EXPECT_EQ(from_wire<WireSample>(bytes + "newer").value(), wire_sample());
    bytes.pop_back();
    EXPECT_EQ(from_wire<WireSample>(bytes).value().added_later, 0);
    while (!bytes.empty()) {
        bytes.pop_back();
        EXPECT_EQ(from_wire<WireSample>(bytes).error().code, ErrorCode::kFormat) << bytes.size();
    }
}

TEST(WireCodec, RejectsWrongConstantAndUnknownEnumerator) {
    for (const std::size_t at : {0U, 1U}) {
        auto bytes = to_wire(wire_sample());
        bytes[at] = 2;
        EXPECT_FALSE(from_wire<WireSample>(bytes).ok());
    }
}

TEST(WireCodec, RejectsListLongerThanTheMessage) {
    WireCodec codec(std::string_view("\xff\xff\xff\xff\x0f\1"));
    std::vector<std::uint8_t> items;
    codec.list(items, [&](auto& item) { codec.u8(item); });
    EXPECT_FALSE(codec.ok());
    EXPECT_TRUE(items.empty());
}

TEST(WireCodec, ReadsZerosAfterAMalformedField) {
    WireCodec codec(std::string_view("\7\1x"));
    codec.require_end();
    std::uint8_t number = 1;
    std::string text = "old";
    codec.u8(number);
    codec.str(text);
    EXPECT_EQ(number, 0);
    EXPECT_EQ(text, "");
    EXPECT_FALSE(codec.has_more());
    EXPECT_FALSE(codec.ok());
}

TEST(WireCodec, CarriesPrintedValuesAndRemainingBytes) {
    const auto transfer = [](WireCodec& codec, bool& flag, std::string& tail) {
        codec.as_str(
            flag, [](bool value) { return value ? "yes" : "no"; },
            [](const std::string& text) { return text == "yes" ? Result<bool>(true) : Error{}; });
        codec.rest(tail);
        return codec.ok();
    };
    std::string bytes;
    WireCodec encoder(bytes);
    bool flag = true;
    std::string tail = "tail";
    EXPECT_TRUE(transfer(encoder, flag, tail));
    EXPECT_EQ(bytes, "\3yestail");
    flag = false;
    WireCodec decoder(std::string_view("\3yesmore"));
    EXPECT_TRUE(transfer(decoder, flag, tail));
    EXPECT_TRUE(flag);
    EXPECT_EQ(tail, "more");
    WireCodec malformed(std::string_view("\2no"));
    EXPECT_FALSE(transfer(malformed, flag, tail));
}

}  // namespace
}  // namespace qdrantd
