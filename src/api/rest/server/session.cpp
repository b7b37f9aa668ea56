// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/session.hpp"

#include <ctime>

#include <fmt/chrono.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/error.hpp>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

#include "api/rest/http/error_response.hpp"
#include "api/rest/server/request_record.hpp"

namespace qdrantd::rest {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);
/// This holds the headers and body of most requests, and is all that an idle connection keeps.
constexpr std::size_t kInputBytes = std::size_t{16} * 1024;
/// The number of CR and LF bytes that are ignored before a request.
constexpr std::size_t kEmptyLineBytesMax = 16;
constexpr std::size_t kBodyStep = std::size_t{64} * 1024;
/// Grace periods at shutdown. A client that has just connected is about to send a request, and a
/// client that sends requests back to back may already have sent the next one.
constexpr auto kFirstRequestGrace = std::chrono::milliseconds(250);
constexpr auto kNextRequestGrace = std::chrono::milliseconds(50);
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr std::string_view kTlsOnly =
    "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: 27\r\n"
    "connection: close\r\n\r\nThis port speaks HTTPS only";

TimePoint now() { return SystemClock::instance().now(); }

Method method_of(http::verb verb) {
    switch (verb) {
        case http::verb::get:
            return Method::kGet;
        case http::verb::post:
            return Method::kPost;
        case http::verb::put:
            return Method::kPut;
        case http::verb::patch:
            return Method::kPatch;
        case http::verb::delete_:
            return Method::kDelete;
        case http::verb::head:
            return Method::kHead;
        case http::verb::options:
            return Method::kOptions;
        default:
            return Method::kOther;
    }
}

/// The connection has closed, so no response can be sent.
Error connection_closed() { return {ErrorCode::kCancelled, "the connection ended"}; }

Error overloaded() {
    return {ErrorCode::kUnavailable, "too many request bodies are being received", 1};
}

std::string describe_client(const asio::ip::tcp::socket& socket) {
    error_code code;
    const auto endpoint = socket.remote_endpoint(code);
    return code ? "-" : endpoint.address().to_string();
}

/// Appends the Date header (RFC 9110, 6.6.1), which each thread formats only once per second.
void append_date(std::string& out) {
    static thread_local std::time_t formatted_at = 0;
    static thread_local std::string line;
    const auto time = std::time(nullptr);
    if (time != formatted_at) {
        formatted_at = time;
        line = fmt::format("date: {:%a, %d %b %Y %H:%M:%S} GMT\r\n", fmt::gmtime(time));
    }
    out += line;
}

/// Estimates the decoded size of a small request without scanning its text.
std::size_t small_cost(std::size_t body_bytes) { return 1024 + 8 * body_bytes; }

/// A failed allocation fails only this request. The responder's destructor sends the error.
void run_handler(const Handler& handler, Request& request, Responder responder) {
    try {
        handler(request, std::move(responder));
    } catch (const std::bad_alloc&) {
        log_warn("rest", "out_of_memory", "path={} body_bytes={}", request.path,
                 request.body.size());
    }
}

/// Compresses the response. This runs on the thread that produced it, to spare the I/O thread.
Response compress_response(Response response, ContentCoding coding,
                           std::size_t compress_min_bytes) {
    if (coding == ContentCoding::kIdentity || response.body.size() < compress_min_bytes ||
        compress_min_bytes == 0) {
        return response;
    }
    auto smaller = compress(coding, response.body);
    if (smaller.empty() || smaller.size() >= response.body.size()) return response;
    response.body = std::move(smaller);
    response.content_encoding = coding_name(coding);
    return response;
}

}  // namespace

Session::Session(asio::ip::tcp::socket socket, Worker& worker)
    : socket_(std::move(socket)),
      worker_(worker),
      registration_(worker.register_session(this)),
      client_(describe_client(socket_)),
      deadline_(now() + worker.options().header_timeout) {
    error_code ignored;
    socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
    socket_.non_blocking(true, ignored);  // for the direct write in write_all()
    if (const auto& certificates = worker.options().certificates)
        tls_.emplace(socket_, *certificates->http_context());
    static auto& connections = gauge("qdrantd_rest_connections_current", "Open REST connections");
    connections.add(1);
}

