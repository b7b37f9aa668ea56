// SPDX-License-Identifier: Apache-2.0
// A file that a request's body is written to. Thread safety: one thread at a time. Ownership:
// removes the file when it is destroyed, unless somebody took it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

class UploadedFile {
  public:
    /// REQUIRES: nothing is at `path`.
    static Result<std::shared_ptr<UploadedFile>> create(const std::string& path);
    ~UploadedFile();
    UploadedFile(const UploadedFile&) = delete;
    UploadedFile& operator=(const UploadedFile&) = delete;

    Status write(std::string_view bytes) const;
    /// What was written is durable then.
    Status sync() const;
    /// As the client called it.
    void set_name(std::string name) { name_ = std::move(name); }
    [[nodiscard]] const std::string& name() const { return name_; }
    /// The path; whoever asks has the file from now on.
    std::string take();

  private:
    UploadedFile(std::string path, int file) : path_(std::move(path)), file_(file) {}
    std::string path_;
    std::string name_;
    const int file_;
    bool taken_ = false;
};

}  // namespace qdrantd::rest
