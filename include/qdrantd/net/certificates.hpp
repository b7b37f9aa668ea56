// SPDX-License-Identifier: Apache-2.0
// This server's certificate and key. They are reloaded from their files at run time, so a renewal
// needs no restart.
// How to use: call load() at startup, then reload_every(). Fetch the current certificates for each
// new connection.
// Thread safety: all methods; only the owner calls reload_every(), and only once.
// Ownership: shared; a connection keeps the certificates that it was opened with.
// Errors: kBadInput, naming the setting and its file. A failed reload is logged, and the previous
// certificates stay in use.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/result.hpp>

struct ssl_ctx_st;

namespace qdrantd::net {

struct PemFile {
    std::string setting;  // the setting that names the file, for error messages
    std::string path;
};

struct CertificateOptions {
    PemFile certificate;  // followed by its intermediate certificates
    PemFile key;
    PemFile ca_certificates;  // the trusted CAs; none are loaded if the path is empty
    bool require_client_certificate = false;  // mutual TLS for REST clients
};

/// A certificate, its key and the trusted CAs, read together.
struct PemBundle {
    std::string certificate;
    std::string key;
    std::string ca_certificates;  // empty if none are configured
    bool operator==(const PemBundle&) const = default;
};

class Certificates {
  public:
    static Result<std::shared_ptr<Certificates>> load(CertificateOptions options);

    /// Never null.
    [[nodiscard]] std::shared_ptr<const PemBundle> texts() const;
    /// For TlsStream: HTTP/1.1 over TLS 1.2 or 1.3. Never null.
    [[nodiscard]] std::shared_ptr<ssl_ctx_st> http_context() const;

    /// Reads the files again.
    Status reload();
    /// Reloads the files periodically. A failed reload is retried sooner.
    void reload_every(std::chrono::seconds period);

  private:
    struct Loaded {
        std::shared_ptr<const PemBundle> texts;
        std::shared_ptr<ssl_ctx_st> http_context;
    };

    Certificates(CertificateOptions options, Loaded loaded);
    static Result<Loaded> check(const CertificateOptions& options, PemBundle texts);

    const CertificateOptions options_;
    mutable std::mutex mutex_;
    Loaded loaded_;  // guarded by mutex_
    TaskQueue reloads_{{.name = "certificate reloads"}};
    std::optional<PeriodicTask> reloader_;
};

}  // namespace qdrantd::net