Session::~Session() {
    static auto& connections = gauge("qdrantd_rest_connections_current", "Open REST connections");
    connections.add(-1);
    close();
    worker_.budget().release(budgeted_);
    worker_.unregister_session(registration_);
}

bool Session::idle() const {
    error_code ignored;
    return idle_ && socket_.available(ignored) == 0 && !(tls_ && tls_->has_partial_record());
}

bool Session::is_timed_out(TimePoint time) const { return time >= deadline_ && (!idle_ || idle()); }

void Session::close_when_idle() {
    if (!idle()) return;
    const auto remaining = has_served_request_ ? waiting_since_ + kNextRequestGrace - now()
                                               : Duration(kFirstRequestGrace);
    if (remaining <= Duration::zero()) return close();
    deadline_ = std::min(deadline_, now() + remaining);
}

bool Session::stalled_since(TimePoint time) const {
    error_code ignored;
    return awaiting_input_ && !idle_ && waiting_since_ <= time && socket_.available(ignored) == 0;
}

void Session::close() {
    disconnected_.request_stop();
    if (tls_) tls_->send_close_notify();
    error_code ignored;
    socket_.close(ignored);
}

asio::awaitable<bool> Session::tls_handshake() {
    // Until its first byte arrives, the connection counts as idle, like one without TLS.
    co_await tls_->begun();
    idle_ = false;
    awaiting_input_ = true;
    waiting_since_ = now();
    deadline_ = waiting_since_ + worker_.options().header_timeout;
    const auto done = co_await tls_->handshake();
    awaiting_input_ = false;
    idle_ = true;
    deadline_ = now() + worker_.options().header_timeout;
    if (done.ok()) co_return true;
    static auto& failures =
        counter("qdrantd_rest_tls_failures_total",
                "REST connections that ended before the TLS handshake completed");
    failures.add();
    log_debug("rest", "tls_handshake_failed", "client={} reason={:?}", client_,
              done.error().message);
    if (done.error().code == ErrorCode::kBadRequest) {
        tls_.reset();
        if (co_await write_all(kTlsOnly, {})) co_await linger();
    }
    co_return false;
}

asio::awaitable<void> Session::run() {
    if (tls_ && !co_await tls_handshake()) co_return;
    for (;;) {
        if (worker_.draining()) close_when_idle();
        const auto outcome = co_await read_request_headers();
        if (outcome == Outcome::kClosed) co_return;
        if (outcome == Outcome::kRejected) {
            Response response;
            response.status = 400;
            response.content_type = {};
            if (co_await write(response, false)) co_await linger();
            co_return;
        }
        co_await serve_one();
        if (!keep_alive_ || !socket_.is_open()) co_return;
        empty_line_bytes_ = 0;
        skip_empty_lines();
        idle_ = begin_ == end_;
        waiting_since_ = now();
        deadline_ = waiting_since_ + (idle_ ? worker_.options().keep_alive_timeout
                                            : worker_.options().header_timeout);
    }
}

void Session::consume(std::size_t bytes) {
    begin_ += bytes;
    if (begin_ < end_) return;
    begin_ = end_ = 0;
    if (input_.size() > kInputBytes) input_ = std::string();
}

void Session::skip_empty_lines() {
    while (begin_ < end_ && empty_line_bytes_ < kEmptyLineBytesMax &&
           (input_[begin_] == '\r' || input_[begin_] == '\n')) {
        consume(1);
        ++empty_line_bytes_;
    }
}

asio::awaitable<bool> Session::receive() {
    if (input_.size() < kInputBytes) input_.resize(kInputBytes);
    if (end_ == input_.size() && begin_ > 0) {
        input_.erase(0, begin_);
        end_ -= begin_;
        begin_ = 0;
        input_.resize(std::max(kInputBytes, input_.size()));
    }
    if (end_ == input_.size()) {
        if (input_.size() >= worker_.options().max_header_bytes) co_return false;
        input_.resize(std::min(input_.size() * 2, worker_.options().max_header_bytes));
    }
    const auto bytes = co_await read_some(input_.data() + end_, input_.size() - end_);
    end_ += bytes;
    co_return bytes > 0;
}

