// SPDX-License-Identifier: Apache-2.0
// From settings to the audit log. Thread safety: free functions. Errors: kIo with the setting to
// look at.
#pragma once

#include <memory>

#include "server/config/settings.hpp"

namespace qdrantd {

audit::Options to_audit_options(const AuditSettings& settings);
/// Null where it is off.
Result<std::shared_ptr<audit::AuditLog>> open_audit_log(const AuditSettings& settings);

}  // namespace qdrantd
