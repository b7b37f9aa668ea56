// SPDX-License-Identifier: Apache-2.0
// The only source of this module that includes CLI11.
#include "cli/arguments.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "cli/commands/backups.hpp"
#include "cli/commands/bench.hpp"
#include "cli/commands/collections.hpp"
#include "cli/commands/copy.hpp"
#include "cli/commands/doctor.hpp"
#include "cli/commands/drain.hpp"
#include "cli/commands/export.hpp"
#include "cli/commands/import.hpp"
#include "cli/commands/query.hpp"
#include "cli/commands/status.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

const std::vector<std::string> kDistances{"Cosine", "Dot", "Euclid", "Manhattan"};
/// Commands that delete or overwrite data, or change the membership of a cluster.
const std::vector<std::string> kDestructiveCommands{"delete", "copy", "import", "restore", "drain"};

/// All commands; what was asked for is in `parsed` once they are parsed.
class Commands {
  public:
    explicit Commands(ParsedArguments& parsed);

    CLI::App app{
        "Commands of qdrantd. They ask a running server, by default "
        "http://localhost:6333.",
        "qdrantd"};

  private:
    /// A command with the flags that all have. `example` is what follows `qdrantd`.
    CLI::App* add(CLI::App* parent, const std::string& name, const std::string& what,
                  const std::string& example);
    template <typename Options>
    void runs(CLI::App* command, const std::shared_ptr<Options>& options,
              Result<int> (*run)(const Context&, const Options&)) {
        command->callback([this, options, run] {
            if (!parsed_.run)
                parsed_.run = [options, run](const Context& context) {
                    return run(context, *options);
                };
        });
    }

    void add_status();
    void add_doctor();
    void add_collections();
    void add_copy(CLI::App* collections);
    void add_import();
    void add_export();
    void add_query();
    void add_backup();
    void add_restore();
    void add_drain();
    void add_bench();
    void add_completion();

    ParsedArguments& parsed_;
};

CLI::App* Commands::add(CLI::App* parent, const std::string& name, const std::string& what,
                        const std::string& example) {
    auto* command = parent->add_subcommand(name, what);
    auto& server = parsed_.context.server;
    command->footer(fmt::format("Example:\n  qdrantd {}", example));
    command->add_option("--url", server.url, "Any server of the cluster; otherwise QDRANTD_URL")
        ->type_name("URL")
        ->group("Server");
    command
        ->add_option("--api-key-file", parsed_.api_key_file,
                     "File with the key; otherwise QDRANTD_API_KEY or QDRANT__SERVICE__API_KEY")
        ->type_name("PATH")
        ->group("Server");
    command
        ->add_option("--ca-file", server.ca_file,
                     "CA certificates to trust, as PEM; otherwise QDRANTD_CA_FILE")
        ->type_name("PATH")
        ->group("Server");
    command->add_flag("--json", parsed_.context.json, "The result as JSON, for programs")
        ->group("Server");
    if (std::count(kDestructiveCommands.begin(), kDestructiveCommands.end(), name) > 0)
        command->preparse_callback([this](std::size_t) { parsed_.destructive = true; });
    return command;
}

/// The environment supplies defaults before parsing, so that a flag always overrides it. CLI11's
/// envname() cannot do that here: every subcommand binds the same variable, and each one that was
/// not given the flag would overwrite it from the environment.
void default_from_environment(const char* variable, std::string& value) {
    const char* text = std::getenv(variable);
    if (text != nullptr && *text != '\0') value = text;
}

void add_filter(CLI::App* command, std::vector<std::string>& filter) {
    command
        ->add_option("--filter", filter,
                     "'city=Berlin year>=2020', or JSON as the API has it; may be repeated")
        ->type_name("CONDITIONS")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
}

void Commands::add_status() {
    auto options = std::make_shared<StatusOptions>();
    auto* command = add(&app, "status", "How the cluster is, on one screen", "status");
    command->add_flag("--all", options->all, "All collections, not only the largest");
    runs(command, options, show_status);
}

void Commands::add_doctor() {
    auto options = std::make_shared<DoctorOptions>();
    auto* command = add(
        &app, "doctor",
        "What commonly goes wrong, and what to do; status 1 where a person is needed", "doctor");
    command->add_option("--backup-hours", options->backup_age_hours_max, "Tell of backups that are older")
        ->capture_default_str();
    runs(command, options, run_doctor);
}

