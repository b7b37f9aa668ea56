// SPDX-License-Identifier: Apache-2.0
// libcurl utilities that the transfers of this module share.
// Thread safety: free functions; a handle is used by one thread at a time.
#pragma once

#include <curl/curl.h>

#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/net/tls_client_config.hpp>

namespace qdrantd::net {

using EasyHandle = std::unique_ptr<CURL, void (*)(CURL*)>;
using HeaderList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

/// Returns null if memory ran out.
inline EasyHandle make_easy() {
    static std::once_flag once;
    std::call_once(once, [] { static_cast<void>(curl_global_init(CURL_GLOBAL_DEFAULT)); });
    return {curl_easy_init(), curl_easy_cleanup};
}

inline HeaderList make_headers() { return {nullptr, curl_slist_free_all}; }

inline void add_header(HeaderList& headers, const std::string& line) {
    headers.reset(curl_slist_append(headers.release(), line.c_str()));
}

/// A line break in a header would allow header injection.
inline bool has_line_break(const std::string& value) {
    return value.find_first_of("\r\n") != std::string::npos;
}

template <typename T>
void set_option(CURL* handle, CURLoption option, T value) {
    // This fails only if libcurl was built without the feature, and then the transfer fails too.
    static_cast<void>(curl_easy_setopt(handle, option, value));
}

/// Certificate verification is always enabled. `trust` must outlive the transfer.
void set_tls_options(CURL* handle, const TlsClientConfig& trust);
/// Whether the error concerns a certificate, so that a retry would not help.
bool is_certificate_error(CURLcode code);
/// Describes the error, with the likely cause if it concerns a certificate.
std::string describe_curl_error(CURLcode code, const TlsClientConfig& trust);

}  // namespace qdrantd::net
