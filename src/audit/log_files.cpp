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

Error failure(std::string_view what, const std::string& path, int reason) {
    return {ErrorCode::kIo, fmt::format("cannot {} {}: {}", what, path, std::strerror(reason))};
}

Gauge& directory_bytes() {
    static auto& bytes =
        gauge("audit_log_dir_size_bytes", "Size of the files of the audit log, in bytes.");
    return bytes;
}

}  // namespace

Status AuditLog::Files::open(std::int64_t seconds) {
    close();
    std::error_code error;
    std::filesystem::create_directories(options_.directory, error);
    if (error) return failure("make the folder", options_.directory, error.value());
    current_ = file_at(options_.rotation, seconds);
    QD_TRY(open_current());
    remove_expired_files();
    directory_bytes().set(static_cast<std::int64_t>(older_bytes_ + bytes_));
    return {};
}

Status AuditLog::Files::open_current() {
    const auto path = options_.directory + "/" + current_.name;
    file_ = ::open(path.c_str(), O_CREAT | O_RDWR | O_APPEND | O_CLOEXEC, 0640);
    if (file_ < 0) return failure("open", path, errno);
    struct stat facts {};
    if (::fstat(file_, &facts) != 0) return failure("read", path, errno);
    bytes_ = static_cast<std::uint64_t>(facts.st_size);
    // A process that was killed may have left half a line.
    char last = '\n';
    if (bytes_ > 0 && ::pread(file_, &last, 1, static_cast<off_t>(bytes_ - 1)) != 1)
        return failure("read", path, errno);
    return last == '\n' ? Status() : write("\n");
}

void AuditLog::Files::remove_expired_files() {
    older_bytes_ = 0;
    const auto found = find_files(options_.directory);
    if (!found.ok()) return log_warn("audit", "files_not_tidied", "{}", describe(found.error()));
    for (const auto& file : expired_files(*found, options_.files_max)) {
        if (file.name == current_.name) continue;
        std::error_code error;
        std::filesystem::remove(options_.directory + "/" + file.name, error);
        if (error)
            log_warn("audit", "file_not_removed", "file={} error={}", file.name, error.message());
    }
    for (const auto& file : *found) {
        std::error_code error;
        const auto bytes = std::filesystem::file_size(options_.directory + "/" + file.name, error);
        if (!error && file.name != current_.name) older_bytes_ += bytes;
    }
}

Status AuditLog::Files::write(std::string_view lines) {
    while (!lines.empty()) {
        const auto done = ::write(file_, lines.data(), lines.size());
        if (done < 0 && errno == EINTR) continue;
        if (done <= 0) {
            const int reason = done < 0 ? errno : ENOSPC;
            // Opened again, it tells whether half a line is at its end.
            close();
            return failure("write to", options_.directory + "/" + current_.name, reason);
        }
        bytes_ += static_cast<std::uint64_t>(done);
        lines.remove_prefix(static_cast<std::size_t>(done));
    }
    directory_bytes().set(static_cast<std::int64_t>(older_bytes_ + bytes_));
    return {};
}

void AuditLog::Files::close() {
    if (file_ >= 0) ::close(std::exchange(file_, -1));
}

}  // namespace qdrantd::audit
