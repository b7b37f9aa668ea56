// SPDX-License-Identifier: Apache-2.0
// One HTTP connection: a coroutine that reads a request, runs its handler, writes the response, and
// repeats while keep-alive lasts. Between requests it holds only one small buffer.
// Thread safety: use only on the worker's thread.
// Ownership: its coroutine frame owns it, and it borrows the worker.
#pragma once

#include <chrono>
#include <optional>
#include <stop_token>
#include <string>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

#include <qdrantd/net/tls_stream.hpp>

#include "api/rest/http/content_coding.hpp"
#include "api/rest/http/message.hpp"
#include "api/rest/server/worker.hpp"

namespace qdrantd::rest {

struct RequestRecord;

class ResponseFile;

class Session {
  public:
    Session(boost::asio::ip::tcp::socket socket, Worker& worker);
    ~Session();
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    /// Serves the connection until it ends.
    boost::asio::awaitable<void> run();

    /// Returns whether the connection should be closed. It never is while a handler runs.
    [[nodiscard]] bool is_timed_out(TimePoint time) const;
    /// Returns whether the connection is between requests, with no input pending.
    [[nodiscard]] bool idle() const;
    /// Returns whether the session has been waiting since `time` or earlier for more of a request,
    /// or for the end of a rejected one.
    [[nodiscard]] bool stalled_since(TimePoint time) const;
    /// Closes an idle connection. A new or recently used connection gets a short grace period.
    void close_when_idle();
    /// Cancels the pending operation and closes the connection.
    void close();
    /// Cancels the request that is being handled if its client has disconnected. Returns whether
    /// there is still a request to watch.
    bool check_client();

  private:
    using Parser = boost::beast::http::request_parser<boost::beast::http::empty_body>;
    enum class Outcome { kRequest, kClosed, kRejected };

    /// Returns false if the handshake fails.
    boost::asio::awaitable<bool> tls_handshake();
    boost::asio::awaitable<Outcome> read_request_headers();
    /// Checks the headers that Beast accepts but a server must reject (RFC 9112, 3.2 and 6.1).
    [[nodiscard]] bool has_valid_headers() const;
    // Defined in session_access.cpp.
    /// Copies the tracing id and the forwarded address from the headers.
    void add_origin(RequestRecord& record) const;
    /// Authenticates and authorizes the caller. `has_handler` is false for an unknown route.
    boost::asio::awaitable<Status> admit(Request& request, bool has_handler);
    boost::asio::awaitable<Status> verify_required_point(access::CallerPtr caller);
    [[nodiscard]] bool is_preflight(const Request& request) const;
    /// Unauthenticated routes accept no body, so that anonymous clients cannot use up the body
    /// budget.
    [[nodiscard]] bool accepts_body(const Request& request) const;

    boost::asio::awaitable<Status> read_body(Request& request);
    /// If `upload` is set, the body is streamed to a file instead of memory.
    boost::asio::awaitable<Status> receive_body(Request& request, const UploadTarget* upload);
    boost::asio::awaitable<Status> read_upload(Request& request, const UploadTarget& target);
    /// Runs `work` on a thread that may block on disk I/O. `work` may outlive the session, and must
    /// not refer to it.
    boost::asio::awaitable<Status> run_on_io_pool(UniqueFunction<Status()> work);
    /// Sends `100 Continue` if the client is waiting for it.
    boost::asio::awaitable<bool> send_continue();
    boost::asio::awaitable<Status> read_plain_body(std::string& body, std::uint64_t length);
    boost::asio::awaitable<Status> read_compressed_body(std::string& body, std::uint64_t length,
                                                        ContentCoding coding);
    boost::asio::awaitable<Status> read_chunked_body(std::string& body, ContentCoding coding);
    boost::asio::awaitable<Response> handle(Request& request, const Handler& handler);
    void decode_on_pool(Request& request, const Handler& handler, Responder responder,
                        ByteBudget::Reservation& decoded);
    boost::asio::awaitable<void> serve_one();
    boost::asio::awaitable<bool> write(const Response& response, bool keep_alive);
    /// Fails with kNotFound if the file has been deleted.
    boost::asio::awaitable<Result<std::shared_ptr<ResponseFile>>> open_file(const FileBody& body);
    boost::asio::awaitable<bool> write_file(const std::string& head, const FileBody& body,
                                            std::shared_ptr<ResponseFile> file);
    boost::asio::awaitable<bool> write_all(std::string_view head, std::string_view body);
    boost::asio::awaitable<void> linger();
    boost::asio::awaitable<bool> receive();
    /// Reads the available bytes. Returns 0 if the connection has ended.
    boost::asio::awaitable<std::size_t> read_some(char* into, std::size_t size_max);

    [[nodiscard]] std::string_view header(boost::beast::http::field field) const;
    [[nodiscard]] std::string_view header(std::string_view name) const;
    [[nodiscard]] bool body_expected() const;
    [[nodiscard]] std::string_view buffered() const {
        return std::string_view(input_).substr(begin_, end_ - begin_);
    }
    void consume(std::size_t bytes);
    /// Some clients send a stray CRLF after a body (RFC 9112, 2.2).
    void skip_empty_lines();
    void fill_request(Request& request) const;
    void append_headers(std::string& out, const Response& response, bool keep_alive) const;
    void append_cors(std::string& out) const;
    void log_access(const Response& response, TimePoint start) const;
    /// Extends the deadline of a transfer after progress, in proportion to the bytes so far.
    void extend_transfer_deadline(TimePoint start, std::size_t bytes);
    Status grow(std::string& body, std::size_t capacity);
    Status account(std::size_t bytes);
    void release_body(std::string& body);

    boost::asio::ip::tcp::socket socket_;
    std::optional<net::TlsStream> tls_;
    Worker& worker_;
    const Worker::Registration registration_;
    std::string client_;
    std::optional<Parser> parser_;
    /// The range [begin_, end_) has been received but not consumed.
    std::string input_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    TimePoint deadline_;
    TimePoint waiting_since_;
    bool awaiting_input_ = false;
    std::size_t budgeted_ = 0;
    std::size_t empty_line_bytes_ = 0;  // CR and LF bytes skipped since the last request
    std::stop_source disconnected_;
    bool handling_ = false;       // a handler is processing the request
    std::size_t sent_ahead_ = 0;  // bytes of the next response that check_client() has sent
    bool idle_ = true;
    bool has_served_request_ = false;
    bool keep_alive_ = true;
};

}  // namespace qdrantd::rest
