// SPDX-License-Identifier: Apache-2.0
// The only source that includes libarchive.
#include <qdrantd/storage/archive.hpp>

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <qdrantd/storage/open_file.hpp>

#include "storage/sha256.hpp"

namespace qdrantd::storage {

namespace {

constexpr std::size_t kBufferBytes = std::size_t{1} << 20;
constexpr int kBlockBytes = 256 * 1024;

Error bad_archive(std::string_view reason) {
    // Never quote the file's content, because a client can make the server read arbitrary files.
    return {ErrorCode::kBadInput,
            fmt::format("the snapshot is not a readable archive: {}", reason)};
}

class TarWriter final : public ArchiveWriter {
  public:
    explicit TarWriter(OpenFile file) : file_(std::move(file)) {}

    ~TarWriter() override {
        if (tar_ != nullptr) ::archive_write_free(tar_);
        if (!finished_)
            ignore_result(remove_file(file_.path()), "a leftover file is recognized by its name");
    }

    Status open() {
        tar_ = ::archive_write_new();
        if (tar_ == nullptr) return Error{ErrorCode::kUnavailable, "out of memory for an archive"};
        if (::archive_write_set_format_pax_restricted(tar_) != ARCHIVE_OK ||
            // Store names as the bytes that the user supplied, regardless of the locale.
            ::archive_write_set_options(tar_, "hdrcharset=BINARY") != ARCHIVE_OK ||
            ::archive_write_set_bytes_per_block(tar_, kBlockBytes) != ARCHIVE_OK ||
            ::archive_write_set_bytes_in_last_block(tar_, 1) != ARCHIVE_OK ||
            ::archive_write_open(tar_, this, nullptr, on_write, nullptr) != ARCHIVE_OK) {
            return failure();
        }
        return {};
    }

    Status begin_entry(const std::string& name, std::uint64_t bytes) override {
        QD_TRY(observe_before(FileStep::kWrite, file_.path()));
        auto* entry = ::archive_entry_new();
        if (entry == nullptr) return Error{ErrorCode::kUnavailable, "out of memory for an archive"};
        ::archive_entry_set_pathname(entry, name.c_str());
        ::archive_entry_set_size(entry, static_cast<la_int64_t>(bytes));
        ::archive_entry_set_filetype(entry, AE_IFREG);
        ::archive_entry_set_perm(entry, 0644);
        const auto status = ::archive_write_header(tar_, entry);
        ::archive_entry_free(entry);
        return status == ARCHIVE_OK ? Status() : failure();
    }

    Status append(std::string_view bytes) override {
        while (!bytes.empty()) {
            const auto n = ::archive_write_data(tar_, bytes.data(), bytes.size());
            if (n <= 0) return failure();
            bytes.remove_prefix(static_cast<std::size_t>(n));
        }
        return {};
    }

    Result<ArchiveSummary> finish() override {
        if (::archive_write_close(tar_) != ARCHIVE_OK) return failure().error();
        QD_TRY(file_.sync());
        finished_ = true;
        return ArchiveSummary{bytes_, sha256_.finish()};
    }

  private:
    static la_ssize_t on_write(archive* tar, void* self, const void* bytes, std::size_t size) {
        auto& writer = *static_cast<TarWriter*>(self);
        const std::string_view part(static_cast<const char*>(bytes), size);
        if (auto written = writer.file_.write(part, writer.bytes_); !written.ok()) {
            ::archive_set_error(tar, EIO, "write");
            writer.error_ = written.error();
            return -1;
        }
        writer.sha256_.add(part);
        writer.bytes_ += size;
        return static_cast<la_ssize_t>(size);
    }

    Status failure() {
        if (error_) return *error_;
        const char* text = ::archive_error_string(tar_);
        return Error{ErrorCode::kIo, fmt::format("cannot write the archive {}: {}", file_.path(),
                                                 text == nullptr ? "" : text)};
    }

    const OpenFile file_;
    archive* tar_ = nullptr;
    Sha256 sha256_;
    std::uint64_t bytes_ = 0;
    std::optional<Error> error_;
    bool finished_ = false;
};

/// Normalizes the name of an entry. Returns nullopt if it would escape the target directory.
std::optional<std::string> safe_name(const char* name) {
    if (name == nullptr) return std::nullopt;
    const std::filesystem::path path(name);
    if (path.empty() || path.is_absolute()) return std::nullopt;
    std::filesystem::path clean;
    for (const auto& part : path) {
        if (part == "..") return std::nullopt;
        if (part != "." && !part.empty()) clean /= part;
    }
    return clean.string();
}

class Extraction {
  public:
    Extraction(std::string directory, std::uint64_t bytes_max, const ExtractLimits& limits,
               const CancellationCheck& check_cancelled)
        : directory_(std::move(directory)),
          bytes_left_(bytes_max),
          entries_left_(limits.entries_max),
          check_cancelled_(check_cancelled),
          buffer_(kBufferBytes) {}

