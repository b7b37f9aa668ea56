// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/extra_workers.hpp"

#include <algorithm>

#include <qdrantd/base/process_limits.hpp>

namespace qdrantd::shard {

std::size_t indexing_workers(const model::CollectionConfig& config) {
    static const std::size_t kCpus = available_cpus();
    const std::size_t threads = config.hnsw.max_indexing_threads;
    const std::size_t threads_max = config.optimizers.max_optimization_threads.value_or(UINT64_MAX);
    return std::max<std::size_t>(1, std::min(threads == 0 ? kCpus : threads, threads_max));
}

ExtraWorkers::ExtraWorkers(TaskGroup& tasks, std::size_t count, std::function<bool()> step) {
    job_->step = std::move(step);
    for (; count > 0; --count)
        post(tasks, job_);
}

void ExtraWorkers::post(TaskGroup& tasks, const std::shared_ptr<Job>& job) {
    ignore_result(tasks.post([&tasks, job] {
        if (const auto pass = job->gate.enter(); pass && job->step()) post(tasks, job);
    }),
                  "the other workers do the job");
}

}  // namespace qdrantd::shard
