// SPDX-License-Identifier: Apache-2.0
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cstdlib>

#include <fmt/core.h>

#include "net/ca_bundle.hpp"
#include "net/curl_easy.hpp"

namespace qdrantd::net {

namespace {

/// Adds CAs to those that libcurl has loaded. CURLOPT_CAINFO would replace them instead.
CURLcode add_ca_certificates(CURL* /*handle*/, void* context, void* file) {
    auto* trust_store = SSL_CTX_get_cert_store(static_cast<SSL_CTX*>(context));
    const auto* path = static_cast<const char*>(file);
    return X509_STORE_load_file(trust_store, path) == 1 ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
}

struct SystemCaLocations {
    std::string bundle;     // empty: the system has none
    std::string directory;  // empty: libcurl's default
    bool bundle_from_environment = false;
    std::string missing_bundle;  // named by SSL_CERT_FILE, but it does not exist
};

const SystemCaLocations& system_ca_locations() {
    static const SystemCaLocations locations = [] {
        const auto variable = [](const char* name) {
            const char* value = std::getenv(name);
            return std::string(value == nullptr ? "" : value);
        };
        const auto named = variable("SSL_CERT_FILE");
        // As in OpenSSL, a variable that names no file does not make every connection fail.
        std::error_code absent;
        const bool exists = std::filesystem::exists(named, absent);
        return SystemCaLocations{exists ? named : find_ca_bundle(), variable("SSL_CERT_DIR"),
                                 exists, exists ? std::string() : named};
    }();
    return locations;
}

/// libcurl reports the same error for the system's bundle and for the additional file.
std::string unloadable_ca_file(const TlsClientConfig& trust) {
    const std::unique_ptr<X509_STORE, void (*)(X509_STORE*)> store(X509_STORE_new(),
                                                                   X509_STORE_free);
    const bool additional = store && !trust.ca_certificates.empty() &&
                            X509_STORE_load_file(store.get(), trust.ca_certificates.c_str()) != 1;
    ERR_clear_error();
    if (additional) return trust.ca_certificates;
    const auto& system = system_ca_locations();
    return system.bundle + (system.bundle_from_environment ? " (SSL_CERT_FILE)" : "");
}

}  // namespace

void set_tls_options(CURL* handle, const TlsClientConfig& trust) {
    const auto& system = system_ca_locations();
    set_option(handle, CURLOPT_CAINFO, system.bundle.empty() ? nullptr : system.bundle.c_str());
    if (!system.directory.empty()) set_option(handle, CURLOPT_CAPATH, system.directory.c_str());
    set_option(handle, CURLOPT_SSL_VERIFYPEER, 1L);
    set_option(handle, CURLOPT_SSL_VERIFYHOST, 2L);
    set_option(handle, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (!trust.ca_certificates.empty()) {
        set_option(handle, CURLOPT_SSL_CTX_FUNCTION, add_ca_certificates);
        set_option(handle, CURLOPT_SSL_CTX_DATA,
                   const_cast<void*>(static_cast<const void*>(trust.ca_certificates.c_str())));
    }
    if (trust.certificate.empty()) return;
    set_option(handle, CURLOPT_SSLCERT, trust.certificate.c_str());
    set_option(handle, CURLOPT_SSLKEY, trust.key.c_str());
}

bool is_certificate_error(CURLcode code) {
    return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CERTPROBLEM ||
           code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_ISSUER_ERROR;
}

std::string describe_curl_error(CURLcode code, const TlsClientConfig& trust) {
    std::string text = curl_easy_strerror(code);
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        text += ": no CA of the system or of tls.ca_cert signed it for this host";
    const auto& missing = system_ca_locations().missing_bundle;
    if (code == CURLE_PEER_FAILED_VERIFICATION && !missing.empty())
        text += fmt::format(" (SSL_CERT_FILE names {}, which does not exist)", missing);
    if (code == CURLE_SSL_CACERT_BADFILE)
        text += fmt::format(": cannot load CA certificates from {}", unloadable_ca_file(trust));
    return text;
}

}  // namespace qdrantd::net
