// SPDX-License-Identifier: Apache-2.0
#include "server/tls_setup.hpp"

#include <filesystem>
#include <system_error>

#include <qdrantd/base/log.hpp>
#include <qdrantd/net/peer_certificate.hpp>
#include <qdrantd/p2p/peer_uri.hpp>

namespace qdrantd {

Result<std::shared_ptr<net::Certificates>> load_certificates(const Settings& settings) {
    const auto& tls = settings.tls;
    const bool verify_clients = settings.service.verify_https_client_certificate;
    const bool peer_tls = settings.cluster.enabled && settings.cluster.p2p_enable_tls;
    const bool client_tls = settings.service.enable_tls;
    const auto ttl = tls.cert_ttl_sec ? fmt::format(" (TTL: {})", *tls.cert_ttl_sec) : "";
    for (const auto* api_name : {"REST", "gRPC"}) {
        log_info("daemon",
                 client_tls ? fmt::format("TLS enabled for {} API{}", api_name, ttl)
                            : fmt::format("TLS disabled for {} API", api_name),
                 "");
    }
    if (!client_tls && !peer_tls) return std::shared_ptr<net::Certificates>();
    net::CertificateOptions options;
    options.certificate = {"tls.cert", tls.cert};
    options.key = {"tls.key", tls.key};
    if (verify_clients || peer_tls)
        options.ca_certificates = {"tls.ca_cert", tls.ca_cert.value_or("")};
    options.require_client_certificate = verify_clients;
    QD_ASSIGN(auto certificates, net::Certificates::load(std::move(options)));
    if (tls.cert_ttl_sec) certificates->reload_every(std::chrono::seconds(*tls.cert_ttl_sec));
    return certificates;
}

Status check_own_certificate(const Settings& settings, const net::Certificates& certificates,
                             const std::string& uri, bool joining) {
    const auto address = p2p::PeerUri::parse(uri);
    const auto host = address.ok() ? address->host : std::string();
    for (const auto& problem : net::check_peer_certificate(*certificates.texts(), host)) {
        const auto text = fmt::format("tls.cert: {} {}", settings.tls.cert, problem.message);
        if (joining && problem.fatal)
            return Error{ErrorCode::kPreconditionFailed, "Cannot join the cluster: " + text};
        log_at(problem.fatal ? LogLevel::kError : LogLevel::kWarn, "daemon",
               "peer_certificate_unsuitable", "problem={:?}", text);
    }
    return {};
}

net::TlsClientConfig to_tls_client_config(const Settings& settings) {
    net::TlsClientConfig trust;
    std::error_code ignored;
    const auto& path = settings.tls.ca_cert;
    // The setting has a default path, and that file need not exist.
    if (path && std::filesystem::exists(*path, ignored)) trust.ca_certificates = *path;
    return trust;
}

net::TlsClientConfig to_download_tls_config(const Settings& settings) {
    auto trust = to_tls_client_config(settings);
    if (!settings.service.verify_https_client_certificate) return trust;
    trust.certificate = settings.tls.cert;
    trust.key = settings.tls.key;
    return trust;
}

}  // namespace qdrantd
