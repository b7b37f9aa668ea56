// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/tls_stream.hpp>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <fmt/format.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

// Asio allocates and frees coroutine frames with its own operators. A compiler that inlines only
// one of the two may report a mismatch.
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"

namespace qdrantd::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr auto kAwaitWithErrorCode = asio::as_tuple(asio::use_awaitable);
/// The largest payload of a TLS record.
constexpr std::size_t kRecordBytes = std::size_t{16} * 1024;
/// The number of reads and writes without a wait after which other connections get to run.
constexpr unsigned kStepsBeforeYield = 16;

std::string reason_text(unsigned long error) {
    const char* reason = ERR_reason_error_string(error);
    return reason == nullptr ? "the connection ended" : reason;
}

}  // namespace

void TlsStream::Free::operator()(ssl_st* ssl) const { SSL_free(ssl); }

TlsStream::TlsStream(tcp::socket& socket, ssl_ctx_st& context)
    : socket_(socket), ssl_(SSL_new(&context)) {
    boost::system::error_code code;
    socket_.native_non_blocking(true, code);
    failed_ = code || !ssl_ || SSL_set_fd(ssl_.get(), socket_.native_handle()) != 1;
}

asio::awaitable<void> TlsStream::begun() {
    static_cast<void>(co_await socket_.async_wait(tcp::socket::wait_read, kAwaitWithErrorCode));
}

asio::awaitable<bool> TlsStream::wait_for_retry(int result) {
    const int wanted = SSL_get_error(ssl_.get(), result);
    if (wanted != SSL_ERROR_WANT_READ && wanted != SSL_ERROR_WANT_WRITE) {
        failed_ = true;
        co_return false;
    }
    const auto event =
        wanted == SSL_ERROR_WANT_READ ? tcp::socket::wait_read : tcp::socket::wait_write;
    const auto [code] = co_await socket_.async_wait(event, kAwaitWithErrorCode);
    steps_ = 0;
    co_return !code;
}

asio::awaitable<void> TlsStream::yield_to_others() {
    steps_ = 0;
    co_await asio::post(socket_.get_executor(), asio::use_awaitable);
}

asio::awaitable<Status> TlsStream::handshake() {
    // The descriptor of a closed socket may already belong to another connection.
    while (!failed_ && socket_.is_open()) {
        ERR_clear_error();
        const int result = SSL_accept(ssl_.get());
        if (result == 1) co_return Status();
        const auto error = ERR_peek_error();
        if (co_await wait_for_retry(result)) continue;
        if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) == SSL_R_HTTP_REQUEST)
            co_return Error{ErrorCode::kBadRequest, "received plain HTTP on a TLS port"};
        co_return Error{ErrorCode::kCancelled, reason_text(error)};
    }
    co_return Error{ErrorCode::kCancelled, "the connection ended"};
}

asio::awaitable<std::size_t> TlsStream::read_some(char* buffer, std::size_t bytes_max) {
    if (++steps_ >= kStepsBeforeYield) co_await yield_to_others();
    while (!failed_ && socket_.is_open()) {
        ERR_clear_error();
        std::size_t bytes = 0;
        const int result = SSL_read_ex(ssl_.get(), buffer, bytes_max, &bytes);
        if (result == 1) co_return bytes;
        if (!co_await wait_for_retry(result)) break;
    }
    co_return 0;
}

asio::awaitable<std::size_t> TlsStream::write_some(std::string_view first,
                                                   std::string_view second) {
    if (++steps_ >= kStepsBeforeYield) co_await yield_to_others();
    while (!failed_ && socket_.is_open()) {
        ERR_clear_error();
        // Send a short header and its body as one record. They are joined again on every retry,
        // because the thread's other connections use the same buffer in between.
        static thread_local std::array<char, kRecordBytes> joined;
        auto piece = first.empty() ? second : first;
        if (!first.empty() && !second.empty() && first.size() < joined.size()) {
            const auto more = std::min(second.size(), joined.size() - first.size());
            std::memcpy(joined.data(), first.data(), first.size());
            std::memcpy(joined.data() + first.size(), second.data(), more);
            piece = {joined.data(), first.size() + more};
        }
        std::size_t bytes = 0;
        const int result = SSL_write_ex(ssl_.get(), piece.data(), piece.size(), &bytes);
        if (result == 1) co_return bytes;
        if (!co_await wait_for_retry(result)) break;
    }
    co_return 0;
}

bool TlsStream::has_partial_record() const { return !failed_ && SSL_has_pending(ssl_.get()) == 1; }

void TlsStream::send_close_notify() {
    if (failed_ || !socket_.is_open() || SSL_is_init_finished(ssl_.get()) != 1) return;
    ERR_clear_error();
    static_cast<void>(SSL_shutdown(ssl_.get()));
}

}  // namespace qdrantd::net