asio::awaitable<std::size_t> Session::read_some(char* into, std::size_t size_max) {
    waiting_since_ = now();
    awaiting_input_ = true;
    std::size_t received = 0;
    if (tls_) {
        received = co_await tls_->read_some(into, size_max);
    } else {
        const auto [code, bytes] =
            co_await socket_.async_read_some(asio::buffer(into, size_max), kAwait);
        received = code ? 0 : bytes;
    }
    awaiting_input_ = false;
    co_return received;
}

asio::awaitable<Session::Outcome> Session::read_request_headers() {
    parser_.emplace();
    parser_->eager(false);
    parser_->body_limit(boost::none);
    parser_->header_limit(static_cast<std::uint32_t>(worker_.options().max_header_bytes));
    for (bool begun = false;;) {
        if (!begun) skip_empty_lines();
        if (begin_ < end_) {
            begun = true;
            if (idle_) {
                idle_ = false;
                deadline_ = now() + worker_.options().header_timeout;
            }
            error_code code;
            const auto used = parser_->put(asio::buffer(buffered().data(), end_ - begin_), code);
            consume(used);
            if (code && code != http::error::need_more) co_return Outcome::kRejected;
            if (parser_->is_header_done())
                co_return has_valid_headers() ? Outcome::kRequest : Outcome::kRejected;
            if (!code) continue;
        }
        if (!co_await receive()) {
            const bool full =
                socket_.is_open() && end_ - begin_ >= worker_.options().max_header_bytes;
            co_return full ? Outcome::kRejected : Outcome::kClosed;
        }
    }
}

bool Session::has_valid_headers() const {
    const auto& message = parser_->get();
    const bool is_http10 = message.version() == 10;
    const auto hosts = message.count(http::field::host);
    if (hosts > 1 || (hosts == 0 && !is_http10)) return false;
    // With any other transfer coding, the end of the body is unknown, and the rest could be
    // mistaken for the next request (request smuggling).
    const auto codings = message.count(http::field::transfer_encoding);
    return codings == 0 ||
           (codings == 1 && !is_http10 &&
            boost::beast::iequals(header(http::field::transfer_encoding), "chunked"));
}

std::string_view Session::header(http::field field) const {
    const auto value = parser_->get()[field];
    return {value.data(), value.size()};
}

std::string_view Session::header(std::string_view name) const {
    const auto value = parser_->get()[{name.data(), name.size()}];
    return {value.data(), value.size()};
}

bool Session::body_expected() const {
    return parser_->chunked() || parser_->content_length().value_or(0) > 0;
}

void Session::fill_request(Request& request) const {
    const auto& message = parser_->get();
    request.method = method_of(message.method());
    std::string_view target(message.target().data(), message.target().size());
    target = target.substr(0, target.find('#'));
    if (const auto scheme = target.find("://");
        !target.starts_with('/') && scheme != std::string_view::npos) {
        const auto path = target.find('/', scheme + 3);
        target = path == std::string_view::npos ? "/" : target.substr(path);
    }
    const auto mark = target.find('?');
    request.path = std::string(target.substr(0, mark));
    if (mark != std::string_view::npos) request.query = std::string(target.substr(mark + 1));
    request.parser = &worker_.parser();
    // Range is defined only for GET (RFC 9110, 14.2).
    if (request.method == Method::kGet) request.range = std::string(header(http::field::range));
    request.if_none_match = std::string(header(http::field::if_none_match));
    request.if_modified_since = std::string(header(http::field::if_modified_since));
    request.if_range = std::string(header(http::field::if_range));
    request.route_affinity = std::string(header("x-qdrant-route-affinity"));
    constexpr std::string_view kApiKeySuffix = "-api-key";
    for (const auto& field : message) {
        const std::string_view name(field.name_string().data(), field.name_string().size());
        if (name.size() > kApiKeySuffix.size() &&
            boost::beast::iequals(name.substr(name.size() - kApiKeySuffix.size()), kApiKeySuffix))
            request.inference_api_keys.emplace_back(name, field.value());
    }
}

