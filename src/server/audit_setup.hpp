// SPDX-License-Identifier: Apache-2.0
// Opens the audit log from its settings.
// Thread safety: stateless functions.
// Errors: kIo, with the name of the setting to check.
#pragma once

#include <memory>

#include "server/config/settings.hpp"

namespace qdrantd {

audit::Options to_audit_options(const AuditSettings& settings);
/// Returns null if auditing is disabled.
Result<std::shared_ptr<audit::AuditLog>> open_audit_log(const AuditSettings& settings);

}  // namespace qdrantd
