// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/certificates.hpp>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <ctime>
#include <string_view>

#include <fmt/format.h>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/context.hpp>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::net {

namespace {

namespace ssl = boost::asio::ssl;
using boost::system::error_code;

/// A failed reload is retried soon, because a renewal may replace the key just after the
/// certificate.
constexpr std::chrono::seconds kReloadRetryDelay{60};
constexpr std::chrono::seconds kReloadPeriodMax = std::chrono::hours(24 * 365);
/// Restricts TLS 1.2 to AEAD ciphers with forward secrecy. TLS 1.3 has no others.
constexpr const char* kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr std::string_view kHttp = "http/1.1";

Error pem_file_error(const PemFile& file, std::string_view problem, const std::string& reason) {
    return {ErrorCode::kBadInput,
            fmt::format("{}: {} {} ({})", file.setting, file.path, problem, reason)};
}

Result<std::string> read_pem(const PemFile& file) {
    if (file.path.empty()) return std::string();
    auto text = storage::read_file(file.path);
    if (text.ok()) return text;
    return Error{ErrorCode::kBadInput, fmt::format("{}: {}", file.setting, text.error().message)};
}

Result<PemBundle> read_pem_bundle(const CertificateOptions& options) {
    PemBundle texts;
    QD_ASSIGN(texts.certificate, read_pem(options.certificate));
    QD_ASSIGN(texts.key, read_pem(options.key));
    QD_ASSIGN(texts.ca_certificates, read_pem(options.ca_certificates));
    return texts;
}

/// The ALPN callback. It selects HTTP/1.1 and rejects clients that offer only other protocols.
int choose_protocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_length,
                    const unsigned char* offered, unsigned int offered_length, void* /*unused*/) {
    const std::string_view names(reinterpret_cast<const char*>(offered), offered_length);
    for (std::size_t at = 0; at < names.size();) {
        const auto length = static_cast<unsigned char>(names[at]);
        if (names.substr(at + 1, length) == kHttp) {
            *chosen = offered + at + 1;
            *chosen_length = length;
            return SSL_TLSEXT_ERR_OK;
        }
        at += std::size_t{length} + 1;
    }
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

void configure_tls_context(SSL_CTX* context) {
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_cipher_list(context, kCiphers);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
    // An idle connection keeps no buffers.
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_read_ahead(context, 1);  // one system call per record
    // Sessions are resumed from tickets, so the server keeps no session cache.
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_session_id_context(context, reinterpret_cast<const unsigned char*>("qdrantd"), 7);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
}

/// Also advertises the names of the CAs, so that a client with several certificates can pick one.
void require_client_certificates(SSL_CTX* context) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // Any listed certificate is a trust anchor, including an intermediate CA, as between peers.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    const auto* store_objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
    for (int i = 0; i < sk_X509_OBJECT_num(store_objects); ++i) {
        auto* authority = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(store_objects, i));
        if (authority != nullptr) SSL_CTX_add_client_CA(context, authority);
    }
}

std::int64_t expiry_of(const SSL_CTX* context) {
    std::tm end{};
    const auto* certificate = SSL_CTX_get0_certificate(context);
    if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1)
        return 0;
    return ::timegm(&end);
}

/// Exports the expiry time of the active certificate, and warns if it has passed.
void report_expiry(const CertificateOptions& options, const SSL_CTX* context) {
    static auto& expiry_gauge =
        gauge("qdrantd_net_certificate_end_seconds",
              "Expiry time of this server's certificate, in seconds since the Unix epoch");
    const auto end = expiry_of(context);
    expiry_gauge.set(end);
    if (end > std::time(nullptr)) return;
    log_warn("net", "certificate_expired", "file={} setting={}", options.certificate.path,
             options.certificate.setting);
}

}  // namespace

Result<Certificates::Loaded> Certificates::check(const CertificateOptions& options,
                                                 PemBundle texts) {
    error_code code;
    auto context = std::make_shared<ssl::context>(ssl::context::tls_server);
    auto* handle = context->native_handle();
    configure_tls_context(handle);
    // Fail on an encrypted key instead of prompting for its password.
    context->set_password_callback([](auto...) { return std::string(); }, code);
    context->use_certificate_chain(boost::asio::buffer(texts.certificate), code);
    if (code) return pem_file_error(options.certificate, "holds no certificate", code.message());
    context->use_private_key(boost::asio::buffer(texts.key), ssl::context::pem, code);
    const bool mismatch =
        ERR_GET_REASON(static_cast<unsigned long>(code.value())) == X509_R_KEY_VALUES_MISMATCH;
    if (code && !mismatch)
        return pem_file_error(options.key, "holds no unencrypted private key", code.message());
    if (code || SSL_CTX_check_private_key(handle) != 1)
        return pem_file_error(options.key, "is not the key of the certificate",
                              options.certificate.path);
    if (!options.ca_certificates.path.empty()) {
        context->add_certificate_authority(boost::asio::buffer(texts.ca_certificates), code);
        // OpenSSL accepts a file that contains no certificate.
        const auto* store_objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(handle));
        if (code || sk_X509_OBJECT_num(store_objects) == 0)
            return pem_file_error(options.ca_certificates, "holds no certificate", code.message());
    }
    if (options.require_client_certificate) require_client_certificates(handle);
    ERR_clear_error();
    return Loaded{std::make_shared<const PemBundle>(std::move(texts)),
                  std::shared_ptr<SSL_CTX>(context, handle)};
}

Result<std::shared_ptr<Certificates>> Certificates::load(CertificateOptions options) {
    QD_ASSIGN(auto texts, read_pem_bundle(options));
    QD_ASSIGN(auto loaded, check(options, std::move(texts)));
    return std::shared_ptr<Certificates>(new Certificates(std::move(options), std::move(loaded)));
}

Certificates::Certificates(CertificateOptions options, Loaded loaded)
    : options_(std::move(options)), loaded_(std::move(loaded)) {
    report_expiry(options_, loaded_.http_context.get());
}

std::shared_ptr<const PemBundle> Certificates::texts() const {
    const std::lock_guard lock(mutex_);
    return loaded_.texts;
}

std::shared_ptr<ssl_ctx_st> Certificates::http_context() const {
    const std::lock_guard lock(mutex_);
    return loaded_.http_context;
}

Status Certificates::reload() {
    QD_ASSIGN(auto current, read_pem_bundle(options_));
    // Keeping the context keeps the clients' session tickets valid.
    if (current == *texts()) return {};
    QD_ASSIGN(auto loaded, check(options_, std::move(current)));
    report_expiry(options_, loaded.http_context.get());
    log_info("net", "certificate_renewed", "file={}", options_.certificate.path);
    const std::lock_guard lock(mutex_);
    loaded_ = std::move(loaded);
    return {};
}

void Certificates::reload_every(std::chrono::seconds period) {
    const auto pause = std::min(period, kReloadPeriodMax);
    reloader_.emplace(reloads_, pause, [this] {
        const auto renewed = reload();
        if (renewed.ok()) return;
        log_error("net", "certificate_reload_failed", "error={:?}", renewed.error().message);
        reloader_->run_within(kReloadRetryDelay);
    });
    reloader_->run_within(pause);
}

}  // namespace qdrantd::net
