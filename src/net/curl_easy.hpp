// SPDX-License-Identifier: Apache-2.0
// What transfers with libcurl share. For this module's sources alone. Thread safety: free
// functions; a handle has one user.
#pragma once

#include <curl/curl.h>

#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/net/tls_client_config.hpp>

namespace qdrantd::net {

using EasyHandle = std::unique_ptr<CURL, void (*)(CURL*)>;
using HeaderList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

/// Null where memory is short.
inline EasyHandle make_easy() {
    static std::once_flag once;
    std::call_once(once, [] { static_cast<void>(curl_global_init(CURL_GLOBAL_DEFAULT)); });
    return {curl_easy_init(), curl_easy_cleanup};
}

inline HeaderList make_headers() { return {nullptr, curl_slist_free_all}; }

inline void add_header(HeaderList& headers, const std::string& line) {
    headers.reset(curl_slist_append(headers.release(), line.c_str()));
}

/// Nothing that would begin another header.
inline bool has_line_break(const std::string& value) {
    return value.find_first_of("\r\n") != std::string::npos;
}

template <typename T>
void set_option(CURL* handle, CURLoption option, T value) {
    // Refused only by a library built without the feature; the transfer then fails by itself.
    static_cast<void>(curl_easy_setopt(handle, option, value));
}

/// Certificates are checked, whatever was asked for. `trust` lives as long as the transfer.
void set_tls_options(CURL* handle, const TlsClientConfig& trust);
/// Whether certificates are at fault, which no repetition mends.
bool is_certificate_error(CURLcode code);
/// For the caller, with what he may do about it.
std::string describe_curl_error(CURLcode code, const TlsClientConfig& trust);

}  // namespace qdrantd::net
