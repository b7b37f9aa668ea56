// SPDX-License-Identifier: Apache-2.0
// The snapshot service of a cluster peer: a request waits at the MetadataFence before its
// collection name or alias is resolved. The wait is bounded, and the request then runs with the
// metadata that the peer has, because snapshots are how data is rescued from a broken cluster.
// Thread safety: all methods. Ownership: borrows the service and the fence.
// Errors: those of the wrapped service.
#pragma once

#include <chrono>
#include <utility>

#include <qdrantd/cluster/routing/metadata_fence.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>

namespace qdrantd::cluster {

class FencedSnapshots final : public SnapshotService {
  public:
    /// `fence` is null on a standalone server.
    FencedSnapshots(SnapshotService& snapshots, MetadataFence* fence)
        : snapshots_(snapshots), fence_(fence) {}

    void create(SnapshotScope subject, Reply<SnapshotDescription> reply) override {
        pass(&SnapshotService::create, std::move(subject), std::move(reply));
    }
    void list(SnapshotScope subject, Reply<std::vector<SnapshotDescription>> reply) override {
        pass(&SnapshotService::list, std::move(subject), std::move(reply));
    }
    void remove(SnapshotScope subject, std::string name, Reply<bool> reply) override {
        pass(&SnapshotService::remove, std::move(subject), std::move(name), std::move(reply));
    }
    void find(SnapshotScope subject, std::string name, Reply<StoredSnapshot> reply) override {
        pass(&SnapshotService::find, std::move(subject), std::move(name), std::move(reply));
    }
    void create_temporary(SnapshotScope subject, Reply<StoredSnapshot> reply) override {
        pass(&SnapshotService::create_temporary, std::move(subject), std::move(reply));
    }
    void recover(SnapshotScope subject, std::string location, SnapshotRecoveryOptions how,
                 Reply<bool> reply) override {
        pass(&SnapshotService::recover, std::move(subject), std::move(location), std::move(how),
             std::move(reply));
    }
    void recover_upload(SnapshotScope subject, UploadedSnapshot file, SnapshotRecoveryOptions how,
                        Reply<bool> reply) override {
        pass(&SnapshotService::recover_upload, std::move(subject), std::move(file), std::move(how),
             std::move(reply));
    }
    void manifest(SnapshotScope subject, Reply<std::string> reply) override {
        pass(&SnapshotService::manifest, std::move(subject), std::move(reply));
    }
    void create_partial(SnapshotScope subject, std::string manifest,
                         Reply<std::optional<StoredSnapshot>> reply) override {
        pass(&SnapshotService::create_partial, std::move(subject), std::move(manifest),
             std::move(reply));
    }
    void recover_partial(SnapshotScope subject, UploadedSnapshot file, SnapshotRecoveryOptions how,
                            Reply<PartialRecoveryOutcome> reply) override {
        pass(&SnapshotService::recover_partial, std::move(subject), std::move(file),
             std::move(how), std::move(reply));
    }
    void recover_partial_from(SnapshotScope subject, std::string url, std::string api_key,
                      Reply<PartialRecoveryOutcome> reply) override {
        pass(&SnapshotService::recover_partial_from, std::move(subject), std::move(url), std::move(api_key),
             std::move(reply));
    }
    std::map<std::string, SnapshotCounts> counts() override { return snapshots_.counts(); }
    Result<std::string> new_upload_path() override { return snapshots_.new_upload_path(); }

  private:
    static constexpr Duration kWaitMax = std::chrono::seconds(5);

    template <typename Method, typename... Args>
    void pass(Method method, SnapshotScope subject, Args... args) {
        // The empty name of a storage snapshot is the fence's name for all collections.
        const auto collection = subject.collection;
        Task run = [this, method, subject = std::move(subject),
                    ... args = std::move(args)]() mutable {
            (snapshots_.*method)(std::move(subject), std::move(args)...);
        };
        if (fence_ == nullptr || fence_->is_open(collection)) return run();
        fence_->wait(collection, Deadline::after(kWaitMax),
                     [run = std::move(run)](const Status& /*current*/) mutable { run(); });
    }

    SnapshotService& snapshots_;
    MetadataFence* const fence_;
};

}  // namespace qdrantd::cluster
