// SPDX-License-Identifier: Apache-2.0
#include "net/response_buffer.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace qdrantd::net {

namespace {

std::size_t take_part(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& answer = *static_cast<ResponseBuffer*>(self);
    const auto total = size * count;
    if (total > answer.bytes_max - answer.body.size()) {
        answer.error = Error{ErrorCode::kInternal,
                             fmt::format("the answer has more than {} bytes", answer.bytes_max)};
        return 0;
    }
    answer.body.append(bytes, total);
    return total;
}

int ask_to_go_on(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto& answer = *static_cast<ResponseBuffer*>(self);
    if (!answer.check_cancelled) return 0;
    auto going = answer.check_cancelled();
    if (going.ok()) return 0;
    answer.error = std::move(going).error();
    return 1;
}

}  // namespace

void receive_into(CURL* curl, ResponseBuffer& answer) {
    set_option(curl, CURLOPT_WRITEFUNCTION, take_part);
    set_option(curl, CURLOPT_WRITEDATA, &answer);
    set_option(curl, CURLOPT_NOPROGRESS, 0L);
    set_option(curl, CURLOPT_XFERINFOFUNCTION, ask_to_go_on);
    set_option(curl, CURLOPT_XFERINFODATA, &answer);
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
