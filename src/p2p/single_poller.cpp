// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/single_poller.hpp>

#include <future>
#include <thread>

#include <grpcpp/create_channel.h>
#include <unistd.h>

#include "internal/peers.grpc.pb.h"

namespace qdrantd::p2p {

namespace {

/// gRPC 1.51 runs one callback thread per two CPUs, and at least two.
bool grpc_has_two_threads() { return ::sysconf(_SC_NPROCESSORS_CONF) < 6; }

}  // namespace

/// A call on a channel without credentials fails immediately, without connecting. Its callback
/// blocks the thread that runs it.
struct SinglePoller::Parked {
    std::shared_ptr<grpc::Channel> channel = grpc::CreateChannel("", nullptr);
    std::unique_ptr<internal::Peers::Stub> stub = internal::Peers::NewStub(channel);
    grpc::ClientContext context;
    internal::ReportRequest request;
    internal::ReportResponse response;
    std::promise<void> release;
    std::future<void> released;
};

SinglePoller::SinglePoller() {
    if (!grpc_has_two_threads()) return;
    parked_ = std::make_unique<Parked>();
    auto& parked = *parked_;
    auto released = std::make_shared<std::promise<void>>();
    parked.released = released->get_future();
    auto park = [release = parked.release.get_future().share(), released = std::move(released),
                 creator = std::this_thread::get_id()](const grpc::Status& /*failed*/) {
        // Other gRPC versions may run the callback inline, and then it must not block.
        if (std::this_thread::get_id() != creator) release.wait();
        released->set_value();
    };
    parked.stub->async()->Report(&parked.context, &parked.request, &parked.response,
                                 std::move(park));
}

SinglePoller::~SinglePoller() {
    if (!parked_) return;
    parked_->release.set_value();
    parked_->released.wait();
}

}  // namespace qdrantd::p2p
