// Converts between the bytes of a terminal and the characters that the line editor works on. Pure, and
// independent of the locale.
//
// Invariant: to_bytes(to_characters(bytes)) == bytes. Well-formed UTF-8 becomes its code points. Every other
// byte becomes a private-use character that stands for it, so text in a legacy encoding passes unchanged.
#pragma once

#include <string>
#include <string_view>

namespace paddock::client::shell {

// True if `bytes` are the beginning of one UTF-8 sequence, without its end.
bool is_partial_character(std::string_view bytes);
// Removes one character from the front. Requires: `bytes` is not empty.
wchar_t take_character(std::string_view& bytes);

std::wstring to_characters(std::string_view bytes);
std::string to_bytes(std::wstring_view characters);

// Replaces the private-use characters in the editor's UTF-8 output with the bytes that they stand for.
std::string restore_bytes(std::string_view output);

}  // namespace paddock::client::shell
