// SPDX-License-Identifier: Apache-2.0
#include "cli/completion.hpp"

#include <fmt/format.h>

namespace qdrantd::cli {

namespace {

std::string shell_quote(std::string_view text) {
    std::string out = "'";
    for (const char c : text) {
        if (c == '\'') {
            out += "'\\''";
        } else {
            out.push_back(c);
        }
    }
    return out + "'";
}

std::string flags_of(const CommandSpec& command) {
    std::string flags;
    for (const auto& flag : command.flags)
        flags += (flags.empty() ? "" : " ") + flag.name;
    return flags;
}

/// Returns the subcommands of `parent`, or the top-level commands if `parent` is empty.
std::string subcommands_of(const std::vector<CommandSpec>& commands, std::string_view parent) {
    std::string words;
    for (const auto& command : commands) {
        std::string_view name = command.name;
        if (!parent.empty()) {
            if (!name.starts_with(parent) || name.size() <= parent.size() ||
                name[parent.size()] != ' ')
                continue;
            name.remove_prefix(parent.size() + 1);
        }
        if (name.find(' ') != std::string_view::npos) continue;
        words += words.empty() ? "" : " ";
        words += name;
    }
    return words;
}

/// Returns the `case` branches for bash and zsh, which select the candidates by the preceding
/// words. A command without subcommands completes file names.
std::string case_branches(const std::vector<CommandSpec>& commands) {
    std::string text;
    for (const auto& command : commands) {
        text += fmt::format("    {}) flags={}; words={} ;;\n", shell_quote(command.name),
                            shell_quote(flags_of(command)),
                            shell_quote(subcommands_of(commands, command.name)));
    }
    return text;
}

std::string bash_script(const std::vector<CommandSpec>& commands) {
    return fmt::format(R"(# Completion of qdrantd for bash: source <(qdrantd completion bash)
_qdrantd() {{
  local current=${{COMP_WORDS[COMP_CWORD]}} words={} flags='' command='' word
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    [[ " $words " == *" $word "* ]] || continue
    command="${{command:+$command }}$word"
    case $command in
{}    esac
  done
  if [[ $current == -* ]]; then words=$flags; fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}}
complete -o default -F _qdrantd qdrantd
)",
                       shell_quote(subcommands_of(commands, "")), case_branches(commands));
}

std::string zsh_script(const std::vector<CommandSpec>& commands) {
    return fmt::format(R"(#compdef qdrantd
# Completion of qdrantd for zsh: source <(qdrantd completion zsh)
_qdrantd() {{
  local known={} flags='' command='' word
  for word in "${{(@)words[2,CURRENT-1]}}"; do
    [[ " $known " == *" $word "* ]] || continue
    command="${{command:+$command }}$word"
    case $command in
{}    esac
  done
  if [[ $PREFIX == -* ]]; then
    compadd -- ${{=flags}}
  elif [[ -n $known ]]; then
    compadd -- ${{=known}}
  else
    _files
  fi
}}
compdef _qdrantd qdrantd
)",
                       shell_quote(subcommands_of(commands, "")), [&] {
                           auto text = case_branches(commands);
                           for (auto at = text.find("; words="); at != std::string::npos;
                                at = text.find("; words=", at))
                               text.replace(at, 8, "; known=");
                           return text;
                       }());
}

std::string fish_script(const std::vector<CommandSpec>& commands) {
    std::string text = "# Completion of qdrantd for fish: qdrantd completion fish | source\n";
    for (const auto& command : commands) {
        const auto space = command.name.rfind(' ');
        const auto parent = space == std::string::npos ? "" : command.name.substr(0, space);
        const auto condition = parent.empty()
                                   ? std::string("__fish_use_subcommand")
                                   : fmt::format("__fish_seen_subcommand_from {}", parent);
        text += fmt::format("complete -c qdrantd -n {} -a {} -d {}\n", shell_quote(condition),
                            shell_quote(command.name.substr(space + 1)),
                            shell_quote(command.description));
        for (const auto& flag : command.flags) {
            if (!flag.name.starts_with("--")) continue;
            text += fmt::format("complete -c qdrantd -n {} -l {}{} -d {}\n",
                                shell_quote(fmt::format("__fish_seen_subcommand_from {}",
                                                        command.name.substr(space + 1))),
                                flag.name.substr(2), flag.takes_value ? " -r" : "",
                                shell_quote(flag.description));
        }
    }
    return text;
}

}  // namespace

Result<std::string> completion_script(std::string_view shell,
                                      const std::vector<CommandSpec>& commands) {
    if (shell == "bash") return bash_script(commands);
    if (shell == "zsh") return zsh_script(commands);
    if (shell == "fish") return fish_script(commands);
    return Error{ErrorCode::kBadInput,
                 fmt::format("unsupported shell {}: expected bash, zsh or fish", shell)};
}

}  // namespace qdrantd::cli
