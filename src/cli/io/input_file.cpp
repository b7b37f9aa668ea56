// SPDX-License-Identifier: Apache-2.0
#include "cli/io/input_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

namespace qdrantd::cli {

namespace {

constexpr unsigned kBufferBytes = 256U << 10;

}  // namespace

struct InputFile::Impl {
    std::string path;
    gzFile file = nullptr;
    std::uint64_t bytes = 0;  // 0 if unknown

    ~Impl() {
        if (file != nullptr) gzclose_r(file);
    }
};

InputFile::InputFile(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
InputFile::~InputFile() = default;
InputFile::InputFile(InputFile&&) noexcept = default;
InputFile& InputFile::operator=(InputFile&&) noexcept = default;

Result<InputFile> InputFile::open(const std::string& path) {
    const int file = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return Error{errno == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo,
                     fmt::format("{}: {}", path, std::strerror(errno))};
    }
    struct stat file_stat {};
    const bool known = ::fstat(file, &file_stat) == 0;
    if (known && S_ISDIR(file_stat.st_mode)) {
        ::close(file);
        return Error{ErrorCode::kBadInput, fmt::format("{} is a directory", path)};
    }
    auto impl = std::make_unique<Impl>();
    impl->path = path == "-" ? "standard input" : path;
    if (known && S_ISREG(file_stat.st_mode))
        impl->bytes = static_cast<std::uint64_t>(file_stat.st_size);
    impl->file = gzdopen(file, "rb");  // passes uncompressed data through
    if (impl->file == nullptr) {
        ::close(file);
        return Error{ErrorCode::kIo, fmt::format("{}: out of memory", path)};
    }
    gzbuffer(impl->file, kBufferBytes);
    return InputFile(std::move(impl));
}

Result<bool> InputFile::read(std::string& out, std::size_t bytes_max) {
    const auto before = out.size();
    out.resize(before + bytes_max);
    const auto count = gzread(impl_->file, out.data() + before, static_cast<unsigned>(bytes_max));
    out.resize(before + static_cast<std::size_t>(std::max(count, 0)));
    int code = Z_OK;
    const std::string reason = gzerror(impl_->file, &code);
    // Only the error code distinguishes a truncated gzip file from a complete one.
    if (count >= 0 && (code == Z_OK || code == Z_STREAM_END)) return count > 0;
    return Error{ErrorCode::kIo, fmt::format("{}: {}", impl_->path,
                                             code == Z_ERRNO ? std::strerror(errno) : reason)};
}

double InputFile::fraction() const {
    if (impl_->bytes == 0) return -1;
    return static_cast<double>(gzoffset(impl_->file)) / static_cast<double>(impl_->bytes);
}

}  // namespace qdrantd::cli
