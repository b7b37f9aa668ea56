// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/text/encoding.hpp>

#include <array>

#include <fmt/format.h>
#include <unicode/ucnv.h>
#include <unicode/ucnv_err.h>

namespace qdrantd::text {

namespace {

using ConverterHandle = std::unique_ptr<UConverter, decltype(&ucnv_close)>;
constexpr std::size_t kPivotUnits = 4096;
constexpr std::size_t kPieceBytes = std::size_t{16} << 10;

}  // namespace

struct Utf8Converter::Impl {
    std::string encoding;
    ConverterHandle from{nullptr, ucnv_close};
    ConverterHandle to{nullptr, ucnv_close};
    // UTF-16 that is pending between the two converters across calls.
    std::array<UChar, kPivotUnits> pivot{};
    UChar* pivot_source = pivot.data();
    UChar* pivot_target = pivot.data();
};

Utf8Converter::Utf8Converter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Utf8Converter::~Utf8Converter() = default;
Utf8Converter::Utf8Converter(Utf8Converter&&) noexcept = default;
Utf8Converter& Utf8Converter::operator=(Utf8Converter&&) noexcept = default;

Result<Utf8Converter> Utf8Converter::open(const std::string& encoding) {
    auto impl = std::make_unique<Impl>();
    UErrorCode code = U_ZERO_ERROR;
    impl->encoding = encoding;
    // ICU would take an empty name to mean the system's default encoding.
    impl->from.reset(encoding.empty() ? nullptr : ucnv_open(encoding.c_str(), &code));
    if (impl->from == nullptr || U_FAILURE(code))
        return Error{ErrorCode::kBadInput, fmt::format("unknown encoding '{}'", encoding)};
    impl->to.reset(ucnv_open("UTF-8", &code));
    ucnv_setToUCallBack(impl->from.get(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr,
                        &code);
    if (U_FAILURE(code)) return Error{ErrorCode::kInternal, u_errorName(code)};
    return Utf8Converter(std::move(impl));
}

Status Utf8Converter::convert(std::string_view bytes, bool last, std::string& out) {
    auto& impl = *impl_;
    const char* source = bytes.data();
    const char* const end = source + bytes.size();
    std::array<char, kPieceBytes> piece;
    for (;;) {
        UErrorCode code = U_ZERO_ERROR;
        char* target = piece.data();
        ucnv_convertEx(impl.to.get(), impl.from.get(), &target, piece.data() + piece.size(),
                       &source, end, impl.pivot.data(), &impl.pivot_source, &impl.pivot_target,
                       impl.pivot.data() + impl.pivot.size(), 0, last ? 1 : 0, &code);
        out.append(piece.data(), target);
        if (code == U_BUFFER_OVERFLOW_ERROR) continue;
        if (U_SUCCESS(code)) return {};
        return Error{ErrorCode::kBadInput, fmt::format("the text is not {}", impl.encoding)};
    }
}

}  // namespace qdrantd::text
