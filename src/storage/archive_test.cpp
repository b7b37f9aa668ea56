// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/archive.hpp>

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {
namespace {

namespace fs = std::filesystem;

class ArchiveTest : public ::testing::Test {
  protected:
    ArchiveTest() {
        fs::remove_all(root_);
        fs::create_directories(root_);
    }
    ~ArchiveTest() override { fs::remove_all(root_); }

    void expect_rejected(const std::string& path) {
        const auto status = extract_archive(path, out_, {});
        ASSERT_FALSE(status.ok());
        EXPECT_EQ(status.error().code, ErrorCode::kBadInput) << describe(status.error());
        EXPECT_FALSE(fs::exists(out_));
    }
    /// Writes an archive with one entry of any type.
    void write_single_entry(const std::string& name, unsigned type, const std::string& link = {}) {
        auto* tar = ::archive_write_new();
        ::archive_write_set_format_gnutar(tar);
        ::archive_write_open_filename(tar, tar_.c_str());
        auto* entry = ::archive_entry_new();
        ::archive_entry_set_pathname(entry, name.c_str());
        ::archive_entry_set_filetype(entry, type);
        ::archive_entry_set_size(entry, type == AE_IFREG && link.empty() ? 3 : 0);
        ::archive_entry_set_perm(entry, 0644);
        if (type == AE_IFLNK) ::archive_entry_set_symlink(entry, link.c_str());
        if (type == AE_IFREG && !link.empty()) ::archive_entry_set_hardlink(entry, link.c_str());
        ::archive_write_header(tar, entry);
        if (type == AE_IFREG && link.empty()) ::archive_write_data(tar, "abc", 3);
        ::archive_entry_free(entry);
        ::archive_write_free(tar);
    }

    const std::string root_ = ::testing::TempDir() + "/archive_test." + std::to_string(::getpid());
    const std::string tar_ = root_ + "/a.tar";
    const std::string out_ = root_ + "/out";
};

TEST_F(ArchiveTest, RoundTripsEntries) {
    std::string large(3'000'000, 'x');
    for (std::size_t i = 0; i < large.size(); ++i)
        large[i] = static_cast<char>(i * 31 >> 3);
    auto writer = ArchiveWriter::create(tar_);
    ASSERT_TRUE(writer.ok());
    ASSERT_TRUE((*writer)->add_bytes("config.json", "{}").ok());
    ASSERT_TRUE((*writer)->add_bytes("0/empty", "").ok());
    ASSERT_TRUE((*writer)
                    ->add_bytes("b\xC3\xBC"
                                "cher-\xE6\x9C\xAC.snapshot",
                                "words")
                    .ok());
    ASSERT_TRUE((*writer)->begin_entry("0/segments/1/vec", large.size()).ok());
    ASSERT_TRUE((*writer)->append(large.substr(0, 1000)).ok());
    ASSERT_TRUE((*writer)->append(large.substr(1000)).ok());
    const auto summary = (*writer)->finish();
    ASSERT_TRUE(summary.ok());
    writer->reset();
    EXPECT_EQ(summary->bytes, fs::file_size(tar_));
    EXPECT_EQ(sha256_of_file(tar_).value(), summary->sha256);
    ASSERT_TRUE(extract_archive(tar_, out_, {}).ok());
    EXPECT_EQ(read_file(out_ + "/config.json").value(), "{}");
    EXPECT_EQ(read_file(out_ + "/0/empty").value(), "");
    EXPECT_EQ(read_file(out_ + "/b\xC3\xBC"
                               "cher-\xE6\x9C\xAC.snapshot")
                  .value(),
              "words");
    EXPECT_EQ(read_file(out_ + "/0/segments/1/vec").value(), large);
}

TEST_F(ArchiveTest, ComputesKnownSha256) {
    ASSERT_TRUE(write_file_durably(tar_, "abc").ok());
    EXPECT_EQ(sha256_of_file(tar_).value(),
              "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_F(ArchiveTest, UnfinishedWriterRemovesItsFile) {
    {
        auto writer = ArchiveWriter::create(tar_);
        ASSERT_TRUE(writer.ok());
        ASSERT_TRUE((*writer)->add_bytes("a", "b").ok());
    }
    EXPECT_FALSE(fs::exists(tar_));
}

TEST_F(ArchiveTest, RejectsTruncatedAndNonTarFiles) {
    auto writer = ArchiveWriter::create(tar_);
    ASSERT_TRUE((*writer)->add_bytes("a", std::string(100'000, 'a')).ok());
    ASSERT_TRUE((*writer)->finish().ok());
    fs::resize_file(tar_, 50'000);
    expect_rejected(tar_);
    std::ofstream(root_ + "/text") << std::string(5000, 'q');
    expect_rejected(root_ + "/text");
}

TEST_F(ArchiveTest, RejectsLinksAndSpecialFiles) {
    write_single_entry("a", AE_IFLNK, "/etc/passwd");
    expect_rejected(tar_);
    write_single_entry("a", AE_IFREG, "/etc/passwd");
    expect_rejected(tar_);
    write_single_entry("a", AE_IFIFO);
    expect_rejected(tar_);
}

TEST_F(ArchiveTest, SkipsNamesThatEscapeTheTarget) {
    for (const auto* name : {"../outside", "a/../../outside", "/tmp/qdrantd_outside"}) {
        fs::remove_all(out_);
        write_single_entry(name, AE_IFREG);
        ASSERT_TRUE(extract_archive(tar_, out_, {}).ok()) << name;
        EXPECT_TRUE(fs::is_empty(out_)) << name;
        EXPECT_FALSE(fs::exists(root_ + "/outside"));
    }
}

/// Other programs write UTF-8 names in pax headers, which the server's locale may not represent.
TEST_F(ArchiveTest, PreservesUtf8NamesInPaxHeaders) {
    const std::string name =
        "b\xC3\xBC"
        "cher.snapshot";
    const auto record = fmt::format("{} path={}\n", name.size() + 9, name);
    const auto entry = [](const std::string& path, char type, const std::string& content) {
        std::string head(512, '\0');
        head.replace(0, path.size(), path);
        head.replace(100, 7, "0000644");
        head.replace(124, 11, fmt::format("{:011o}", content.size()));
        head.replace(136, 11, "00000000000");
        head.replace(148, 8, 8, ' ');
        head[156] = type;
        head.replace(257, 8, std::string("ustar\00000", 8));
        unsigned sum = 0;
        for (const char byte : head)
            sum += static_cast<unsigned char>(byte);
        head.replace(148, 7, fmt::format("{:06o}", sum) + '\0');
        return head + content + std::string(512 - content.size(), '\0');
    };
    ASSERT_TRUE(write_file_durably(tar_, entry("pax", 'x', record) + entry("short", '0', "abc") +
                                             std::string(1024, '\0'))
                    .ok());
    const auto extracted = extract_archive(tar_, out_, {});
    ASSERT_TRUE(extracted.ok()) << describe(extracted.error());
    EXPECT_EQ(read_file(out_ + "/" + name).value(), "abc");
}

TEST_F(ArchiveTest, RejectsTooManyEntries) {
    auto writer = ArchiveWriter::create(tar_);
    for (int i = 0; i < 5; ++i)
        ASSERT_TRUE((*writer)->add_bytes(std::to_string(i), "x").ok());
    ASSERT_TRUE((*writer)->finish().ok());
    const auto status = extract_archive(tar_, out_, {.entries_max = 4});
    ASSERT_FALSE(status.ok());
    EXPECT_FALSE(fs::exists(out_));
}

TEST_F(ArchiveTest, StopsWhenCancelled) {
    auto writer = ArchiveWriter::create(tar_);
    ASSERT_TRUE((*writer)->add_bytes("a", std::string(100'000, 'a')).ok());
    ASSERT_TRUE((*writer)->finish().ok());
    const CancellationCheck stop = [] { return Status(Error{ErrorCode::kCancelled, "cancelled"}); };
    EXPECT_EQ(extract_archive(tar_, out_, {}, stop).error().code, ErrorCode::kCancelled);
    EXPECT_EQ(sha256_of_file(tar_, stop).error().code, ErrorCode::kCancelled);
}

}  // namespace
}  // namespace qdrantd::storage