asio::awaitable<void> Session::serve_one() {
    Request request;
    request.start = now();
    fill_request(request);
    keep_alive_ = parser_->keep_alive() && !worker_.keep_alive_disabled();
    Response response;
    bool unread = false;
    auto match = worker_.router().match(request.method, request.path);
    const bool known = !match.ok() || match->handler != nullptr;
    if (match.ok()) {
        request.params = std::move(match->params);
        request.route = match->route;
    }
    const bool has_handler = match.ok() && match->handler != nullptr;
    const auto admitted = co_await admit(request, has_handler);
    auto record = begin_request_record(request, client_);
    if (worker_.options().audit) add_origin(record);
    unread = body_expected() && (!admitted.ok() || !accepts_body(request));
    if (!admitted.ok()) {
        record.rejection = admitted.error().message;
        response = error_response(admitted.error(), 0.0);
    } else if (!known && !header(http::field::expect).empty() && body_expected()) {
        response = empty_not_found();
        unread = true;
    } else if (const auto received =
                   co_await receive_body(request, match.ok() ? match->upload : nullptr);
               !received.ok()) {
        if (received.error().code == ErrorCode::kCancelled) {
            keep_alive_ = false;
            co_return;
        }
        response = error_response(received.error(), 0.0);
        unread = true;
    } else if (!match.ok()) {
        response = error_response(match.error(), 0.0);
    } else if (is_preflight(request)) {
        response.content_type = {};
    } else if (!has_handler) {
        response = empty_not_found();
    } else {
        request.disconnected = disconnected_.get_token();
        handling_ = true;
        worker_.watch_clients();
        response = co_await handle(request, *match->handler);
        handling_ = false;
    }
    release_body(request.body);
    // The server may have begun to shut down while the handler ran.
    if (unread || worker_.keep_alive_disabled()) keep_alive_ = false;
    has_served_request_ = true;
    const bool written = co_await write(response, keep_alive_);
    log_access(response, request.start);
    record.status = response.status;
    if (record.rejection.empty()) record.rejection = std::move(response.rejection);
    record.response_bytes = response.bytes();
    record.latency = now() - request.start;
    record_request(worker_.options(), record);
    if (!written) {
        keep_alive_ = false;
    } else if (unread) {
        co_await linger();
    }
}

void Session::extend_transfer_deadline(TimePoint start, std::size_t bytes) {
    const auto& options = worker_.options();
    const auto earned = std::chrono::milliseconds(
        bytes * 1000 / std::max<std::size_t>(options.min_bytes_per_sec, 1));
    // A stall also ends the transfer, so bytes that only filled the kernel's buffers earn no time.
    deadline_ =
        std::min(start + options.transfer_timeout + earned, now() + options.transfer_timeout);
}

Status Session::account(std::size_t bytes) {
    if (bytes <= budgeted_) return {};
    if (!worker_.budget().take(bytes - budgeted_)) return overloaded();
    budgeted_ = bytes;
    return {};
}

Status Session::grow(std::string& body, std::size_t capacity) {
    QD_TRY(account(capacity));
    body.reserve(capacity + kJsonPadding);
    return {};
}

void Session::release_body(std::string& body) {
    body = std::string();
    worker_.budget().release(budgeted_);
    budgeted_ = 0;
    worker_.parser().trim();
}

asio::awaitable<Status> Session::read_body(Request& request) {
    if (!body_expected()) co_return Status();
    const auto limit = worker_.options().max_request_bytes;
    const auto coding = parse_content_coding(header(http::field::content_encoding));
    if (!coding) {
        co_return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                             fmt::format("Format error in JSON body: content encoding `{}` is not "
                                         "supported",
                                         header(http::field::content_encoding)));
    }
    const auto length = parser_->content_length();
    if (length && *length > limit) {
        co_return make_error(
            ErrorCode::kFormat, ErrorReason::kPreformatted,
            fmt::format("JSON payload ({} bytes) is larger than allowed (limit: {} bytes).",
                        *length, limit));
    }
    if (!co_await send_continue()) co_return connection_closed();
    extend_transfer_deadline(now(), 0);
    if (!length) co_return co_await read_chunked_body(request.body, *coding);
    if (*coding == ContentCoding::kIdentity)
        co_return co_await read_plain_body(request.body, *length);
    co_return co_await read_compressed_body(request.body, *length, *coding);
}

asio::awaitable<Status> Session::receive_body(Request& request, const UploadTarget* upload) {
    if (!accepts_body(request)) co_return Status();
    if (upload != nullptr) co_return co_await read_upload(request, *upload);
    co_return co_await read_body(request);
}

