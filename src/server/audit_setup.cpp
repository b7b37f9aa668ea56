// SPDX-License-Identifier: Apache-2.0
#include "server/audit_setup.hpp"

#include <cstdio>

#include <fmt/format.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

audit::Options to_audit_options(const AuditSettings& settings) {
    const auto output = settings.output;
    audit::Options options;
    options.directory = settings.dir;
    options.rotation = settings.rotation;
    options.files_max = settings.max_log_files;
    options.trust_forwarded = settings.trust_forwarded_headers;
    options.log_api = settings.log_api;
    options.to_files = output != AuditOutput::kStdout && output != AuditOutput::kStderr;
    if (output == AuditOutput::kStdout || output == AuditOutput::kFileAndStdout)
        options.stream = stdout;
    if (output == AuditOutput::kStderr || output == AuditOutput::kFileAndStderr)
        options.stream = stderr;
    return options;
}

Result<std::shared_ptr<audit::AuditLog>> open_audit_log(const AuditSettings& settings) {
    if (!settings.enabled.value_or(false)) return std::shared_ptr<audit::AuditLog>();
    auto opened = audit::AuditLog::open(to_audit_options(settings));
    if (!opened.ok()) {
        auto error = std::move(opened).error();
        error.message = fmt::format("cannot open the audit log: {} (audit.dir)", error.message);
        return error;
    }
    const bool files = (*opened)->options().to_files;
    log_info("audit", "audit_enabled", "directory={:?}", files ? settings.dir : std::string());
    return std::shared_ptr<audit::AuditLog>(*std::move(opened));
}

}  // namespace qdrantd
