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

// Asio allocates the frames of coroutines and frees them by functions of its own. Where GCC inlines
// the one and not the other, it takes them for a mismatch.
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"

namespace qdrantd::rest {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);
/// Holds the head and body of most requests, and is all that an idle connection keeps.
constexpr std::size_t kInputBytes = std::size_t{16} * 1024;
/// Bytes of line ends in front of a request that are ignored.
constexpr std::size_t kLineEndsMost = 16;
constexpr std::size_t kBodyStep = std::size_t{64} * 1024;
/// Left to connections when the door closes: who connected is about to ask, and who asks one thing
/// after the other may have sent the next already.
constexpr auto kFirstRequest = std::chrono::milliseconds(250);
constexpr auto kNextRequest = std::chrono::milliseconds(50);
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

/// The client is gone or was cut; there is nobody to answer.
Error gone() { return {ErrorCode::kCancelled, "the connection ended"}; }

Error overloaded() {
    return {ErrorCode::kUnavailable, "too many request bodies are being received", 1};
}

std::string describe_client(const asio::ip::tcp::socket& socket) {
    error_code code;
    const auto endpoint = socket.remote_endpoint(code);
    return code ? "-" : endpoint.address().to_string();
}

/// RFC 9110, 6.6.1. Made once a second: the same text serves all answers until the next.
void append_date(std::string& out) {
    static thread_local std::time_t made = 0;
    static thread_local std::string line;
    const auto time = std::time(nullptr);
    if (time != made) {
        made = time;
        line = fmt::format("date: {:%a, %d %b %Y %H:%M:%S} GMT\r\n", fmt::gmtime(time));
    }
    out += line;
}

/// Of a small request, decoded; its text is not looked at.
std::size_t small_cost(std::size_t body_bytes) { return 1024 + 8 * body_bytes; }

/// A failed allocation ends the request alone: the responder tells the client while it goes.
void run_handler(const Handler& handler, Request& request, Responder responder) {
    try {
        handler(request, std::move(responder));
    } catch (const std::bad_alloc&) {
        log_warn("rest", "out_of_memory", "path={} body_bytes={}", request.path,
                 request.body.size());
    }
}

/// What the answer is built from on the thread that has it: compression is not for the I/O thread.
Response finish(Response response, ContentCoding coding, std::size_t compress_min_bytes) {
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
    socket_.non_blocking(true, ignored);  // for what write_all() sends at once
    if (const auto& certificates = worker.options().certificates)
        tls_.emplace(socket_, *certificates->http_context());
    static auto& connections =
        gauge("qdrantd_rest_connections_current", "Open connections of the REST door");
    connections.add(1);
}

Session::~Session() {
    static auto& connections =
        gauge("qdrantd_rest_connections_current", "Open connections of the REST door");
    connections.add(-1);
    close();
    worker_.budget().release(budgeted_);
    worker_.leave(registration_);
}

bool Session::idle() const {
    error_code ignored;
    return idle_ && socket_.available(ignored) == 0 && !(tls_ && tls_->has_partial_record());
}

bool Session::is_timed_out(TimePoint time) const { return time >= deadline_ && (!idle_ || idle()); }

void Session::close_when_idle() {
    if (!idle()) return;
    const auto rest = has_served_request_ ? waiting_since_ + kNextRequest - now() : Duration(kFirstRequest);
    if (rest <= Duration::zero()) return close();
    deadline_ = std::min(deadline_, now() + rest);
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
    // Until then the connection is as idle as one without TLS.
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
        counter("qdrantd_rest_tls_failures_total", "Connections that ended before TLS was agreed");
    failures.add();
    log_debug("rest", "no_tls", "client={} reason={:?}", client_, done.error().message);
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
        deadline_ = waiting_since_ +
                    (idle_ ? worker_.options().keep_alive_timeout : worker_.options().header_timeout);
    }
}

void Session::consume(std::size_t bytes) {
    begin_ += bytes;
    if (begin_ < end_) return;
    begin_ = end_ = 0;
    if (input_.size() > kInputBytes) input_ = std::string();
}

