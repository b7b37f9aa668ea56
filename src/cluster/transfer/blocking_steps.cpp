// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/blocking_steps.hpp>

#include <algorithm>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

Status pause_for(Duration time, const CancellationCheck& check_cancelled) {
    constexpr Duration kCheckInterval = std::chrono::milliseconds(50);
    for (const auto until = Deadline::after(time); !until.passed();) {
        if (check_cancelled) QD_TRY(check_cancelled());
        std::this_thread::sleep_for(std::min(kCheckInterval, until.left()));
    }
    return {};
}

Result<std::string> TempPath::unused_in(const std::string& directory) {
    QD_TRY(storage::create_directories_durably(directory));
    return fmt::format("{}/{:016x}", directory, Random::entropy());
}

Result<TempPath> TempPath::in(const std::string& directory) {
    QD_ASSIGN(auto unused, unused_in(directory));
    return TempPath(std::move(unused));
}

TempPath::~TempPath() {
    if (path_.empty()) return;
    if (const auto removed = storage::remove_tree(path_); !removed.ok()) {
        log_warn("cluster", "snapshot_temp_not_removed", "path={:?} error={:?}", path_,
                 describe(removed.error()));
    }
}

}  // namespace qdrantd::cluster
