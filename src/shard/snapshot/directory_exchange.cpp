// SPDX-License-Identifier: Apache-2.0
#include "shard/snapshot/directory_exchange.hpp"

#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/snapshot/join_path.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::string_view kExchangePrefix = "exchange-";
constexpr const char* kRecordFile = "record";
/// Each staged directory gets this file with the token, which distinguishes it from the old one.
constexpr const char* kMarkerFile = "exchange-mark";
constexpr std::uint32_t kExchangeVersion = 1;
constexpr std::size_t kExchangeChecksumBytes = 8;

Status fault_point_step(std::string_view name) {
    if (fault_point(name)) return Error{ErrorCode::kIo, fmt::format("fault: {}", name)};
    return {};
}

std::string encode_exchange_record(const std::set<std::string>& names) {
    std::string out;
    ByteWriter writer(out);
    writer.u32(kExchangeVersion);
    writer.varint(names.size());
    for (const auto& name : names)
        writer.str(name);
    writer.u64(checksum64(out));
    return out;
}

Result<std::set<std::string>> decode_exchange_record(std::string_view bytes,
                                                     const std::string& path) {
    const Error corrupt{ErrorCode::kChecksum, path + ": the file is corrupt"};
    if (bytes.size() < kExchangeChecksumBytes) return corrupt;
    const auto body = bytes.substr(0, bytes.size() - kExchangeChecksumBytes);
    ByteReader checksum(bytes.substr(body.size()));
    if (checksum64(body) != checksum.u64()) return corrupt;
    ByteReader reader(body);
    if (reader.u32() != kExchangeVersion)
        return Error{ErrorCode::kFormat, path + ": unknown version"};
    std::set<std::string> names;
    const auto count = reader.varint();
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i)
        names.insert(std::string(reader.str()));
    if (!reader.ok() || !reader.at_end()) return corrupt;
    return names;
}

/// One exchange in progress.
class Exchange {
  public:
    Exchange(std::string parent, std::string token)
        : parent_(std::move(parent)),
          token_(std::move(token)),
          directory_(join_path(parent_, fmt::format("{}{}", kExchangePrefix, token_))) {}

    Status stage(const StagedDirectories& staged) {
        QD_TRY(storage::create_directories_durably(directory_));
        for (const auto& [name, from] : staged) {
            QD_TRY(storage::write_file_durably(join_path(from, kMarkerFile), token_));
            QD_TRY(storage::rename_durably(from, join_path(directory_, name)));
            names_.insert(name);
        }
        return write_record();
    }

    Status switch_all() {
        for (const auto& name : names_) {
            QD_TRY(swap_in(name));
            swapped_.push_back(name);
        }
        QD_TRY(sync());
        return fault_point_step("shard.install.switched");
    }

    /// The commit point, after which the new directories are the valid ones.
    Status commit() const {
        QD_TRY(storage::remove_file(record()));
        return storage::sync_directory(directory_);
    }

    Status write_record() const {
        return storage::write_file_durably(record(), encode_exchange_record(names_));
    }

    /// Swaps back the directories that have been swapped.
    Status undo() const {
        for (const auto& name : swapped_) {
            if (storage::file_exists(join_path(directory_, name))) {
                QD_TRY(
                    storage::exchange_paths(join_path(parent_, name), join_path(directory_, name)));
            } else {
                QD_TRY(storage::rename_no_replace(join_path(parent_, name),
                                                  join_path(directory_, name)));
            }
        }
        return {};
    }

    /// Makes the current names durable, then removes the exchange directory.
    Status clean_up() const {
        QD_TRY(sync());
        QD_TRY(commit());
        QD_TRY(quarantine_replaced());
        QD_TRY(storage::remove_tree(directory_));
        return storage::sync_directory(parent_);
    }