asio::awaitable<bool> Session::send_continue() {
    const bool expected = parser_->get().version() > 10 &&
                          boost::beast::iequals(header(http::field::expect), "100-continue");
    if (!expected || begin_ != end_) co_return true;
    co_return co_await write_all(kContinue, {});
}

asio::awaitable<Status> Session::read_plain_body(std::string& body, std::uint64_t length) {
    const auto start = now();
    const auto first = std::min<std::size_t>(end_ - begin_, length);
    // Memory grows with the bytes received, not with the announced length.
    const auto capacity = [&](std::size_t received_bytes) {
        return std::min<std::size_t>(length, std::max(kBodyStep, received_bytes * 2));
    };
    if (const auto reserved = grow(body, capacity(first)); !reserved.ok()) co_return reserved;
    body.append(buffered().substr(0, first));
    consume(first);
    auto received_bytes = first;
    while (received_bytes < length) {
        if (received_bytes == body.size()) {
            if (const auto reserved = grow(body, capacity(received_bytes)); !reserved.ok())
                co_return reserved;
            body.resize(capacity(received_bytes));
        }
        const auto bytes =
            co_await read_some(body.data() + received_bytes, body.size() - received_bytes);
        if (bytes == 0) co_return connection_closed();
        received_bytes += bytes;
        extend_transfer_deadline(start, received_bytes);
    }
    co_return Status();
}

asio::awaitable<Status> Session::read_compressed_body(std::string& body, std::uint64_t length,
                                                      ContentCoding coding) {
    const auto start = now();
    Decompressor inflater(coding);
    std::uint64_t received_bytes = 0;
    for (;;) {
        const auto chunk =
            buffered().substr(0, std::min<std::uint64_t>(length - received_bytes, end_ - begin_));
        const auto pushed = inflater.push(chunk, body, worker_.options().max_request_bytes);
        if (!pushed.ok()) co_return pushed;
        if (const auto reserved = account(body.capacity()); !reserved.ok()) co_return reserved;
        received_bytes += chunk.size();
        consume(chunk.size());
        if (received_bytes == length) co_return inflater.finish();
        if (!co_await receive()) co_return connection_closed();
        extend_transfer_deadline(start, received_bytes);
    }
}

asio::awaitable<Status> Session::read_chunked_body(std::string& body, ContentCoding coding) {
    const auto start = now();
    const auto limit = worker_.options().max_request_bytes;
    std::optional<Decompressor> inflater;
    if (coding != ContentCoding::kIdentity) inflater.emplace(coding);
    Status pushed;
    std::size_t received_bytes = 0;
    auto on_chunk = [&](std::uint64_t, boost::beast::string_view chunk, error_code& code) {
        const std::string_view text(chunk.data(), chunk.size());
        received_bytes += text.size();
        if (inflater) {
            // Limit the compressed size too, because empty blocks could continue forever.
            pushed = received_bytes > limit ? body_too_large_error(limit)
                                            : inflater->push(text, body, limit);
        } else if (body.size() + text.size() > limit) {
            pushed = body_too_large_error(limit);
        } else {
            if (const auto needed = body.size() + text.size(); needed > body.capacity()) {
                pushed = grow(body, std::min(limit, std::max(kBodyStep, needed * 2)));
            }
            if (pushed.ok()) body.append(text);
        }
        if (pushed.ok()) pushed = account(body.size());
        if (!pushed.ok()) code = http::error::body_limit;
        return chunk.size();
    };
    parser_->on_chunk_body(on_chunk);
    parser_->eager(true);
    while (!parser_->is_done()) {
        if (begin_ < end_) {
            error_code code;
            const auto used = parser_->put(asio::buffer(buffered().data(), end_ - begin_), code);
            consume(used);
            if (!pushed.ok()) co_return pushed;
            if (code && code != http::error::need_more) {
                co_return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                                     "Format error in JSON body: malformed chunked encoding");
            }
            if (used > 0) continue;
        }
        if (!co_await receive()) co_return connection_closed();
        extend_transfer_deadline(start, received_bytes);
    }
    if (inflater) co_return inflater->finish();
    co_return Status();
}

