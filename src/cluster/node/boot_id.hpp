// SPDX-License-Identifier: Apache-2.0
// The boot id of the running kernel, which distinguishes a process restart from a reboot.
#pragma once

#include <fstream>
#include <string>

namespace qdrantd::cluster {

/// Empty if the kernel does not report one.
inline std::string boot_id() {
    std::ifstream file("/proc/sys/kernel/random/boot_id");
    std::string id;
    std::getline(file, id);
    return id;
}

}  // namespace qdrantd::cluster
