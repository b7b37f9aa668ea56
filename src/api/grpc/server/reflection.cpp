// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/reflection.hpp"

#include <set>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <grpcpp/support/status_code_enum.h>

#include "qdrant/services.pb.h"
#include "standard/health.pb.h"

namespace qdrantd::grpc_api {

namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;
using grpc::reflection::v1::ServerReflectionRequest;
using grpc::reflection::v1::ServerReflectionResponse;

constexpr std::string_view kV1Package = "grpc.reflection.v1.";
constexpr std::string_view kV1AlphaPackage = "grpc.reflection.v1alpha.";

/// Adds the file and its transitive imports, each once.
// NOLINTNEXTLINE(misc-no-recursion): imports have no cycles.
void add_file(const FileDescriptor& file, std::set<std::string>& added,
              grpc::reflection::v1::FileDescriptorResponse& response) {
    if (!added.insert(file.name()).second) return;
    google::protobuf::FileDescriptorProto described;
    file.CopyTo(&described);
    described.SerializeToString(response.add_file_descriptor_proto());
    for (int i = 0; i < file.dependency_count(); ++i)
        add_file(*file.dependency(i), added, response);
}

void respond_with_file(const FileDescriptor* file, const std::string& name,
                       ServerReflectionResponse& response) {
    if (file == nullptr) {
        auto& error = *response.mutable_error_response();
        error.set_error_code(grpc::StatusCode::NOT_FOUND);
        error.set_error_message("not found: " + name);
        return;
    }
    std::set<std::string> added;
    add_file(*file, added, *response.mutable_file_descriptor_response());
}

void list_services(ServerReflectionResponse& response) {
    auto& list = *response.mutable_list_services_response();
    for (const auto* file : {qdrant::HealthCheckReply::descriptor()->file(),
                             grpc::health::v1::HealthCheckRequest::descriptor()->file(),
                             ServerReflectionRequest::descriptor()->file()}) {
        for (int i = 0; i < file->service_count(); ++i)
            list.add_service()->set_name(file->service(i)->full_name());
    }
}

}  // namespace

void handle_reflection(const ServerReflectionRequest& request, ServerReflectionResponse& response) {
    const auto& pool = *DescriptorPool::generated_pool();
    response.set_valid_host(request.host());
    *response.mutable_original_request() = request;
    switch (request.message_request_case()) {
        case ServerReflectionRequest::kFileByFilename:
            return respond_with_file(pool.FindFileByName(request.file_by_filename()),
                                     request.file_by_filename(), response);
        case ServerReflectionRequest::kFileContainingSymbol: {
            auto symbol = request.file_containing_symbol();
            if (symbol.starts_with(kV1AlphaPackage))
                symbol.replace(0, kV1AlphaPackage.size(), kV1Package);
            return respond_with_file(pool.FindFileContainingSymbol(symbol), symbol, response);
        }
        case ServerReflectionRequest::kAllExtensionNumbersOfType:
            // Proto3 messages have no extensions.
            response.mutable_all_extension_numbers_response()->set_base_type_name(
                request.all_extension_numbers_of_type());
            return;
        case ServerReflectionRequest::kListServices:
            return list_services(response);
        case ServerReflectionRequest::kFileContainingExtension:
            return respond_with_file(nullptr, request.file_containing_extension().containing_type(),
                                     response);
        case ServerReflectionRequest::MESSAGE_REQUEST_NOT_SET:
            break;
    }
    auto& error = *response.mutable_error_response();
    error.set_error_code(grpc::StatusCode::INVALID_ARGUMENT);
    error.set_error_message("the reflection request is empty");
}

}  // namespace qdrantd::grpc_api
