// Protobuf fields whose content is already encoded, or is written later. Large responses are put together
// from these, because a version is stored as it is sent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>
#include <string>
#include <string_view>

namespace paddock::etcd {

// All field numbers here are below 16, so a tag is one byte.
inline size_t field_size(size_t content_size) {
  return 1 + static_cast<size_t>(protozero::length_of_varint(content_size)) + content_size;
}

inline void append_field_head(std::string& out, uint32_t field, size_t content_size) {
  out.push_back(static_cast<char>(field << 3 | 2));
  protozero::add_varint_to_buffer(&out, content_size);
}

inline void append_field(std::string& out, uint32_t field, std::string_view content) {
  append_field_head(out, field, content.size());
  out.append(content);
}

// Leaves out a zero.
inline void append_number_field(std::string& out, uint32_t field, int64_t number) {
  if (number == 0) return;
  out.push_back(static_cast<char>(field << 3));
  protozero::add_varint_to_buffer(&out, static_cast<uint64_t>(number));
}

}  // namespace paddock::etcd
