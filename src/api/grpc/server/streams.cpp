// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/streams.hpp"

#include <atomic>
#include <optional>
#include <utility>

#include <grpcpp/impl/codegen/proto_utils.h>

#include "api/grpc/server/reflection.hpp"
#include "qdrant/services.pb.h"
#include "standard/health.pb.h"

namespace qdrantd::grpc_api {

using google::protobuf::Message;

namespace {

bool parse_message(grpc::ByteBuffer& bytes, Message& message) {
    return grpc::SerializationTraits<Message>::Deserialize(&bytes, &message).ok();
}

void write_message(const Message& message, grpc::ByteBuffer& bytes) {
    bool owned = false;
    bytes.Clear();
    if (!grpc::SerializationTraits<Message>::Serialize(message, &bytes, &owned).ok()) bytes.Clear();
}

const grpc::Status kDecodeFailed{grpc::StatusCode::INVALID_ARGUMENT,
                                 "failed to decode Protobuf message"};

}  // namespace

/// The base of the streaming calls. gRPC reports reads, writes and cancellation concurrently, on
/// its own threads.
class Stream : public grpc::ServerGenericBidiReactor {
  public:
    explicit Stream(OpenStreams& streams) : streams_(streams) { streams_.add(*this); }

    void OnReadDone(bool ok) final { on_message(ok ? &in_ : nullptr); }
    void OnWriteDone(bool ok) final {
        std::optional<grpc::Status> end;
        {
            const std::lock_guard lock(mutex_);
            writing_ = false;
            end = end_;
        }
        if (end) return Finish(*end);
        if (!ok) return this->end(grpc::Status::OK);
        on_written();
    }
    void OnCancel() final { end(grpc::Status::CANCELLED); }
    void OnDone() final {
        streams_.remove(*this);
        delete this;
    }
    /// Ends the stream after any write in progress. Later calls have no effect.
    void end(const grpc::Status& status) {
        {
            const std::lock_guard lock(mutex_);
            if (end_) return;
            end_ = status;
            if (writing_) return;
        }
        Finish(status);
    }

  protected:
    /// Receives each message, and null after the last one.
    virtual void on_message(grpc::ByteBuffer* bytes) = 0;
    virtual void on_written() = 0;
    void read() {
        const std::lock_guard lock(mutex_);
        if (!end_) StartRead(&in_);
    }
    void write(const Message& message) {
        const std::lock_guard lock(mutex_);
        if (end_) return;
        write_message(message, out_);
        writing_ = true;
        StartWrite(&out_);
    }

  private:
    OpenStreams& streams_;
    grpc::ByteBuffer in_;
    grpc::ByteBuffer out_;
    std::mutex mutex_;
    bool writing_ = false;
    std::optional<grpc::Status> end_;
};

namespace {

const grpc::Status kStopping{grpc::StatusCode::UNAVAILABLE, "the server is shutting down"};

/// Responds to each reflection request in order.
class Reflection final : public Stream {
  public:
    explicit Reflection(OpenStreams& streams) : Stream(streams) { read(); }

  private:
    void on_message(grpc::ByteBuffer* bytes) override {
        if (bytes == nullptr) return end(grpc::Status::OK);
        grpc::reflection::v1::ServerReflectionRequest request;
        if (!parse_message(*bytes, request)) return end(kDecodeFailed);
        grpc::reflection::v1::ServerReflectionResponse response;
        handle_reflection(request, response);
        write(response);
    }
    void on_written() override { read(); }
};

bool is_served(const std::string& service) {
    if (service.empty() || service == "grpc.health.v1.Health") return true;
    const auto& file = *qdrant::HealthCheckReply::descriptor()->file();
    for (int i = 0; i < file.service_count(); ++i) {
        if (file.service(i)->full_name() == service) return true;
    }
    return false;
}

/// Check sends the current status. Watch also sends every change, which the health checking of
/// clients waits for.
class Health final : public Stream {
  public:
    Health(bool watches, OpenStreams& streams, ReadinessMonitor& readiness)
        : Stream(streams), watches_(watches), readiness_(readiness) {
        read();
    }
    ~Health() override { readiness_.unsubscribe(this); }

  private:
    using Response = grpc::health::v1::HealthCheckResponse;

    void on_message(grpc::ByteBuffer* bytes) override {
        grpc::health::v1::HealthCheckRequest request;
        if (bytes == nullptr || !parse_message(*bytes, request)) return end(kDecodeFailed);
        if (is_served(request.service())) {
            readiness_.subscribe(this, [this](bool ready) {
                report(ready ? Response::SERVING : Response::NOT_SERVING);
            });
        } else if (watches_) {
            report(Response::SERVICE_UNKNOWN);
        } else {
            end({grpc::StatusCode::NOT_FOUND, "unknown service"});
        }
    }
    /// A change during a write is not lost, because the monitor reports the status again.
    void report(Response::ServingStatus status) {
        if (status == sent_ || busy_.exchange(true)) return;
        sent_ = status;
        Response response;
        response.set_status(status);
        write(response);
    }
    void on_written() override {
        if (!watches_) return end(grpc::Status::OK);
        busy_ = false;
    }

    const bool watches_;
    ReadinessMonitor& readiness_;
    Response::ServingStatus sent_ = Response::UNKNOWN;
    std::atomic<bool> busy_{false};
};

}  // namespace

void OpenStreams::end() {
    const std::lock_guard lock(mutex_);
    ended_ = true;
    // gRPC never invokes a reaction inline, so no stream is removed during this loop.
    for (auto* stream : open_)
        stream->end(kStopping);
}

void OpenStreams::add(Stream& stream) {
    const std::lock_guard lock(mutex_);
    open_.insert(&stream);
    if (ended_) stream.end(kStopping);
}

void OpenStreams::remove(Stream& stream) {
    const std::lock_guard lock(mutex_);
    open_.erase(&stream);
}

grpc::ServerGenericBidiReactor* make_stream(const std::string& method, OpenStreams& open,
                                            ReadinessMonitor& readiness) {
    if (method == "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo" ||
        method == "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo") {
        return new Reflection(open);
    }
    if (method == "/grpc.health.v1.Health/Check") return new Health(false, open, readiness);
    if (method == "/grpc.health.v1.Health/Watch") return new Health(true, open, readiness);
    return nullptr;
}

}  // namespace qdrantd::grpc_api
