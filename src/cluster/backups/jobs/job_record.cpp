// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/job_record.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "cluster/backups/repository/json_reader.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kJobErrorBytesMax = 1000;

/// Error messages may quote bytes that are not UTF-8.
std::string dump_record(const nlohmann::json& json) {
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

std::string key_of_job(std::uint64_t run) { return fmt::format("{}{:016x}", kJobKeyPrefix, run); }

std::string encode(const JobRecord& job) {
    return dump_record({{"run", job.run},
                        {"cluster", job.cluster},
                        {"peer", job.coordinator.value},
                        {"index", job.index},
                        {"counter", job.counter},
                        {"name", job.name},
                        {"begun", static_cast<std::uint64_t>(job.started_sec)},
                        {"scope", job.scope},
                        {"damaged", job.corrupt},
                        {"kind", static_cast<std::uint64_t>(job.work.kind)},
                        {"state", static_cast<std::uint64_t>(job.work.state)},
                        {"done", job.work.done},
                        {"all", job.work.total},
                        {"error", job.work.error.substr(0, kJobErrorBytesMax)}});
}

std::optional<JobRecord> decode_job(std::string_view json) {
    const auto object = parse_json_or_discard(json);
    JsonReader in;
    JobRecord job;
    job.run = in.number(object, "run");
    job.cluster = in.number(object, "cluster");
    job.coordinator = PeerId(in.number(object, "peer"));
    job.index = in.number(object, "index");
    job.counter = in.number(object, "counter");
    job.name = in.text(object, "name");
    job.started_sec = static_cast<std::int64_t>(in.number(object, "begun"));
    job.scope = in.number(object, "scope");
    job.corrupt = in.number(object, "damaged");
    const auto kind = in.number(object, "kind");
    const auto state = in.number(object, "state");
    job.work = {static_cast<BackupJobStatus::Kind>(kind),
                static_cast<BackupJobStatus::State>(state), in.number(object, "done"),
                in.number(object, "all"), in.text(object, "error")};
    if (!in.ok() || kind > static_cast<std::uint64_t>(BackupJobStatus::Kind::kRestore) ||
        state > static_cast<std::uint64_t>(BackupJobStatus::State::kFailed))
        return std::nullopt;
    return job;
}

std::vector<JobRecord> outstanding_failures(const std::vector<JobRecord>& jobs) {
    std::vector<JobRecord> failures;
    for (const auto& job : jobs) {
        if (job.is(BackupJobStatus::Kind::kCreate, BackupJobStatus::State::kFailed))
            failures.push_back(job);
        if (!job.is(BackupJobStatus::Kind::kCreate, BackupJobStatus::State::kDone)) continue;
        std::erase_if(failures, [&job](const JobRecord& failed) {
            return job.scope == 0 || job.scope == failed.scope;
        });
    }
    return failures;
}

std::int64_t last_success_sec(const std::vector<JobRecord>& jobs, std::int64_t now_sec) {
    const auto found = std::find_if(jobs.rbegin(), jobs.rend(), [now_sec](const JobRecord& job) {
        return job.is(BackupJobStatus::Kind::kCreate, BackupJobStatus::State::kDone) &&
               job.scope == 0 && job.started_sec <= now_sec;
    });
    return found == jobs.rend() ? 0 : found->started_sec;
}

std::string encode(const RestoreRecord& restore) {
    auto created = nlohmann::json::array();
    for (const auto& [name, incarnation] : restore.created)
        created.push_back({{"name", name}, {"incarnation", incarnation}});
    return dump_record({{"run", restore.run},
                        {"peer", restore.coordinator.value},
                        {"staged", restore.staged},
                        {"created", std::move(created)}});
}

std::optional<RestoreRecord> decode_restore_record(std::string_view json) {
    const auto object = parse_json_or_discard(json);
    JsonReader in;
    RestoreRecord restore;
    restore.run = in.number(object, "run");
    restore.coordinator = PeerId(in.number(object, "peer"));
    restore.staged = in.flag(object, "staged");
    for (const auto& entry : in.list(object, "created"))
        restore.created.emplace(in.text(entry, "name"), in.number(entry, "incarnation"));
    if (!in.ok()) return std::nullopt;
    return restore;
}

}  // namespace qdrantd::cluster
