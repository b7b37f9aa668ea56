// SPDX-License-Identifier: Apache-2.0
#include "text/identifiers.hpp"

#include <algorithm>

#include "text/characters.hpp"

namespace qdrantd::text {

namespace {

/// Returns the end of the first word of `part`: before an upper-case letter that follows any other
/// character, or before the last letter of an upper-case run that is followed by a word.
std::size_t end_of_word(std::string_view part) {
    std::size_t at = 0;
    bool was_upper = is_upper_case(next_character(part, at));
    std::size_t last = 0;  // offset of the character before `at`
    while (at < part.size()) {
        const std::size_t here = at;
        const auto character = next_character(part, at);
        const bool upper = is_upper_case(character);
        if (upper && !was_upper) return here;
        if (!upper && was_upper && last > 0 && is_letter(character)) {
            std::size_t lookahead = at;
            // The plural of an abbreviation, as in `getURLs`.
            const auto next =
                at < part.size() ? next_character(part, lookahead) : kInvalidCharacter;
            const bool plural = character == 's' && (!is_letter(next) || is_upper_case(next));
            if (!plural) return last;
        }
        was_upper = upper;
        last = here;
    }
    return part.size();
}

}  // namespace

bool is_identifier_character(std::int32_t character) {
    return character == '_' || is_letter_or_number(character);
}

void split_identifier(std::string_view identifier,
                      const std::function<void(std::string_view)>& word,
                      const std::function<void(std::string_view)>& joined) {
    std::string concatenated;
    std::size_t parts = 0;
    const bool number = !identifier.empty() && is_ascii_digit(identifier.front());
    while (!identifier.empty()) {
        const auto part = identifier.substr(0, identifier.find('_'));
        identifier.remove_prefix(std::min(part.size() + 1, identifier.size()));
        if (part.empty()) continue;
        ++parts;
        concatenated += part;
        if (number) continue;
        auto rest = part;
        while (!rest.empty()) {
            const auto first = rest.substr(0, end_of_word(rest));
            word(first);
            rest.remove_prefix(first.size());
            if (rest.empty() && first.size() < part.size()) joined(part);
        }
    }
    if (number) word(concatenated);
    if (!number && parts > 1) joined(concatenated);
}

}  // namespace qdrantd::text
