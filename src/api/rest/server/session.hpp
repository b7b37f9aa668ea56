// SPDX-License-Identifier: Apache-2.0
// One connection: a coroutine that reads a request, has it handled, writes the answer, and goes on
// while the connection is kept. Between requests it holds one small buffer and no more.
// Thread safety: the worker's thread only. Ownership: owned by its coroutine's frame; borrows the
// worker.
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

    /// The connection is to be closed. Never while a request is being handled.
    [[nodiscard]] bool is_timed_out(TimePoint time) const;
    /// Between two requests, with nothing received.
    [[nodiscard]] bool idle() const;
    /// Has waited for more of a request, or for the end of a refused one, since `time` or longer.
    [[nodiscard]] bool stalled_since(TimePoint time) const;
    /// Closes the connection between two requests, after a moment if it was just used or is new.
    void close_when_idle();
    /// Ends the running operation and the connection.
    void close();
    /// Cancels the request that is being handled if its client has disconnected. Returns whether
    /// there is still a request to watch.
    bool check_client();

  private:
    using Parser = boost::beast::http::request_parser<boost::beast::http::empty_body>;
    enum class Outcome { kRequest, kClosed, kRejected };

    /// False when there is nobody to serve.
    boost::asio::awaitable<bool> tls_handshake();
    boost::asio::awaitable<Outcome> read_request_headers();
    /// What the parser lets pass and a server must refuse (RFC 9112, 3.2 and 6.1).
    [[nodiscard]] bool has_valid_headers() const;
    // session_access.cpp
    /// What headers tell of where the request comes from.
    void add_origin(RequestRecord& served) const;
    /// Finds out who calls, and refuses who may not. `is_served`: there is a handler.
    boost::asio::awaitable<Status> admit(Request& request, bool is_served);
    boost::asio::awaitable<Status> verify_required_point(access::CallerPtr caller);
    [[nodiscard]] bool is_preflight(const Request& request) const;
    /// What is for anyone has none: strangers shall not take the room of others.
    [[nodiscard]] bool accepts_body(const Request& request) const;

    boost::asio::awaitable<Status> read_body(Request& request);
    /// `upload`: into a file instead of memory.
    boost::asio::awaitable<Status> receive_body(Request& request, const UploadTarget* upload);
    boost::asio::awaitable<Status> read_upload(Request& request, const UploadTarget& target);
    /// Runs `work` on a thread that may block on the disk. It may outlive the session, and uses
    /// nothing of it.
    boost::asio::awaitable<Status> on_disk(UniqueFunction<Status()> work);
    /// Tells a client that waits for it to send the body.
    boost::asio::awaitable<bool> send_continue();
    boost::asio::awaitable<Status> read_plain_body(std::string& body, std::uint64_t length);
    boost::asio::awaitable<Status> read_compressed_body(std::string& body, std::uint64_t length,
                                                   ContentCoding coding);
    boost::asio::awaitable<Status> read_chunked_body(std::string& body, ContentCoding coding);
    boost::asio::awaitable<Response> handle(Request& request, const Handler& handler);
    void decode_on_pool(Request& request, const Handler& handler, Responder responder,
                      ByteBudget::Reservation& decoded);
    boost::asio::awaitable<void> serve_one();
    boost::asio::awaitable<bool> write(const Response& response, bool keep);
    /// kNotFound where it is gone.
    boost::asio::awaitable<Result<std::shared_ptr<ResponseFile>>> open_file(const FileBody& sent);
    boost::asio::awaitable<bool> write_file(const std::string& head, const FileBody& sent,
                                            std::shared_ptr<ResponseFile> file);
    boost::asio::awaitable<bool> write_all(std::string_view head, std::string_view body);
    boost::asio::awaitable<void> linger();
    boost::asio::awaitable<bool> receive();
    /// Reads what there is; 0 when the connection has ended.
    boost::asio::awaitable<std::size_t> read_some(char* into, std::size_t most);

    [[nodiscard]] std::string_view header(boost::beast::http::field field) const;
    [[nodiscard]] std::string_view header(std::string_view name) const;
    [[nodiscard]] bool body_expected() const;
    [[nodiscard]] std::string_view buffered() const {
        return std::string_view(input_).substr(begin_, end_ - begin_);
    }
    void consume(std::size_t bytes);
    /// Some clients end a body with a line end that belongs to nothing (RFC 9112, 2.2).
    void skip_empty_lines();
    void fill_request(Request& request) const;
    void append_headers(std::string& out, const Response& response, bool keep) const;
    void append_cors(std::string& out) const;
    void log_access(const Response& response, TimePoint start) const;
    /// Sets the deadline of a transfer that has just moved on, by its bytes so far.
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
    /// Received and not yet consumed: [begin_, end_).
    std::string input_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    TimePoint deadline_;
    TimePoint waiting_since_;
    bool awaiting_input_ = false;
    std::size_t budgeted_ = 0;
    std::size_t empty_line_bytes_ = 0;  // bytes of them skipped since the last request
    std::stop_source disconnected_;
    bool handling_ = false;       // a handler has the request
    std::size_t sent_ahead_ = 0;  // bytes of the next response that check_client() has sent
    bool idle_ = true;
    bool has_served_request_ = false;  // a request, at least
    bool keep_alive_ = true;
};

}  // namespace qdrantd::rest
