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

    void create(SnapshotScope scope, Reply<SnapshotDescription> reply) override {
        pass(&SnapshotService::create, std::move(scope), std::move(reply));
    }
    void list(SnapshotScope scope, Reply<std::vector<SnapshotDescription>> reply) override {
        pass(&SnapshotService::list, std::move(scope), std::move(reply));
    }
    void remove(SnapshotScope scope, std::string name, Reply<bool> reply) override {
        pass(&SnapshotService::remove, std::move(scope), std::move(name), std::move(reply));
    }
    void find(SnapshotScope scope, std::string name, Reply<StoredSnapshot> reply) override {
        pass(&SnapshotService::find, std::move(scope), std::move(name), std::move(reply));
    }
    void create_temporary(SnapshotScope scope, Reply<StoredSnapshot> reply) override {
        pass(&SnapshotService::create_temporary, std::move(scope), std::move(reply));
    }
    void recover(SnapshotScope scope, std::string location, SnapshotRecoveryOptions options,
                 Reply<bool> reply) override {
        pass(&SnapshotService::recover, std::move(scope), std::move(location), std::move(options),
             std::move(reply));
    }
    void recover_upload(SnapshotScope scope, UploadedSnapshot file, SnapshotRecoveryOptions options,
                        Reply<bool> reply) override {
        pass(&SnapshotService::recover_upload, std::move(scope), std::move(file),
             std::move(options), std::move(reply));
    }
    void manifest(SnapshotScope scope, Reply<std::string> reply) override {
        pass(&SnapshotService::manifest, std::move(scope), std::move(reply));
    }
    void create_partial(SnapshotScope scope, std::string manifest,
                        Reply<std::optional<StoredSnapshot>> reply) override {
        pass(&SnapshotService::create_partial, std::move(scope), std::move(manifest),
             std::move(reply));
    }
    void recover_partial(SnapshotScope scope, UploadedSnapshot file,
                         SnapshotRecoveryOptions options,
                         Reply<PartialRecoveryOutcome> reply) override {
        pass(&SnapshotService::recover_partial, std::move(scope), std::move(file),
             std::move(options), std::move(reply));
    }
    void recover_partial_from(SnapshotScope scope, std::string url, std::string api_key,
                              Reply<PartialRecoveryOutcome> reply) override {
        pass(&SnapshotService::recover_partial_from, std::move(scope), std::move(url),
             std::move(api_key), std::move(reply));
    }
    std::map<std::string, SnapshotCounts> counts() override { return snapshots_.counts(); }
    Result<std::string> new_upload_path() override { return snapshots_.new_upload_path(); }

  private:
    static constexpr Duration kWaitMax = std::chrono::seconds(5);

    template <typename Method, typename... Args>
    void pass(Method method, SnapshotScope scope, Args... args) {
        // The empty name of a storage snapshot is the fence's name for all collections.
        const auto collection = scope.collection;
        Task run = [this, method, scope = std::move(scope), ... args = std::move(args)]() mutable {
            (snapshots_.*method)(std::move(scope), std::move(args)...);
        };
        if (fence_ == nullptr || fence_->is_open(collection)) return run();
        fence_->wait(collection, Deadline::after(kWaitMax),
                     [run = std::move(run)](const Status& /*current*/) mutable { run(); });
    }

    SnapshotService& snapshots_;
    MetadataFence* const fence_;
};

}  // namespace qdrantd::cluster
