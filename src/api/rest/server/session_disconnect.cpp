// SPDX-License-Identifier: Apache-2.0
// Detects that a client has disconnected while its request is being handled.
//
// The end of the input does not prove that: a client may shut down its sending side and still wait
// for the response. Only writing tells the two apart, because a closed socket replies with a reset.
// Every response begins with the same bytes, so the session sends those ahead, one for each check.
#include <poll.h>

#include "api/rest/server/session.hpp"

namespace qdrantd::rest {

bool Session::check_client() {
    constexpr std::string_view kResponseBegin = "HTTP/1.1 ";
    if (!handling_ || disconnected_.stop_requested()) return false;
    pollfd state{socket_.native_handle(), POLLRDHUP, 0};
    if (::poll(&state, 1, 0) <= 0) return true;
    // TLS clients do not half-close their connections.
    bool gone = tls_ || (state.revents & (POLLHUP | POLLERR)) != 0;
    if (!gone && sent_ahead_ < kResponseBegin.size()) {
        boost::system::error_code code;
        sent_ahead_ +=
            socket_.write_some(boost::asio::buffer(&kResponseBegin[sent_ahead_], 1), code);
        gone = code && code != boost::asio::error::would_block;
    }
    if (gone) disconnected_.request_stop();
    return !gone;
}

}  // namespace qdrantd::rest
