// SPDX-License-Identifier: Apache-2.0
#include "storage/sha256.hpp"

#include <openssl/evp.h>

#include <array>

#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::storage {

struct Sha256::State {
    std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

// These calls fail only if OpenSSL was built without SHA-256 or is out of memory.
Sha256::Sha256() : state_(std::make_unique<State>()) {
    QD_ASSERT(state_->context != nullptr);
    QD_ASSERT(EVP_DigestInit_ex(state_->context.get(), EVP_sha256(), nullptr) == 1);
}

Sha256::~Sha256() = default;

void Sha256::add(std::string_view bytes) {
    QD_ASSERT(EVP_DigestUpdate(state_->context.get(), bytes.data(), bytes.size()) == 1);
}

std::string Sha256::finish() {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned int size = 0;
    QD_ASSERT(EVP_DigestFinal_ex(state_->context.get(), digest.data(), &size) == 1);
    std::string out;
    for (unsigned int i = 0; i < size; ++i)
        out += fmt::format("{:02x}", digest[i]);
    return out;
}

}  // namespace qdrantd::storage
