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
    std::uint64_t bytes = 0;  // 0: not known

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
    struct stat about {};
    const bool known = ::fstat(file, &about) == 0;
    if (known && S_ISDIR(about.st_mode)) {
        ::close(file);
        return Error{ErrorCode::kBadInput, fmt::format("{} is a folder", path)};
    }
    auto impl = std::make_unique<Impl>();
    impl->path = path == "-" ? "standard input" : path;
    if (known && S_ISREG(about.st_mode)) impl->bytes = static_cast<std::uint64_t>(about.st_size);
    impl->file = gzdopen(file, "rb");  // reads what is not packed as it is
    if (impl->file == nullptr) {
        ::close(file);
        return Error{ErrorCode::kIo, fmt::format("{}: no memory to read it", path)};
    }
    gzbuffer(impl->file, kBufferBytes);
    return InputFile(std::move(impl));
}

Result<bool> InputFile::read(std::string& out, std::size_t most) {
    const auto before = out.size();
    out.resize(before + most);
    const auto got = gzread(impl_->file, out.data() + before, static_cast<unsigned>(most));
    out.resize(before + static_cast<std::size_t>(std::max(got, 0)));
    int code = Z_OK;
    const std::string reason = gzerror(impl_->file, &code);
    // A packed file that was cut off ends like a whole one, but for this.
    if (got >= 0 && (code == Z_OK || code == Z_STREAM_END)) return got > 0;
    return Error{ErrorCode::kIo, fmt::format("{}: {}", impl_->path,
                                             code == Z_ERRNO ? std::strerror(errno) : reason)};
}

double InputFile::fraction() const {
    if (impl_->bytes == 0) return -1;
    return static_cast<double>(gzoffset(impl_->file)) / static_cast<double>(impl_->bytes);
}

}  // namespace qdrantd::cli