    /// Finds the swaps to undo after a restart. There are none if there is no record.
    Status find() {
        const auto bytes = storage::read_file(record());
        if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) return {};
        if (!bytes.ok()) return bytes.error();
        QD_ASSIGN(names_, decode_exchange_record(*bytes, record()));
        for (const auto& name : names_) {
            QD_ASSIGN(const bool swapped, is_marked(join_path(parent_, name)));
            if (swapped) swapped_.push_back(name);
        }
        return {};
    }

    [[nodiscard]] const std::string& directory() const { return directory_; }

  private:
    [[nodiscard]] std::string record() const { return join_path(directory_, kRecordFile); }

    /// A replaced shard may hold acknowledged writes that exist nowhere else. The directory is
    /// listed because the record of the names is gone after a crash that follows the commit.
    [[nodiscard]] Status quarantine_replaced() const {
        std::vector<std::string> marked;
        std::error_code error;
        std::filesystem::directory_iterator entries(directory_, error);
        for (; !error && entries != std::filesystem::directory_iterator();
             entries.increment(error)) {
            const auto path = entries->path().string();
            if (has_unmerged_marker(path)) marked.push_back(path);
        }
        if (error) return storage::file_error(error.value(), "cannot list", directory_);
        for (const auto& path : marked)
            QD_TRY(quarantine_shard(parent_, path));
        return {};
    }

    [[nodiscard]] Status swap_in(const std::string& name) const {
        const auto target = join_path(parent_, name);
        if (storage::file_exists(target))
            return storage::exchange_paths(join_path(directory_, name), target);
        return storage::rename_no_replace(join_path(directory_, name), target);
    }

    [[nodiscard]] Result<bool> is_marked(const std::string& target) const {
        const auto token = storage::read_file(join_path(target, kMarkerFile));
        if (token.ok()) return *token == token_;
        if (token.error().code == ErrorCode::kNotFound) return false;
        return token.error();
    }

    [[nodiscard]] Status sync() const {
        QD_TRY(storage::sync_directory(parent_));
        return storage::sync_directory(directory_);
    }

    const std::string parent_;
    const std::string token_;
    const std::string directory_;
    std::set<std::string> names_;
    std::vector<std::string> swapped_;  // the names whose new directory is in place
};

void log_cleanup_failure(const Exchange& exchange, const Status& status) {
    // The next start retries the cleanup.
    if (!status.ok()) {
        log_warn("shard", "shard_swap_cleanup_failed", "directory={} error={:?}",
                 exchange.directory(), describe(status.error()));
    }
}

/// Restores the old directories after the error `cause`, if the disk allows it.
ExchangeOutcome roll_back(const Exchange& exchange, const Error& cause, bool record_lost) {
    // Without the record, a power loss could still bring the new directories back.
    const auto recorded = record_lost ? exchange.write_record() : Status();
    const auto undone = recorded.ok() ? exchange.undo() : recorded;
    if (undone.ok()) {
        log_cleanup_failure(exchange, exchange.clean_up());
        return {cause, false};
    }
    log_error("shard", "shard_swap_rollback_failed", "directory={} error={:?}",
              exchange.directory(), describe(undone.error()));
    return {cause, true};
}

}  // namespace

ExchangeOutcome exchange_directories(const std::string& parent, const StagedDirectories& staged,
                                     const std::function<Status()>& confirm) {
    if (const auto begun = fault_point_step("shard.install.begin"); !begun.ok())
        return {begun, false};
    Exchange exchange(parent, fmt::format("{:016x}", Random::entropy()));
    const auto ready = exchange.stage(staged);
    auto status = ready.ok() ? exchange.switch_all() : ready;
    if (status.ok() && confirm) status = confirm();
    if (!status.ok()) return roll_back(exchange, status.error(), false);
    if (status = exchange.commit(); !status.ok()) return roll_back(exchange, status.error(), true);
    log_cleanup_failure(exchange, exchange.clean_up());
    return {};
}

Status undo_exchanges(const std::string& parent) {
    std::vector<std::string> tokens;
    std::error_code error;
    std::filesystem::directory_iterator entries(parent, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto name = entries->path().filename().string();
        if (name.starts_with(kExchangePrefix))
            tokens.push_back(name.substr(kExchangePrefix.size()));
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", parent, error.message())};
    for (const auto& token : tokens) {
        Exchange exchange(parent, token);
        QD_TRY(exchange.find());
        QD_TRY(exchange.undo());
        log_warn("shard", "shard_swap_rolled_back", "directory={}", exchange.directory());
        QD_TRY(exchange.clean_up());
    }
    return {};
}

}  // namespace qdrantd::shard
