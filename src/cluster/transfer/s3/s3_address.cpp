// SPDX-License-Identifier: Apache-2.0
#include "cluster/transfer/s3/s3_address.hpp"

#include <fmt/core.h>

#include "cluster/transfer/s3/s3_responses.hpp"

namespace qdrantd::cluster {

namespace {

std::string_view aws_partition_domain(std::string_view region) {
    if (region.starts_with("cn-")) return "amazonaws.com.cn";
    if (region.starts_with("eusc-")) return "amazonaws.eu";
    return "amazonaws.com";
}

}  // namespace

std::string s3_bucket_url(const S3Target& target) {
    auto url = target.endpoint.empty() ? fmt::format("https://s3.{}.{}", target.region,
                                                     aws_partition_domain(target.region))
                                       : target.endpoint;
    while (url.ends_with('/'))
        url.pop_back();
    const auto bucket = percent_encoded(target.bucket, false);
    if (target.addressing == S3Addressing::kPath) return fmt::format("{}/{}/", url, bucket);
    const auto scheme_end = url.find("://");
    url.insert(scheme_end == std::string::npos ? 0 : scheme_end + 3, bucket + ".");
    return url + "/";
}

std::string s3_key_prefix(std::string_view configured) {
    auto prefix = fmt::format("/{}{}", configured, configured.ends_with('/') ? "" : "/");
    // libcurl drops `.` segments from the path of an object, but not from the query of a listing.
    for (auto at = prefix.find("/./"); at != std::string::npos; at = prefix.find("/./", at))
        prefix.erase(at, 2);
    return prefix.erase(0, prefix.find_first_not_of('/'));
}

}  // namespace qdrantd::cluster
