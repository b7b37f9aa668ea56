// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/read_options.hpp"

#include <algorithm>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::cluster {

namespace {

/// No read waits this long, and the cap keeps the conversion from overflowing.
constexpr std::uint64_t kDelayMaxMs = 24UL * 60 * 60 * 1000;

}  // namespace

collection::ReadOptions read_options(const collection::Collection& target,
                                     const ReadContext& context, std::string_view stage) {
    collection::ReadOptions options;
    options.deadline = context.deadline;
    options.stale_allowed = context.stale_allowed;
    options.shard_key = keys_at(context.keys, 0);
    options.local_replica = context.local_replica;
    options.reservation = context.reservation;
    if (context.report && !stage.empty())
        options.report = context.report->stage(std::string(stage));
    const auto config = target.config();
    options.fan_out = config->params.read_fan_out_factor.value_or(0);
    if (const auto delay = config->params.read_fan_out_delay_ms.value_or(0); delay > 0)
        options.fan_out_delay = std::chrono::milliseconds(std::min(delay, kDelayMaxMs));
    if (!context.affinity.empty())
        options.affinity = std::max<std::uint64_t>(checksum64(context.affinity), 1);
    return options;
}

}  // namespace qdrantd::cluster