    Status run(const std::string& path) {
        const std::unique_ptr<archive, int (*)(archive*)> tar(::archive_read_new(),
                                                              ::archive_read_free);
        if (tar == nullptr) return Error{ErrorCode::kUnavailable, "out of memory for an archive"};
        if (::archive_read_support_format_tar(tar.get()) != ARCHIVE_OK ||
            ::archive_read_open_filename(tar.get(), path.c_str(), kBlockBytes) != ARCHIVE_OK) {
            return bad_archive("it is not a tar file");
        }
        QD_TRY(create_directories_durably(directory_));
        directories_.insert(directory_);
        for (;;) {
            archive_entry* entry = nullptr;
            const auto status = ::archive_read_next_header(tar.get(), &entry);
            if (status == ARCHIVE_EOF) break;
            // Warnings are harmless here. A typical one is about a name that the locale cannot
            // represent, whose bytes are still available.
            const bool is_readable = status == ARCHIVE_OK || status == ARCHIVE_WARN;
            if (!is_readable || ::archive_entry_pathname(entry) == nullptr)
                return bad_archive("an entry is corrupt");
            if (entries_left_-- == 0) return bad_archive("too many entries");
            if (check_cancelled_) QD_TRY(check_cancelled_());
            QD_TRY(extract_entry(tar.get(), entry));
        }
        for (const auto& directory : directories_)
            QD_TRY(sync_directory(directory));
        return {};
    }

  private:
    Status extract_entry(archive* tar, archive_entry* entry) {
        const auto name = safe_name(::archive_entry_pathname(entry));
        if (!name || name->empty()) return {};
        if (::archive_entry_hardlink(entry) != nullptr ||
            ::archive_entry_symlink(entry) != nullptr) {
            return bad_archive("it contains links");
        }
        const auto target = directory_ + "/" + *name;
        const auto type = ::archive_entry_filetype(entry);
        if (type == AE_IFDIR) return add_directory(target);
        if (type != AE_IFREG) return bad_archive("it contains special files");
        QD_TRY(add_directory(std::filesystem::path(target).parent_path().string()));
        return write_file(tar, target);
    }

    Status add_directory(const std::string& directory) {
        if (!directories_.insert(directory).second) return {};
        return create_directories_durably(directory);
    }

    Status write_file(archive* tar, const std::string& target) {
        if (file_exists(target)) return bad_archive("two entries have the same name");
        QD_ASSIGN(const auto file, OpenFile::create(target));
        for (std::uint64_t offset = 0;;) {
            if (check_cancelled_) QD_TRY(check_cancelled_());
            const auto n = ::archive_read_data(tar, buffer_.data(), buffer_.size());
            if (n == 0) break;
            if (n < 0) return bad_archive("it is truncated");
            const auto size = static_cast<std::size_t>(n);
            // Without this limit, a tiny archive of sparse files could fill the disk.
            if (size > bytes_left_)
                return bad_archive("its content is larger than the archive itself");
            bytes_left_ -= size;
            QD_TRY(file.write({buffer_.data(), size}, offset));
            offset += size;
        }
        return file.sync();
    }

    const std::string directory_;
    std::uint64_t bytes_left_;
    std::uint64_t entries_left_;
    const CancellationCheck& check_cancelled_;
    std::vector<char> buffer_;
    std::set<std::string> directories_;
};

}  // namespace

Result<std::unique_ptr<ArchiveWriter>> ArchiveWriter::create(const std::string& path) {
    QD_ASSIGN(auto file, OpenFile::create(path));
    auto writer = std::make_unique<TarWriter>(std::move(file));
    QD_TRY(writer->open());
    return std::unique_ptr<ArchiveWriter>(std::move(writer));
}

Status extract_archive(const std::string& path, const std::string& directory,
                       const ExtractLimits& limits, const CancellationCheck& check_cancelled) {
    struct stat info {};
    if (::stat(path.c_str(), &info) != 0) return file_error(errno, "open", path);
    Extraction extraction(directory, static_cast<std::uint64_t>(info.st_size), limits,
                          check_cancelled);
    auto status = extraction.run(path);
    if (!status.ok()) ignore_result(remove_tree(directory), "the original error is more useful");
    return status;
}

std::string sha256_of(std::string_view bytes) {
    Sha256 sum;
    sum.add(bytes);
    return sum.finish();
}

Result<std::string> sha256_of_file(const std::string& path,
                                   const CancellationCheck& check_cancelled) {
    QD_ASSIGN(const auto file, OpenFile::open(path, O_RDONLY));
    QD_ASSIGN(const auto info, file.stat());
    const auto size = static_cast<std::uint64_t>(info.st_size);
    Sha256 sum;
    for (std::uint64_t offset = 0; offset < size; offset += kBufferBytes) {
        if (check_cancelled) QD_TRY(check_cancelled());
        QD_ASSIGN(const auto bytes,
                  file.read(offset, std::min<std::uint64_t>(kBufferBytes, size - offset)));
        sum.add(bytes);
    }
    return sum.finish();
}

}  // namespace qdrantd::storage
