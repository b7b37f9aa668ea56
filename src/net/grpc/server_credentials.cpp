// SPDX-License-Identifier: Apache-2.0
#include "net/grpc/server_credentials.hpp"

#include <grpc/grpc.h>
#include <grpc/grpc_security.h>

namespace qdrantd::net {

namespace {

class ReloadingCredentials final : public grpc::ServerCredentials {
  public:
    ReloadingCredentials(std::shared_ptr<const Certificates> certificates,
                         bool require_client_certificate)
        : certificates_(std::move(certificates)), verifies_clients_(require_client_certificate) {
        const auto request_type = require_client_certificate
                                      ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                                      : GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE;
        credentials_ = grpc_ssl_server_credentials_create_with_options(
            grpc_ssl_server_credentials_create_options_using_config_fetcher(request_type, fetch,
                                                                            this));
    }
    ~ReloadingCredentials() override { grpc_server_credentials_release(credentials_); }
    ReloadingCredentials(const ReloadingCredentials&) = delete;
    ReloadingCredentials& operator=(const ReloadingCredentials&) = delete;

    /// API keys and tokens are checked per call instead.
    void SetAuthMetadataProcessor(
        const std::shared_ptr<grpc::AuthMetadataProcessor>& /*processor*/) override {}

  private:
    int AddPortToServer(const std::string& address, grpc_server* server) override {
        return grpc_server_add_http2_port(server, address.c_str(), credentials_);
    }

    /// Called for each connection, one at a time.
    static grpc_ssl_certificate_config_reload_status fetch(
        void* credentials, grpc_ssl_server_certificate_config** config) {
        auto& self = *static_cast<ReloadingCredentials*>(credentials);
        auto texts = self.certificates_->texts();
        if (texts == self.installed_) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
        const grpc_ssl_pem_key_cert_pair pair{texts->key.c_str(), texts->certificate.c_str()};
        // gRPC requires root certificates even if it does not verify clients.
        const auto& ca_certificates =
            self.verifies_clients_ ? texts->ca_certificates : texts->certificate;
        *config = grpc_ssl_server_certificate_config_create(ca_certificates.c_str(), &pair, 1);
        self.installed_ = std::move(texts);
        return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
    }

    const std::shared_ptr<const Certificates> certificates_;
    const bool verifies_clients_;
    std::shared_ptr<const PemBundle> installed_;
    grpc_server_credentials* credentials_ = nullptr;
};

}  // namespace

std::shared_ptr<grpc::ServerCredentials> make_server_credentials(
    std::shared_ptr<const Certificates> certificates, bool require_client_certificate) {
    if (!certificates) return grpc::InsecureServerCredentials();
    return std::make_shared<ReloadingCredentials>(std::move(certificates),
                                                  require_client_certificate);
}

}  // namespace qdrantd::net