void Session::skip_empty_lines() {
    while (begin_ < end_ && empty_line_bytes_ < kLineEndsMost &&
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

asio::awaitable<std::size_t> Session::read_some(char* into, std::size_t most) {
    waiting_since_ = now();
    awaiting_input_ = true;
    std::size_t received = 0;
    if (tls_) {
        received = co_await tls_->read_some(into, most);
    } else {
        const auto [code, bytes] =
            co_await socket_.async_read_some(asio::buffer(into, most), kAwait);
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
    const bool old = message.version() == 10;
    const auto hosts = message.count(http::field::host);
    if (hosts > 1 || (hosts == 0 && !old)) return false;
    // Nobody could tell where a body ends whose last coding is another one: what follows would be
    // taken for the next request.
    const auto codings = message.count(http::field::transfer_encoding);
    return codings == 0 ||
           (codings == 1 && !old &&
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
    // Of other methods it means nothing (RFC 9110, 14.2).
    if (request.method == Method::kGet) request.range = std::string(header(http::field::range));
    request.if_none_match = std::string(header(http::field::if_none_match));
    request.if_modified_since = std::string(header(http::field::if_modified_since));
    request.if_range = std::string(header(http::field::if_range));
    request.route_affinity = std::string(header("x-qdrant-route-affinity"));
    constexpr std::string_view kKey = "-api-key";
    for (const auto& field : message) {
        const std::string_view name(field.name_string().data(), field.name_string().size());
        if (name.size() > kKey.size() &&
            boost::beast::iequals(name.substr(name.size() - kKey.size()), kKey))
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
    const bool is_served = match.ok() && match->handler != nullptr;
    const auto admitted = co_await admit(request, is_served);
    auto served = begin_request_record(request, client_);
    if (worker_.options().audit) add_origin(served);
    unread = body_expected() && (!admitted.ok() || !accepts_body(request));
    if (!admitted.ok()) {
        served.rejection = admitted.error().message;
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
    } else if (!is_served) {
        response = empty_not_found();
    } else {
        request.disconnected = disconnected_.get_token();
        handling_ = true;
        worker_.watch_clients();
        response = co_await handle(request, *match->handler);
        handling_ = false;
    }
    release_body(request.body);
    // The server may have begun to stop meanwhile.
    if (unread || worker_.keep_alive_disabled()) keep_alive_ = false;
    has_served_request_ = true;
    const bool written = co_await write(response, keep_alive_);
    log_access(response, request.start);
    served.status = response.status;
    if (served.rejection.empty()) served.rejection = std::move(response.rejection);
    served.response_bytes = response.bytes();
    served.latency = now() - request.start;
    record_request(worker_.options(), served);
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
    // A stall ends it too: bytes that only filled the system's buffers earn no time.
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
    if (!co_await send_continue()) co_return gone();
    extend_transfer_deadline(now(), 0);
    if (!length) co_return co_await read_chunked_body(request.body, *coding);
    if (*coding == ContentCoding::kIdentity) co_return co_await read_plain_body(request.body, *length);
    co_return co_await read_compressed_body(request.body, *length, *coding);
}

asio::awaitable<Status> Session::receive_body(Request& request, const UploadTarget* upload) {
    if (!accepts_body(request)) co_return Status();
    if (upload != nullptr) co_return co_await read_upload(request, *upload);
    co_return co_await read_body(request);
}

asio::awaitable<bool> Session::send_continue() {
    const bool asked = parser_->get().version() > 10 &&
                       boost::beast::iequals(header(http::field::expect), "100-continue");
    if (!asked || begin_ != end_) co_return true;
    co_return co_await write_all(kContinue, {});
}

asio::awaitable<Status> Session::read_plain_body(std::string& body, std::uint64_t length) {
    const auto start = now();
    const auto first = std::min<std::size_t>(end_ - begin_, length);
    // Memory follows what has arrived, not what was announced.
    const auto capacity = [&](std::size_t got) {
        return std::min<std::size_t>(length, std::max(kBodyStep, got * 2));
    };
    if (const auto room = grow(body, capacity(first)); !room.ok()) co_return room;
    body.append(buffered().substr(0, first));
    consume(first);
    auto got = first;
    while (got < length) {
        if (got == body.size()) {
            if (const auto room = grow(body, capacity(got)); !room.ok()) co_return room;
            body.resize(capacity(got));
        }
        const auto bytes = co_await read_some(body.data() + got, body.size() - got);
        if (bytes == 0) co_return gone();
        got += bytes;
        extend_transfer_deadline(start, got);
    }
    co_return Status();
}

asio::awaitable<Status> Session::read_compressed_body(std::string& body, std::uint64_t length,
                                                 ContentCoding coding) {
    const auto start = now();
    Decompressor inflater(coding);
    std::uint64_t got = 0;
    for (;;) {
        const auto piece =
            buffered().substr(0, std::min<std::uint64_t>(length - got, end_ - begin_));
        const auto pushed = inflater.push(piece, body, worker_.options().max_request_bytes);
        if (!pushed.ok()) co_return pushed;
        if (const auto room = account(body.capacity()); !room.ok()) co_return room;
        got += piece.size();
        consume(piece.size());
        if (got == length) co_return inflater.finish();
        if (!co_await receive()) co_return gone();
        extend_transfer_deadline(start, got);
    }
}

asio::awaitable<Status> Session::read_chunked_body(std::string& body, ContentCoding coding) {
    const auto start = now();
    const auto limit = worker_.options().max_request_bytes;
    std::optional<Decompressor> inflater;
    if (coding != ContentCoding::kIdentity) inflater.emplace(coding);
    Status pushed;
    std::size_t got = 0;
    auto on_chunk = [&](std::uint64_t, boost::beast::string_view piece, error_code& code) {
        const std::string_view text(piece.data(), piece.size());
        got += text.size();
        if (inflater) {
            // Parts that hold nothing could go on for ever.
            pushed = got > limit ? body_too_large_error(limit) : inflater->push(text, body, limit);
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
        return piece.size();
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
        if (!co_await receive()) co_return gone();
        extend_transfer_deadline(start, got);
    }
    if (inflater) co_return inflater->finish();
    co_return Status();
}

asio::awaitable<Response> Session::handle(Request& request, const Handler& handler) {
    deadline_ = TimePoint::max();
    const auto coding = accepted_coding(header(http::field::accept_encoding));
    auto initiate = [&](auto completion) {
        // The reply may come after the server has stopped: then the completion, and the session
        // with it, is destroyed where it came, and the worker last.
        struct Waiting {
            std::shared_ptr<Worker> worker;
            decltype(completion) resume;
            ByteBudget::Reservation decoded;  // of the request, until it is answered
        };
        auto waiting = std::make_shared<Waiting>(
            Waiting{worker_.shared_from_this(), std::move(completion), {}});
        auto& decoded = waiting->decoded;
        Responder responder(
            [waiting = std::move(waiting), coding,
             least = worker_.options().compress_min_bytes](Response response) mutable {
                auto* worker = waiting->worker.get();
                waiting->decoded = ByteBudget::Reservation();
                auto ready = finish(std::move(response), coding, least);
                if (ready.room) ready.room->shrink_to(ready.body.size());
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

/// The request goes on without this session, which waits for the answer and may be gone once it
/// came. `decoded` lives as long as the responder was not answered.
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
        decoder.run(cost.parsing, [job, &handler](const Status& room, JsonParser& parser) {
            auto owned = std::move(*job->responder);
            job->request.parser = &parser;
            if (!room.ok()) return owned.reject(room.error());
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

void Session::append_headers(std::string& out, const Response& response, bool keep) const {
    const auto reason = http::obsolete_reason(http::int_to_status(response.status));
    auto end = std::back_inserter(out);
    fmt::format_to(end, "HTTP/1.1 {} {}\r\n", response.status,
                   std::string_view(reason.data(), reason.size()));
    // A 304 has no body, and would tell the length of the one that is not sent.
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
    if (!keep) {
        out += "connection: close\r\n";
    } else if (parser_->get().version() == 10) {
        out += "connection: keep-alive\r\n";
    }
    out += "\r\n";
}

asio::awaitable<bool> Session::write(const Response& response, bool keep) {
    std::string head;
    append_headers(head, response, keep);
    if (parser_->get().method() == http::verb::head) co_return co_await write_all(head, {});
    if (response.file) {
        // Before the head is sent, which would promise what does not come.
        auto file = co_await open_file(*response.file);
        if (file.ok()) co_return co_await write_file(head, *response.file, *std::move(file));
        Response refused;
        refused.status = file.error().code == ErrorCode::kNotFound ? 404 : 500;
        refused.content_type = "text/plain; charset=utf-8";
        refused.body = file.error().message;
        head.clear();
        append_headers(head, refused, keep);
        co_return co_await write_all(head, refused.body);
    }
    co_return co_await write_all(head, response.body);
}

asio::awaitable<bool> Session::write_all(std::string_view head, std::string_view body) {
    head.remove_prefix(std::exchange(sent_ahead_, 0));
    const auto start = now();
    const auto total = head.size() + body.size();
    for (std::size_t done = 0; done < total;) {
        extend_transfer_deadline(start, done);
        const auto of_body = done > head.size() ? done - head.size() : 0;
        if (tls_) {
            const auto sent = co_await tls_->write_some(head.substr(std::min(done, head.size())),
                                                        body.substr(of_body));
            if (sent == 0) co_return false;
            done += sent;
            continue;
        }
        const std::array<asio::const_buffer, 2> left{asio::buffer(head) + done,
                                                     asio::buffer(body) + of_body};
        // There is room for most answers at once, which saves the way through the event loop.
        error_code refused = asio::error::would_block;
        if (done == 0) done = socket_.write_some(left, refused);
        if (!refused) continue;
        if (refused != asio::error::would_block) co_return false;
        const auto [code, bytes] = co_await socket_.async_write_some(left, kAwait);
        if (code) co_return false;
        done += bytes;
    }
    co_return true;
}

asio::awaitable<void> Session::linger() {
    // Without this the client's unread bytes would make the system reset the connection, and the
    // answer would be lost with it.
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
    log_info_buffered("rest", "access", "{} \"{} {} HTTP/{}.{}\" {} {} \"{}\" \"{}\" {:.6f}", client_,
                   method, target, message.version() / 10, message.version() % 10, response.status,
                   response.bytes(), or_dash(header(http::field::referer)),
                   or_dash(header(http::field::user_agent)), seconds);
}

}  // namespace qdrantd::rest