asio::awaitable<Response> Session::handle(Request& request, const Handler& handler) {
    deadline_ = TimePoint::max();
    const auto coding = accepted_coding(header(http::field::accept_encoding));
    auto initiate = [&](auto completion) {
        // The response may arrive after the server has stopped. The responding thread then destroys
        // the completion handler and with it the session, and releases the worker last.
        struct Waiting {
            std::shared_ptr<Worker> worker;
            decltype(completion) resume;
            ByteBudget::Reservation decoded;  // held until the response is ready
        };
        auto waiting = std::make_shared<Waiting>(
            Waiting{worker_.shared_from_this(), std::move(completion), {}});
        auto& decoded = waiting->decoded;
        Responder responder(
            [waiting = std::move(waiting), coding,
             compress_min_bytes = worker_.options().compress_min_bytes](Response response) mutable {
                auto* worker = waiting->worker.get();
                waiting->decoded = ByteBudget::Reservation();
                auto ready = compress_response(std::move(response), coding, compress_min_bytes);
                if (ready.reservation) ready.reservation->shrink_to(ready.body.size());
                worker->post([waiting = std::move(waiting), ready = std::move(ready)]() mutable {
                    auto resume = std::move(waiting->resume);
                    waiting.reset();
                    std::move(resume)(std::move(ready));
                });
            },
            request.start);
        if (request.body.size() > worker_.options().inline_decode_bytes) {
            decode_on_pool(request, handler, std::move(responder), decoded);
            return;
        }
        auto charged = worker_.decoder().charge(small_cost(request.body.size()));
        if (charged.ok()) {
            decoded = std::move(*charged);
            run_handler(handler, request, std::move(responder));
        } else {
            responder.reject(charged.error());
        }
        release_body(request.body);
    };
    co_return co_await asio::async_initiate<decltype(asio::use_awaitable), void(Response)>(
        std::move(initiate), asio::use_awaitable);
}

/// The job must not refer to this session, which may be destroyed as soon as the response is sent.
/// `decoded` is valid until the responder is used.
void Session::decode_on_pool(Request& request, const Handler& handler, Responder responder,
                             ByteBudget::Reservation& decoded) {
    struct Job {
        Request request;
        std::optional<Responder> responder;
        std::shared_ptr<BodyBudget> budget;
        std::size_t budgeted = 0;
        ~Job() {
            if (budget) budget->release(budgeted);
        }
    };
    auto& decoder = worker_.decoder();
    const auto cost = DecodeCost::of(request.body);
    auto charged = decoder.charge(cost.decoded);
    if (!charged.ok()) {
        responder.reject(charged.error());
        release_body(request.body);
        return;
    }
    decoded = std::move(*charged);
    auto job = std::make_shared<Job>();
    job->request = std::move(request);
    job->responder.emplace(std::move(responder));
    job->budget = worker_.shared_budget();
    job->budgeted = std::exchange(budgeted_, 0);
    const auto posted =
        decoder.run(cost.parsing, [job, &handler](const Status& reserved, JsonParser& parser) {
            auto owned = std::move(*job->responder);
            job->request.parser = &parser;
            if (!reserved.ok()) return owned.reject(reserved.error());
            run_handler(handler, job->request, std::move(owned));
        });
    if (!posted.ok()) job->responder->reject(posted.error());
}

void Session::append_cors(std::string& out) const {
    const auto origin = header(http::field::origin);
    if (!worker_.options().enable_cors || origin.empty()) return;
    out += "access-control-allow-origin: *\r\n";
    const auto method = header(http::field::access_control_request_method);
    if (parser_->get().method() != http::verb::options || method.empty()) return;
    out += "access-control-allow-methods: GET, POST, PUT, PATCH, DELETE, HEAD, OPTIONS\r\n";
    const auto headers = header(http::field::access_control_request_headers);
    if (!headers.empty()) {
        out += "access-control-allow-headers: ";
        out += headers;
        out += "\r\n";
    }
    out += "access-control-max-age: 3600\r\n";
}

