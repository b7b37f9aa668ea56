// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/wire_codec.hpp>

namespace qdrantd {

std::uint64_t WireCodec::transfer(std::uint64_t value, Width width) {
    if (out_ == nullptr) {
        if (!ok()) return 0;
        if (width == Width::kU8) return in_.u8();
        if (width == Width::kU32) return in_.u32();
        return width == Width::kU64 ? in_.u64() : in_.varint();
    }
    ByteWriter out(*out_);
    if (width == Width::kU8) out.u8(static_cast<std::uint8_t>(value));
    if (width == Width::kU32) out.u32(static_cast<std::uint32_t>(value));
    if (width == Width::kU64) out.u64(value);
    if (width == Width::kVarint) out.varint(value);
    return value;
}

void WireCodec::text(std::string& value) {
    if (out_ == nullptr) {
        value = ok() ? in_.str() : std::string_view();
    } else {
        ByteWriter(*out_).str(value);
    }
}

void WireCodec::rest(std::string& bytes) {
    if (out_ == nullptr) {
        bytes = in_.take(ok() ? in_.left() : 0);
    } else {
        out_->append(bytes);
    }
}

}  // namespace qdrantd
