// SPDX-License-Identifier: Apache-2.0
#include "net/response_buffer.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace qdrantd::net {

namespace {

std::size_t append_to_buffer(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& buffer = *static_cast<ResponseBuffer*>(self);
    const auto total = size * count;
    if (total > buffer.bytes_max - buffer.body.size()) {
        buffer.error = Error{ErrorCode::kInternal,
                             fmt::format("the response is larger than {} bytes", buffer.bytes_max)};
        return 0;
    }
    buffer.body.append(bytes, total);
    return total;
}

int poll_cancellation(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto& buffer = *static_cast<ResponseBuffer*>(self);
    if (!buffer.check_cancelled) return 0;
    auto status = buffer.check_cancelled();
    if (status.ok()) return 0;
    buffer.error = std::move(status).error();
    return 1;
}

}  // namespace

void receive_into(CURL* curl, ResponseBuffer& buffer) {
    set_option(curl, CURLOPT_WRITEFUNCTION, append_to_buffer);
    set_option(curl, CURLOPT_WRITEDATA, &buffer);
    set_option(curl, CURLOPT_NOPROGRESS, 0L);
    set_option(curl, CURLOPT_XFERINFOFUNCTION, poll_cancellation);
    set_option(curl, CURLOPT_XFERINFODATA, &buffer);
}

HttpResponse completed_response(CURL* curl, ResponseBuffer& received) {
    constexpr curl_off_t kRetryAfterSecMax = 24L * 60 * 60;
    HttpResponse response;
    curl_off_t retry_after = 0;  // negative for a date in the past
    static_cast<void>(curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response.status));
    static_cast<void>(curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &retry_after));
    response.retry_after =
        std::chrono::seconds(std::clamp<curl_off_t>(retry_after, 0, kRetryAfterSecMax));
    response.body = std::move(received.body);
    return response;
}

}  // namespace qdrantd::net
