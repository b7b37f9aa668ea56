// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/authentication.hpp"

#include "api/grpc/method_table.hpp"

namespace qdrantd::grpc_api {

Result<access::CallerPtr> authenticate_call(const Options& options, std::string_view path,
                                            const grpc::ServerContextBase& context) {
    const auto* method = find_method(path);
    const bool open = method != nullptr && method->permission == access::Permission::kOpen;
    if (open || !options.authenticator || !options.authenticator->is_enabled())
        return access::unrestricted_caller();
    const auto value = [&context](const char* name) {
        const auto found = context.client_metadata().find(name);
        return found == context.client_metadata().end()
                   ? std::string_view()
                   : std::string_view(found->second.data(), found->second.size());
    };
    return options.authenticator->admit({value("api-key"), value("authorization")});
}

}  // namespace qdrantd::grpc_api
