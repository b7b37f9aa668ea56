// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/file_copy.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/bounded_tasks.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>

namespace qdrantd::cluster {

namespace {

class FileCopy {
  public:
    FileCopy(FileSource& source, FileSink& sink, const TransferContext& context,
             std::size_t concurrency)
        : source_(source),
          sink_(sink),
          context_(context),
          is_sequential_(concurrency == 1),
          queue_({.name = "file-transfer",
                  .concurrency = concurrency,
                  .priority = TaskPriority::kLow}),
          tasks_(queue_, concurrency) {}

    Status start(const FileChunk& chunk) {
        if (context_.check_cancelled) QD_TRY(context_.check_cancelled());
        QD_TRY(tasks_.error());
        if (is_sequential_) return copy(chunk);
        if (!source_.is_local()) {
            tasks_.start([this, chunk] { return copy(chunk); });
            return {};
        }
        QD_ASSIGN(auto bytes, source_.read(chunk));
        const auto shared = std::make_shared<const std::string>(std::move(bytes));
        tasks_.start([this, chunk, shared] { return write(chunk, *shared); });
        return {};
    }
    Status finish() { return tasks_.wait(); }

  private:
    Status copy(FileChunk rest) {
        do {
            QD_ASSIGN(const auto bytes, source_.read(rest));
            if (bytes.size() > rest.bytes || (bytes.empty() && rest.bytes > 0)) {
                return Error{ErrorCode::kFormat,
                             fmt::format("the source of a file transfer returned {} bytes for a "
                                         "request of {}",
                                         bytes.size(), rest.bytes)};
            }
            QD_TRY(write({rest.file, rest.offset, bytes.size()}, bytes));
            rest.offset += bytes.size();
            rest.bytes -= bytes.size();
        } while (rest.bytes > 0);
        return {};
    }

    Status write(const FileChunk& chunk, std::string_view bytes) {
        QD_TRY(sink_.write(chunk, bytes));
        context_.add_done(bytes.size());
        return {};
    }

    FileSource& source_;
    FileSink& sink_;
    const TransferContext& context_;
    const bool is_sequential_;
    TaskQueue queue_;
    BoundedTasks tasks_;  // last, because its destructor waits for the running chunks
};

}  // namespace

Status copy_files(const FileSet& files, FileSource& source, FileSink& sink,
                  const TransferContext& context, Chunking chunking) {
    FileCopy copy(source, sink, context, chunking.concurrency);
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto size = files[i].bytes;
        for (std::uint64_t offset = 0; offset == 0 || offset < size; offset += chunking.bytes)
            QD_TRY(copy.start({i, offset, std::min(chunking.bytes, size - offset)}));
    }
    return copy.finish();
}

}  // namespace qdrantd::cluster
