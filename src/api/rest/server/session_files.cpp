// SPDX-License-Identifier: Apache-2.0
// Streams uploads to files and downloads from files, in chunks, on threads that may block on disk
// I/O. Their tasks share ownership of what they use, because the session may end first.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include <boost/asio/async_result.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/error.hpp>

#include "api/rest/http/multipart.hpp"
#include "api/rest/server/session.hpp"

namespace qdrantd::rest {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr std::size_t kPartBytes = std::size_t{256} * 1024;

TimePoint current_time() { return SystemClock::instance().now(); }

Error disconnected_error() { return {ErrorCode::kCancelled, "the connection ended"}; }

}  // namespace

class ResponseFile {
  public:
    explicit ResponseFile(int file) : file_(file) {}
    explicit ResponseFile(const FileBody& body) : file_(-1), read_(body.read) {}
    ResponseFile(const ResponseFile&) = delete;
    ResponseFile& operator=(const ResponseFile&) = delete;
    ~ResponseFile() {
        if (file_ >= 0) ::close(file_);
    }
    /// Fills `part` from `offset`. Fails if the file ends first.
    Status read(std::uint64_t offset, std::string& part) const {
        if (read_) return read_(offset, part);
        for (std::size_t done = 0; done < part.size();) {
            const auto n = ::pread(file_, part.data() + done, part.size() - done,
                                   static_cast<off_t>(offset + done));
            if (n < 0 && errno == EINTR) continue;
            if (n <= 0) return Error{ErrorCode::kIo, "the file ended early"};
            done += static_cast<std::size_t>(n);
        }
        return {};
    }

  private:
    const int file_;
    const std::function<Status(std::uint64_t, std::string&)> read_;
};

asio::awaitable<Status> Session::run_on_io_pool(UniqueFunction<Status()> work) {
    deadline_ = TimePoint::max();
    auto initiate = [&](auto completion) {
        struct Waiting {
            std::shared_ptr<Worker> worker;
            decltype(completion) resume;
        };
        auto waiting =
            std::make_shared<Waiting>(Waiting{worker_.shared_from_this(), std::move(completion)});
        auto* worker = &worker_;
        auto complete = [worker, waiting = std::move(waiting)](Status status) mutable {
            worker->post([waiting = std::move(waiting), status = std::move(status)]() mutable {
                auto resume = std::move(waiting->resume);
                waiting.reset();
                std::move(resume)(std::move(status));
            });
        };
        auto shared = std::make_shared<decltype(complete)>(std::move(complete));
        auto posted =
            worker_.files().post([shared, work = std::move(work)]() mutable { (*shared)(work()); });
        if (!posted.ok()) (*shared)(std::move(posted));
    };
    auto status = co_await asio::async_initiate<decltype(asio::use_awaitable), void(Status)>(
        std::move(initiate), asio::use_awaitable);
    deadline_ = current_time() + worker_.options().transfer_timeout;
    co_return status;
}

