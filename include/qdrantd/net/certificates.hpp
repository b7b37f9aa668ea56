// SPDX-License-Identifier: Apache-2.0
// The certificate of this server with its key, read from files and read anew while it runs, so that
// one that was renewed needs no restart. How to use: load() at the start, then reload_every(); who
// accepts or makes a connection asks for the current ones.
// Thread safety: all methods; reload_every() once, by the owner.
// Ownership: shared; a connection keeps what it was made with.
// Errors: kBadInput that names the setting and its file. Broken files change nothing while it runs:
// what was read before stays, and the log says so.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include <qdrantd/base/result.hpp>

struct ssl_ctx_st;

namespace qdrantd::net {

struct PemFile {
    std::string setting;  // that names it, for messages
    std::string path;
};

struct CertificateOptions {
    PemFile certificate;  // with those between it and its authority behind it
    PemFile key;
    PemFile ca_certificates;  // who may sign the certificates of others; without a path: none are read
    bool require_client_certificate = false;  // of REST: whoever connects shows one
};

/// What fits together, as one reading found it.
struct PemBundle {
    std::string certificate;
    std::string key;
    std::string ca_certificates;  // empty: none were asked for
    bool operator==(const PemBundle&) const = default;
};

class Certificates {
  public:
    static Result<std::shared_ptr<Certificates>> load(CertificateOptions options);
    ~Certificates();
    Certificates(const Certificates&) = delete;
    Certificates& operator=(const Certificates&) = delete;

    /// Never null.
    [[nodiscard]] std::shared_ptr<const PemBundle> texts() const;
    /// For TlsStream: HTTP/1.1 over TLS 1.2 or 1.3. Never null.
    [[nodiscard]] std::shared_ptr<ssl_ctx_st> http_context() const;

    /// Reads the files once more.
    Status reload();
    /// Does so again and again, and sooner after a failure.
    void reload_every(std::chrono::seconds period);

  private:
    struct Read {
        std::shared_ptr<const PemBundle> texts;
        std::shared_ptr<ssl_ctx_st> http_context;
    };

    Certificates(CertificateOptions options, Read read);
    static Result<Read> check(const CertificateOptions& options, PemBundle texts);

    const CertificateOptions options_;
    mutable std::mutex mutex_;
    Read read_;  // guarded by mutex_
    std::jthread reloader_;
};

}  // namespace qdrantd::net
