// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/watermark_file.hpp>

#include <cerrno>

#include <fcntl.h>
#include <unistd.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

namespace {

constexpr std::size_t kHalfBytes = 4096;

struct Half {
    std::uint32_t version = 0;
    WatermarkFile::Values values{};
    bool intact = false;
};

std::string encode_half(const WatermarkFile::Layout& layout, const WatermarkFile::Values& values) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u32(layout.version);
    for (std::size_t i = 0; i < layout.count; ++i)
        out.u64(values[i]);
    out.u64(checksum64(bytes));
    return bytes;
}

Half decode_half(std::string_view bytes, const WatermarkFile::Layout& layout) {
    ByteReader in(bytes);
    Half half;
    half.version = in.u32();
    for (std::size_t i = 0; i < layout.count; ++i)
        half.values[i] = in.u64();
    const auto checksum = in.u64();
    half.intact = in.ok() && checksum == checksum64(bytes.substr(0, 4 + 8 * layout.count));
    return half;
}

}  // namespace

WatermarkFile::WatermarkFile(std::string path, const Layout& layout, int descriptor,
                             const Values& values)
    : path_(std::move(path)), layout_(layout), descriptor_(descriptor), values_(values) {}

WatermarkFile::~WatermarkFile() { ::close(descriptor_); }

Result<std::unique_ptr<WatermarkFile>> WatermarkFile::create(const std::string& path,
                                                             const Layout& layout,
                                                             const Values& values) {
    QD_ASSERT(layout.counter_index < layout.count && layout.count <= kValuesMax);
    auto half = encode_half(layout, values);
    half.resize(kHalfBytes);
    QD_TRY(write_file_durably(path, half + half));
    return open(path, layout);
}

Result<std::unique_ptr<WatermarkFile>> WatermarkFile::open(const std::string& path,
                                                           const Layout& layout) {
    QD_ASSIGN(const auto bytes, read_file(path));
    const std::string_view view(bytes);
    const auto first = decode_half(view.substr(0, kHalfBytes), layout);
    const auto second =
        decode_half(view.size() > kHalfBytes ? view.substr(kHalfBytes) : "", layout);
    if (!first.intact && !second.intact) {
        return Error{ErrorCode::kChecksum, fmt::format("{}: the file is corrupt", path)};
    }
    const bool newer = second.intact && (!first.intact || second.values[layout.counter_index] >
                                                              first.values[layout.counter_index]);
    const auto& half = newer ? second : first;
    if (half.version != layout.version) {
        return Error{ErrorCode::kFormat, fmt::format("{}: has version {}, this build reads {}",
                                                     path, half.version, layout.version)};
    }
    const int descriptor = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
    if (descriptor < 0) return file_error(errno, "open", path);
    return std::unique_ptr<WatermarkFile>(new WatermarkFile(path, layout, descriptor, half.values));
}

Status WatermarkFile::write(Values values) {
    const auto write_count = values_[layout_.counter_index] + 1;
    values[layout_.counter_index] = write_count;
    const auto half = encode_half(layout_, values);
    QD_TRY(observe_before(FileStep::kWrite, path_));
    const auto written = ::pwrite(descriptor_, half.data(), half.size(),
                                  static_cast<off_t>(write_count % 2 * kHalfBytes));
    if (written != static_cast<ssize_t>(half.size())) {
        return file_error(written < 0 ? errno : EIO, "write", path_);
    }
    values_ = values;
    return {};
}

Status WatermarkFile::persist() { return sync_file(descriptor_, path_); }

}  // namespace qdrantd::storage