void Session::append_headers(std::string& out, const Response& response, bool keep_alive) const {
    const auto reason = http::obsolete_reason(http::int_to_status(response.status));
    auto end = std::back_inserter(out);
    fmt::format_to(end, "HTTP/1.1 {} {}\r\n", response.status,
                   std::string_view(reason.data(), reason.size()));
    // A 304 has no body, and its Content-Length would describe the body that is not sent.
    if (response.status != 304) fmt::format_to(end, "content-length: {}\r\n", response.bytes());
    append_date(out);
    out += response.headers;
    if (!response.content_type.empty()) {
        out += "content-type: ";
        out += response.content_type;
        out += "\r\n";
    }
    if (!response.content_encoding.empty()) {
        out += "content-encoding: ";
        out += response.content_encoding;
        out += "\r\nvary: accept-encoding\r\n";
    }
    if (response.retry_after_sec) {
        out += fmt::format("retry-after: {}\r\n", *response.retry_after_sec);
    }
    append_cors(out);
    if (!keep_alive) {
        out += "connection: close\r\n";
    } else if (parser_->get().version() == 10) {
        out += "connection: keep-alive\r\n";
    }
    out += "\r\n";
}

asio::awaitable<bool> Session::write(const Response& response, bool keep_alive) {
    std::string head;
    append_headers(head, response, keep_alive);
    if (parser_->get().method() == http::verb::head) co_return co_await write_all(head, {});
    if (response.file) {
        // Open the file before sending the headers, which would otherwise promise a body that never
        // comes.
        auto file = co_await open_file(*response.file);
        if (file.ok()) co_return co_await write_file(head, *response.file, *std::move(file));
        Response failure;
        failure.status = file.error().code == ErrorCode::kNotFound ? 404 : 500;
        failure.content_type = "text/plain; charset=utf-8";
        failure.body = file.error().message;
        head.clear();
        append_headers(head, failure, keep_alive);
        co_return co_await write_all(head, failure.body);
    }
    co_return co_await write_all(head, response.body);
}

asio::awaitable<bool> Session::write_all(std::string_view head, std::string_view body) {
    head.remove_prefix(std::exchange(sent_ahead_, 0));
    const auto start = now();
    const auto total = head.size() + body.size();
    for (std::size_t done = 0; done < total;) {
        extend_transfer_deadline(start, done);
        const auto body_offset = done > head.size() ? done - head.size() : 0;
        if (tls_) {
            const auto sent = co_await tls_->write_some(head.substr(std::min(done, head.size())),
                                                        body.substr(body_offset));
            if (sent == 0) co_return false;
            done += sent;
            continue;
        }
        const std::array<asio::const_buffer, 2> buffers{asio::buffer(head) + done,
                                                        asio::buffer(body) + body_offset};
        // Most responses fit into the socket buffer, so a direct write saves a trip through the
        // event loop.
        error_code write_error = asio::error::would_block;
        if (done == 0) done = socket_.write_some(buffers, write_error);
        if (!write_error) continue;
        if (write_error != asio::error::would_block) co_return false;
        const auto [code, bytes] = co_await socket_.async_write_some(buffers, kAwait);
        if (code) co_return false;
        done += bytes;
    }
    co_return true;
}

asio::awaitable<void> Session::linger() {
    // Drain the client's remaining input. Unread bytes would make the kernel reset the connection,
    // and the client could lose the response.
    error_code ignored;
    if (tls_) tls_->send_close_notify();
    socket_.shutdown(asio::socket_base::shutdown_send, ignored);
    deadline_ = now() + worker_.options().disconnect_timeout;
    begin_ = end_ = 0;
    while (co_await receive())
        begin_ = end_ = 0;
}

void Session::log_access(const Response& response, TimePoint start) const {
    if (!log_enabled(LogLevel::kInfo)) return;
    const auto& message = parser_->get();
    const std::string_view target(message.target().data(), message.target().size());
    for (const std::string_view quiet :
         {"/", "/metrics", "/telemetry", "/healthz", "/readyz", "/livez"}) {
        if (target == quiet) return;
    }
    const auto or_dash = [](std::string_view text) { return text.empty() ? "-" : text; };
    const std::string_view method(message.method_string().data(), message.method_string().size());
    const auto seconds = std::chrono::duration<double>(now() - start).count();
    log_info_buffered("rest", "access", "{} \"{} {} HTTP/{}.{}\" {} {} \"{}\" \"{}\" {:.6f}",
                      client_, method, target, message.version() / 10, message.version() % 10,
                      response.status, response.bytes(), or_dash(header(http::field::referer)),
                      or_dash(header(http::field::user_agent)), seconds);
}

}  // namespace qdrantd::rest