asio::awaitable<Status> Session::read_upload(Request& request, const UploadTarget& target) {
    // Validate the request first, so that a body that would be rejected is not received.
    if (auto checked = target.check(request); !checked.ok()) co_return checked;
    const auto boundary = multipart_boundary(header(http::field::content_type));
    if (!boundary || !body_expected()) {
        co_return make_error(
            ErrorCode::kFormat, ErrorReason::kPreformatted,
            "Format error in multipart body: a multipart/form-data body is expected");
    }
    if (!co_await send_continue()) co_return disconnected_error();
    auto file = std::make_shared<std::shared_ptr<UploadedFile>>();
    UniqueFunction<Status()> create = [file, &target]() -> Status {
        QD_ASSIGN(const auto name, target.path());
        QD_ASSIGN(*file, UploadedFile::create(name));
        return {};
    };
    auto created = co_await run_on_io_pool(std::move(create));
    if (!created.ok()) co_return created;
    MultipartReader reader(*boundary, "snapshot");
    std::string out;
    Status fed;
    auto on_chunk = [&](std::uint64_t, boost::beast::string_view chunk, error_code& code) {
        fed = reader.feed({chunk.data(), chunk.size()}, out);
        if (!fed.ok()) code = http::error::body_limit;
        return chunk.size();
    };
    const bool chunked = parser_->chunked();
    if (chunked) {
        parser_->on_chunk_body(on_chunk);
        parser_->eager(true);
    }
    const auto start = current_time();
    const auto length = parser_->content_length().value_or(0);
    std::uint64_t received = 0;
    extend_transfer_deadline(start, 0);
    while (chunked ? !parser_->is_done() : received < length) {
        std::size_t used = 0;
        if (chunked && begin_ < end_) {
            error_code code;
            used = parser_->put(asio::buffer(buffered().data(), end_ - begin_), code);
            if (fed.ok() && code && code != http::error::need_more) {
                fed = make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                                 "Format error in multipart body: malformed chunked encoding");
            }
        } else if (begin_ < end_) {
            used =
                static_cast<std::size_t>(std::min<std::uint64_t>(length - received, end_ - begin_));
            fed = reader.feed(buffered().substr(0, used), out);
        }
        consume(used);
        received += used;
        if (!fed.ok()) co_return fed;
        if (out.size() >= kPartBytes) {
            UniqueFunction<Status()> write = [upload = *file, part = std::exchange(out, {})] {
                return upload->write(part);
            };
            auto written = co_await run_on_io_pool(std::move(write));
            if (!written.ok()) co_return written;
            continue;
        }
        if (used > 0) continue;
        extend_transfer_deadline(start, static_cast<std::size_t>(received));
        if (!co_await receive()) co_return disconnected_error();
    }
    if (auto finished = reader.finish(); !finished.ok()) co_return finished;
    UniqueFunction<Status()> last = [upload = *file, part = std::move(out)]() -> Status {
        QD_TRY(upload->write(part));
        return upload->sync();
    };
    auto written = co_await run_on_io_pool(std::move(last));
    if (!written.ok()) co_return written;
    (*file)->set_name(reader.file_name());
    request.upload = std::move(*file);
    co_return Status();
}

asio::awaitable<Result<std::shared_ptr<ResponseFile>>> Session::open_file(const FileBody& body) {
    if (body.read) co_return std::make_shared<ResponseFile>(body);
    auto file = std::make_shared<std::shared_ptr<ResponseFile>>();
    UniqueFunction<Status()> open = [file, path = body.path]() -> Status {
        const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
        if (descriptor < 0 && errno == ENOENT)
            return Error{ErrorCode::kNotFound, "Not found: the file has been deleted"};
        if (descriptor < 0) return Error{ErrorCode::kIo, "the file cannot be opened"};
        *file = std::make_shared<ResponseFile>(descriptor);
        return {};
    };
    const auto opened = co_await run_on_io_pool(std::move(open));
    if (!opened.ok()) co_return opened.error();
    co_return *file;
}

asio::awaitable<bool> Session::write_file(const std::string& head, const FileBody& body,
                                          std::shared_ptr<ResponseFile> file) {
    if (!co_await write_all(head, {})) co_return false;
    for (std::uint64_t done = 0; done < body.bytes;) {
        auto part = std::make_shared<std::string>();
        const auto size = std::min<std::uint64_t>(kPartBytes, body.bytes - done);
        UniqueFunction<Status()> fill = [file, part, at = body.offset + done, size] {
            part->resize(static_cast<std::size_t>(size));
            return file->read(at, *part);
        };
        const auto filled = co_await run_on_io_pool(std::move(fill));
        if (!filled.ok()) co_return false;
        if (!co_await write_all({}, *part)) co_return false;
        done += size;
    }
    co_return true;
}

}  // namespace qdrantd::rest
