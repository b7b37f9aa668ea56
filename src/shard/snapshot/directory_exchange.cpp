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

namespace qdrantd::shard {

namespace {

constexpr std::string_view kPrefix = "exchange-";
constexpr const char* kRecordFile = "record";
/// In each staged folder, with the token: tells the new one from the old.
constexpr const char* kMarkFile = "exchange-mark";
constexpr std::uint32_t kExchangeVersion = 1;
constexpr std::size_t kExchangeChecksumBytes = 8;

std::string in(const std::string& directory, std::string_view name) {
    return fmt::format("{}/{}", directory, name);
}

Status fault_point_step(std::string_view name) {
    if (fault_point(name)) return Error{ErrorCode::kIo, fmt::format("fault: {}", name)};
    return {};
}

std::string encode(const std::set<std::string>& names) {
    std::string out;
    ByteWriter writer(out);
    writer.u32(kExchangeVersion);
    writer.varint(names.size());
    for (const auto& name : names)
        writer.str(name);
    writer.u64(checksum64(out));
    return out;
}

Result<std::set<std::string>> decode(std::string_view bytes, const std::string& path) {
    const Error corrupt{ErrorCode::kChecksum, path + ": damaged"};
    if (bytes.size() < kExchangeChecksumBytes) return corrupt;
    const auto body = bytes.substr(0, bytes.size() - kExchangeChecksumBytes);
    ByteReader checksum(bytes.substr(body.size()));
    if (checksum64(body) != checksum.u64()) return corrupt;
    ByteReader reader(body);
    if (reader.u32() != kExchangeVersion) return Error{ErrorCode::kFormat, path + ": another version"};
    std::set<std::string> names;
    const auto count = reader.varint();
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i)
        names.insert(std::string(reader.str()));
    if (!reader.ok() || !reader.at_end()) return corrupt;
    return names;
}

/// One exchange on its way.
class Exchange {
  public:
    Exchange(std::string parent, std::string token)
        : parent_(std::move(parent)),
          token_(std::move(token)),
          directory_(in(parent_, fmt::format("{}{}", kPrefix, token_))) {}

    Status stage(const StagedDirectories& staged) {
        QD_TRY(storage::create_directories_durably(directory_));
        for (const auto& [name, from] : staged) {
            QD_TRY(storage::write_file_durably(in(from, kMarkFile), token_));
            QD_TRY(storage::rename_durably(from, in(directory_, name)));
            names_.insert(name);
        }
        return write_record();
    }

    Status switch_all() {
        for (const auto& name : names_) {
            QD_TRY(change_places(name));
            arrived_.push_back(name);
        }
        QD_TRY(sync());
        return fault_point_step("shard.install.switched");
    }

    /// From here on the new ones count.
    Status commit() const {
        QD_TRY(storage::remove_file(record()));
        return storage::sync_directory(directory_);
    }

    Status write_record() const { return storage::write_file_durably(record(), encode(names_)); }

    /// Puts back what has changed places.
    Status undo() const {
        for (const auto& name : arrived_) {
            if (storage::file_exists(in(directory_, name))) {
                QD_TRY(storage::exchange_paths(in(parent_, name), in(directory_, name)));
            } else {
                QD_TRY(storage::rename_no_replace(in(parent_, name), in(directory_, name)));
            }
        }
        return {};
    }

    /// Removes what has no use any more, once it is sure that the names are as they are.
    Status clean_up() const {
        QD_TRY(sync());
        QD_TRY(commit());
        QD_TRY(quarantine_replaced());
        QD_TRY(storage::remove_tree(directory_));
        return storage::sync_directory(parent_);
    }

    /// What a start finds to undo: nothing, where it was committed or never begun.
    Status find() {
        const auto bytes = storage::read_file(record());
        if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) return {};
        if (!bytes.ok()) return bytes.error();
        QD_ASSIGN(names_, decode(*bytes, record()));
        for (const auto& name : names_) {
            QD_ASSIGN(const bool arrived, is_marked(in(parent_, name)));
            if (arrived) arrived_.push_back(name);
        }
        return {};
    }

    [[nodiscard]] const std::string& directory() const { return directory_; }

  private:
    [[nodiscard]] std::string record() const { return in(directory_, kRecordFile); }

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

    [[nodiscard]] Status change_places(const std::string& name) const {
        const auto place = in(parent_, name);
        if (storage::file_exists(place)) return storage::exchange_paths(in(directory_, name), place);
        return storage::rename_no_replace(in(directory_, name), place);
    }

    [[nodiscard]] Result<bool> is_marked(const std::string& place) const {
        const auto token = storage::read_file(in(place, kMarkFile));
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
    std::vector<std::string> arrived_;  // of these, where the new one is in place
};

void log_left(const Exchange& exchange, const Status& status) {
    // The next start goes on with it.
    if (!status.ok()) {
        log_warn("shard", "exchange_left", "folder={} error={:?}", exchange.directory(),
                 describe(status.error()));
    }
}

/// After `why`: the old ones where they were, if the disk allows it.
ExchangeOutcome taken_back(const Exchange& exchange, const Error& why, bool record_lost) {
    // Without a record a power loss might still bring the new ones.
    const auto recorded = record_lost ? exchange.write_record() : Status();
    const auto undone = recorded.ok() ? exchange.undo() : recorded;
    if (undone.ok()) {
        log_left(exchange, exchange.clean_up());
        return {why, false};
    }
    log_error("shard", "exchange_in_doubt", "folder={} error={:?}", exchange.directory(),
              describe(undone.error()));
    return {why, true};
}

}  // namespace

ExchangeOutcome exchange_directories(const std::string& parent, const StagedDirectories& staged,
                                 const std::function<Status()>& agree) {
    if (const auto begun = fault_point_step("shard.install.begin"); !begun.ok()) return {begun, false};
    Exchange exchange(parent, fmt::format("{:016x}", Random::entropy()));
    const auto ready = exchange.stage(staged);
    auto status = ready.ok() ? exchange.switch_all() : ready;
    if (status.ok() && agree) status = agree();
    if (!status.ok()) return taken_back(exchange, status.error(), false);
    if (status = exchange.commit(); !status.ok()) return taken_back(exchange, status.error(), true);
    log_left(exchange, exchange.clean_up());
    return {};
}

Status undo_exchanges(const std::string& parent) {
    std::vector<std::string> tokens;
    std::error_code error;
    std::filesystem::directory_iterator entries(parent, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto name = entries->path().filename().string();
        if (name.starts_with(kPrefix)) tokens.push_back(name.substr(kPrefix.size()));
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", parent, error.message())};
    for (const auto& token : tokens) {
        Exchange exchange(parent, token);
        QD_TRY(exchange.find());
        QD_TRY(exchange.undo());
        log_warn("shard", "exchange_ended", "folder={}", exchange.directory());
        QD_TRY(exchange.clean_up());
    }
    return {};
}

}  // namespace qdrantd::shard