void Commands::add_collections() {
    struct Nothing {};
    struct Named {
        std::string name;
    };
    auto* collections =
        add(&app, "collections", "List, show, create, delete and copy collections", "collections");
    collections->callback([this] {
        if (!parsed_.run) parsed_.run = list_collections;
    });
    auto* list =
        add(collections, "list", "All collections (also without this word)", "collections list");
    runs<Nothing>(list, std::make_shared<Nothing>(),
                  [](const Context& context, const Nothing&) { return list_collections(context); });

    auto named = std::make_shared<Named>();
    auto* show = add(collections, "show", "State, vectors and payload indexes of one",
                     "collections show books");
    show->add_option("NAME", named->name)->required();
    runs<Named>(show, named, [](const Context& context, const Named& options) {
        return show_collection(context, options.name);
    });

    auto made = std::make_shared<CreateOptions>();
    auto* create = add(collections, "create", "Make a collection",
                       "collections create books --size 384 --distance Cosine");
    create->add_option("NAME", made->name)->required();
    create->add_option("--size", made->size, "Numbers of a vector");
    create->add_option("--distance", made->distance)
        ->check(CLI::IsMember(kDistances))
        ->capture_default_str();
    create->add_option("--shards", made->shards);
    create->add_option("--replicas", made->replicas, "Copies of each shard");
    create->add_option("--config", made->config,
                       "The request of the API, as JSON or a file of it, in place of the others");
    runs(create, made, create_collection);

    auto deleted = std::make_shared<DeleteOptions>();
    auto* remove = add(collections, "delete", "Delete a collection with all its points",
                       "collections delete books");
    remove->add_option("NAME", deleted->name)->required();
    remove->add_flag("--yes", deleted->yes, "Without asking");
    runs(remove, deleted, delete_collection);
    add_copy(collections);
}

void Commands::add_copy(CLI::App* collections) {
    auto options = std::make_shared<CopyOptions>();
    auto* copy = add(collections, "copy",
                     "Copy from another running server, also from Qdrant: configuration, payload "
                     "indexes and points",
                     "collections copy books --from http://old-server:6333");
    copy->add_option("NAME", options->collections);
    copy->add_option("--from", options->from.url, "The server that has them")
        ->required()
        ->type_name("URL");
    copy->add_option("--from-api-key-file", options->from_key_file,
                     "File with its key; otherwise QDRANTD_SOURCE_API_KEY")
        ->type_name("PATH");
    copy->add_flag("--all", options->all, "All its collections");
    copy->add_option("--as", options->as, "Another name for the copy");
    copy->add_flag("--aliases", options->aliases, "Also the aliases");
    copy->add_option("--shards", options->shards, "Otherwise as many as there");
    copy->add_option("--replicas", options->replicas, "Copies of each shard; otherwise as there");
    copy->add_option("--connections", options->connections)
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    runs(copy, options, copy_collections);
}

void add_reading_hints(CLI::App* command, InputHints& hints) {
    const auto option = [&](const char* name, auto& value, const char* what) {
        return command->add_option(name, value, what)->group("Reading");
    };
    option("--id", hints.id, "Column or field of the ids");
    option("--first-id", hints.first_id, "Count records without ids from this number on");
    option("--vector", hints.vector, "Column or field of the vectors; 'dim_*': one number in each");
    option("--text", hints.text, "Column or field that a model of the server makes the vector of");
    option("--model", hints.model, "That model")->capture_default_str();
    option("--vector-name", hints.vector_name, "Of the collection, where its vectors have names");
    option("--payload", hints.payload, "File with the payloads of an array of vectors");
    option("--columns", hints.columns, "Names of the columns, of a table without a header")
        ->delimiter(',')
        ->expected(1);
    option("--encoding", hints.encoding, "Such as windows-1252; otherwise it is found");
    command
        ->add_option_function<std::string>(
            "--separator",
            [&hints](const std::string& text) {
                hints.separator = text == "tab" || text == "\\t" ? '\t' : text.front();
            },
            "Between the cells of a table, or `tab`; otherwise it is found")
        ->check([](const std::string& text) {
            const bool one = text.size() == 1 || text == "tab" || text == "\\t";
            return one ? std::string() : std::string("one sign, or `tab`");
        })
        ->group("Reading");
    command
        ->add_option_function<std::string>(
            "--decimal",
            [&hints](const std::string& mark) {
                hints.decimal = mark == "comma" ? DecimalSeparator::kComma : DecimalSeparator::kPoint;
            },
            "What parts decimals, where 1,234 may be either")
        ->check(CLI::IsMember({"comma", "point"}))
        ->group("Reading");
}

