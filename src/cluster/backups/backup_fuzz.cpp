// SPDX-License-Identifier: Apache-2.0
// Fuzzes the data that backups read from the target and from other peers.
#include <qdrantd/cluster/backups/backup_options.hpp>

#include "cluster/backups/backup_wire.hpp"
#include "cluster/backups/jobs/job_record.hpp"
#include "cluster/backups/repository/manifest.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(backup_fuzz) {
    if (const auto request = from_wire<BackupRequest>(input); request.ok()) {
        const auto round_trip = from_wire<BackupRequest>(to_wire(*request));
        QD_HOLDS(round_trip.ok() && *round_trip == *request);
    }
    if (const auto response = from_wire<BackupResponse>(input); response.ok()) {
        const auto round_trip = from_wire<BackupResponse>(to_wire(*response));
        QD_HOLDS(round_trip.ok() && *round_trip == *response);
    }
    if (const auto manifest = decode_manifest(input); manifest.ok()) {
        const auto bytes = encode(*manifest);
        const auto round_trip = decode_manifest(bytes);
        QD_HOLDS(round_trip.ok() && encode(*round_trip) == bytes);
    }
    static_cast<void>(decode_verification(input));
    static_cast<void>(decode_run(input));
    if (const auto job = decode_job(input)) QD_HOLDS(decode_job(encode(*job)).has_value());
    if (const auto restore = decode_restore_record(input))
        QD_HOLDS(decode_restore_record(encode(*restore)) == restore);
    if (const auto schedule = parse_schedule(input); schedule.ok())
        QD_HOLDS(next_backup_time(*schedule, 1'700'000'000) > 1'700'000'000);
}

}  // namespace qdrantd::cluster
