#include "protocol/client/opcode.h"

#include "protocol/client/operation_table.h"

namespace paddock::client {

OpKind kind_of(OpCode type) {
  return row_of(type).kind;
}

std::string_view name_of(OpCode type) {
  return row_of(type).name;
}

}  // namespace paddock::client
