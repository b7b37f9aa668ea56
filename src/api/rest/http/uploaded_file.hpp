// SPDX-License-Identifier: Apache-2.0
// A temporary file that receives a request body.
// Thread safety: use from one thread at a time.
// Ownership: the destructor deletes the file unless take() was called.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::rest {

class UploadedFile {
  public:
    /// REQUIRES: `path` does not exist.
    static Result<std::shared_ptr<UploadedFile>> create(const std::string& path);
    ~UploadedFile();
    UploadedFile(const UploadedFile&) = delete;
    UploadedFile& operator=(const UploadedFile&) = delete;

    Status write(std::string_view bytes) const;
    /// Makes the written data durable.
    Status sync() const;
    /// Sets the file name that the client sent.
    void set_name(std::string name) { name_ = std::move(name); }
    [[nodiscard]] const std::string& name() const { return name_; }
    /// Returns the path, and transfers ownership of the file to the caller.
    std::string take();

  private:
    UploadedFile(std::string path, int file) : path_(std::move(path)), file_(file) {}
    std::string path_;
    std::string name_;
    const int file_;
    bool taken_ = false;
};

}  // namespace qdrantd::rest