void Commands::add_import() {
    auto options = std::make_shared<ImportOptions>();
    options->hints.model = "qdrant/bm25";
    auto* command = add(&app, "import", "Points from files: JSON lines, CSV, NumPy",
                        "import books books.csv --vector embedding");
    command->add_option("COLLECTION", options->collection, "Made where it is missing")->required();
    command->add_option("FILES", options->files, "`-` is standard input")->required();
    command->add_option("--distance", options->distance, "Of a collection that is made")
        ->check(CLI::IsMember(kDistances))
        ->capture_default_str();
    command
        ->add_option_function<std::string>(
            "--on-error",
            [options](const std::string& how) { options->skip_errors = how == "skip"; },
            "stop (default) at a record that cannot be read or written, or skip it")
        ->check(CLI::IsMember({"stop", "skip"}));
    command->add_flag("--from-start", options->from_start,
                      "Not where an import that was cut off ended");
    command->add_option("--batch", options->batch, "Points of a request, at most")
        ->check(CLI::Range(1, 100'000))
        ->capture_default_str();
    command->add_option("--connections", options->connections, "Requests at once")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    add_reading_hints(command, options->hints);
    runs(command, options, import_files);
}

void Commands::add_export() {
    auto options = std::make_shared<ExportOptions>();
    auto* command = add(&app, "export", "Points as a file that `import` reads",
                        "export books books.jsonl --filter 'year>=2020'");
    command->add_option("COLLECTION", options->collection)->required();
    command->add_option("FILE", options->file, "`.jsonl`, `.csv` or `.npy`; `-` is standard output")
        ->capture_default_str();
    command->add_option("--format", options->format, "Otherwise by the name of the file")
        ->check(CLI::IsMember({"jsonl", "csv", "npy"}));
    add_filter(command, options->filter);
    command->add_option("--using", options->using_vector, "Name of the vector, for .npy");
    command->add_flag("--without-vectors", options->without_vectors);
    command->add_flag("--plain", options->plain, "Without the lines that mark begin and end");
    runs(command, options, export_points);
}

void Commands::add_query() {
    auto options = std::make_shared<QueryOptions>();
    auto* command = add(&app, "query", "The nearest points, or those that a filter leaves",
                        "query books --id 17 --filter 'city=Berlin year>=2020'");
    command->add_option("COLLECTION", options->collection)->required();
    command->add_option("--id", options->id, "Nearest to this point");
    command->add_option("--vector", options->vector,
                        "Nearest to this one: '0.1, 0.2, …', or a file (text, JSON, .npy)");
    command->add_option("--text", options->text, "Nearest to this text, by a model of the server");
    command->add_option("--model", options->model)->capture_default_str();
    command->add_option("--using", options->using_vector, "Name of the vector");
    add_filter(command, options->filter);
    command->add_option("--limit", options->limit, "Hits")->capture_default_str();
    command->add_flag("--explain", options->explain,
                      "Also what it cost, and which index is missing");
    command->add_flag("--with-vectors", options->with_vectors);
    runs(command, options, run_query);
}

void Commands::add_backup() {
    struct Named {
        std::string name = "latest";
        bool yes = false;
    };
    auto* backup =
        add(&app, "backup", "Make a backup of the whole cluster, or look after them", "backup");
    auto collections = std::make_shared<std::vector<std::string>>();
    auto* only = backup->add_option("--collection", *collections, "Only this one; may be repeated");
    only->expected(1)->take_all()->allow_extra_args(false);
    backup->callback([this, collections] {
        if (parsed_.run) return;
        parsed_.run = [collections](const Context& context) {
            return create_backup(context, *collections);
        };
    });
    auto* list = add(backup, "list", "All backups, the newest first", "backup list");
    auto named = std::make_shared<Named>();
    runs<Named>(list, named,
                [](const Context& context, const Named&) { return list_backups(context); });
    auto* verify = add(backup, "verify", "Read a backup back, and compare its checksums",
                       "backup verify latest");
    verify->add_option("NAME", named->name)->capture_default_str();
    runs<Named>(verify, named, [](const Context& context, const Named& options) {
        return verify_backup(context, options.name);
    });
    auto* remove = add(backup, "delete", "Delete a backup", "backup delete NAME");
    remove->add_option("NAME", named->name)->required();
    remove->add_flag("--yes", named->yes, "Without asking");
    runs<Named>(remove, named, [](const Context& context, const Named& options) {
        return delete_backup(context, options.name, options.yes);
    });
    for (auto* command : {list, verify, remove})
        command->excludes(only);
}

void Commands::add_restore() {
    auto options = std::make_shared<RestoreOptions>();
    auto* command = add(&app, "restore", "Bring collections back from a backup",
                        "restore latest --collection books --rename books=books_of_monday");
    command->add_option("NAME", options->name)->capture_default_str();
    command->add_option("--collection", options->collections, "Only this one; may be repeated")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    command->add_option("--rename", options->rename, "OLD=NEW; may be repeated")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    command->add_flag("--overwrite", options->overwrite, "Replace collections that are there");
    runs(command, options, restore_backup);
}

void Commands::add_drain() {
    auto options = std::make_shared<DrainOptions>();
    auto* command =
        add(&app, "drain", "Move all data off a peer, before it goes", "drain 10.0.0.3 --remove");
    command->add_option("PEER", options->peer, "Its id, or a part of its address")->required();
    command->add_flag("--remove", options->remove, "Take it out of the cluster at the end");
    command->add_flag("--no-wait", options->no_wait, "Only begin");
    command->add_flag("--stop", options->stop, "End a drain");
    runs(command, options, drain_peer);
}

void Commands::add_bench() {
    auto options = std::make_shared<BenchOptions>();
    auto* command =
        add(&app, "bench", "How fast a server searches and takes points, and its recall",
            "bench books --seconds 10 --clients 8");
    command->add_option("COLLECTION", options->collection,
                        "Searched, not changed; without one generated points are written to a new "
                        "collection, which is deleted at the end");
    command->add_option("--seconds", options->seconds, "Of searches")->capture_default_str();
    command->add_option("--clients", options->clients, "At once")
        ->check(CLI::Range(1, 1024))
        ->capture_default_str();
    command->add_option("--limit", options->limit, "Hits of a search")->capture_default_str();
    command->add_option("--ef", options->ef, "Width of the search; otherwise the server's");
    command->add_option("--queries", options->queries,
                        "NumPy file of vectors; otherwise points of the collection");
    command->add_option("--using", options->using_vector, "Name of the vector");
    add_filter(command, options->filter);
    command->add_option("--points", options->points, "That are generated")->capture_default_str();
    command->add_option("--size", options->size, "Numbers of their vectors")
        ->check(CLI::Range(1, 65'536))
        ->capture_default_str();
    runs(command, options, run_bench);
}

void Commands::add_completion() {
    auto shell = std::make_shared<std::string>("bash");
    auto* command = app.add_subcommand("completion", "A script that completes commands in a shell");
    command->footer("Example:\n  source <(qdrantd completion bash)");
    command->add_option("SHELL", *shell)->check(CLI::IsMember({"bash", "zsh", "fish"}))->required();
    runs<std::string>(command, shell, [](const Context&, const std::string& name) -> Result<int> {
        QD_ASSIGN(const auto script, completion_script(name, command_specs()));
        print(script);
        return kDone;
    });
}

Commands::Commands(ParsedArguments& parsed) : parsed_(parsed) {
    app.require_subcommand(1);
    add_status();
    add_doctor();
    add_collections();
    add_import();
    add_export();
    add_query();
    add_backup();
    add_restore();
    add_drain();
    add_bench();
    add_completion();
}

void append_words(CLI::App* parent, const std::string& prefix, std::vector<CommandSpec>& words) {
    for (auto* command : parent->get_subcommands([](CLI::App*) { return true; })) {
        CommandSpec one{prefix + command->get_name(), command->get_description(), {}};
        for (const auto* option : command->get_options()) {
            if (option->get_lnames().empty()) continue;
            one.flags.push_back({"--" + option->get_lnames().front(), option->get_description(),
                                 option->get_items_expected_max() > 0});
        }
        const auto name = one.name;
        words.push_back(std::move(one));
        append_words(command, name + " ", words);
    }
}

}  // namespace

ParsedArguments parse_arguments(const std::vector<std::string>& arguments) {
    ParsedArguments parsed;
    default_from_environment("QDRANTD_URL", parsed.context.server.url);
    default_from_environment("QDRANTD_CA_FILE", parsed.context.server.ca_file);
    Commands commands(parsed);
    try {
        // CLI11 takes the arguments last first.
        commands.app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
    } catch (const CLI::ParseError& error) {
        std::ostringstream out;
        std::ostringstream err;
        parsed.exit_status = commands.app.exit(error, out, err) == 0 ? kDone : kBadCommandLine;
        parsed.out = out.str();
        parsed.err = err.str();
    }
    return parsed;
}

std::vector<CommandSpec> command_specs() {
    ParsedArguments parsed;
    Commands commands(parsed);
    std::vector<CommandSpec> words;
    append_words(&commands.app, "", words);
    return words;
}

}  // namespace qdrantd::cli
