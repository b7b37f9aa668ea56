// SPDX-License-Identifier: Apache-2.0
#include "audit/log_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::audit {

namespace {

Error io_error(std::string_view action, const std::string& path, int error_number) {
    return {ErrorCode::kIo,
            fmt::format("cannot {} {}: {}", action, path, std::strerror(error_number))};
}

Gauge& directory_bytes() {
    static auto& bytes =
        gauge("audit_log_dir_size_bytes", "Total size of the audit log files, in bytes.");
    return bytes;
}

}  // namespace

Status AuditLog::Files::open(std::int64_t seconds) {
    close();
    std::error_code error;
    std::filesystem::create_directories(options_.directory, error);
    if (error) return io_error("create the directory", options_.directory, error.value());
    current_ = file_at(options_.rotation, seconds);
    QD_TRY(open_current());
    remove_expired_files();
    directory_bytes().set(static_cast<std::int64_t>(older_bytes_ + bytes_));
    return {};
}

Status AuditLog::Files::open_current() {
    const auto path = options_.directory + "/" + current_.name;
    file_ = ::open(path.c_str(), O_CREAT | O_RDWR | O_APPEND | O_CLOEXEC, 0640);
    if (file_ < 0) return io_error("open", path, errno);
    struct stat file_stat {};
    if (::fstat(file_, &file_stat) != 0) return io_error("read", path, errno);
    bytes_ = static_cast<std::uint64_t>(file_stat.st_size);
    // A killed process may have left an incomplete last line.
    char last = '\n';
    if (bytes_ > 0 && ::pread(file_, &last, 1, static_cast<off_t>(bytes_ - 1)) != 1)
        return io_error("read", path, errno);
    return last == '\n' ? Status() : write("\n");
}

void AuditLog::Files::remove_expired_files() {
    older_bytes_ = 0;
    const auto files = find_files(options_.directory);
    if (!files.ok())
        return log_warn("audit", "audit_cleanup_failed", "error={:?}", describe(files.error()));
    for (const auto& file : expired_files(*files, options_.files_max)) {
        if (file.name == current_.name) continue;
        std::error_code error;
        std::filesystem::remove(options_.directory + "/" + file.name, error);
        if (error)
            log_warn("audit", "audit_cleanup_failed", "file={} error={}", file.name,
                     error.message());
    }
    for (const auto& file : *files) {
        std::error_code error;
        const auto bytes = std::filesystem::file_size(options_.directory + "/" + file.name, error);
        if (!error && file.name != current_.name) older_bytes_ += bytes;
    }
}

Status AuditLog::Files::write(std::string_view lines) {
    while (!lines.empty()) {
        const auto written = ::write(file_, lines.data(), lines.size());
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) {
            const int error_number = written < 0 ? errno : ENOSPC;
            // The next open() detects and terminates an incomplete last line.
            close();
            return io_error("write to", options_.directory + "/" + current_.name, error_number);
        }
        bytes_ += static_cast<std::uint64_t>(written);
        lines.remove_prefix(static_cast<std::size_t>(written));
    }
    directory_bytes().set(static_cast<std::int64_t>(older_bytes_ + bytes_));
    return {};
}

void AuditLog::Files::close() {
    if (file_ >= 0) ::close(std::exchange(file_, -1));
}

}  // namespace qdrantd::audit
