// What create says with its flags; shared by the command and by the operations of a transaction.
#pragma once

#include "client/client.h"
#include "client/program/shell/command.h"

namespace paddock::client::shell {

inline constexpr std::string_view kEphemeralNodeIsDeleted =
    "the ephemeral node is deleted at once. To keep it, create it at the prompt of 'paddock'";

inline constexpr FlagSpec kDataBase64Flag{"-b", "", "decode the data from base64"};
inline constexpr FlagSpec kVersionFlag{"-v", "VERSION", "fail unless the node has this data version"};
inline constexpr FlagSpec kDataFileFlag{"-f", "FILE", "read the data from a file; - is standard input"};

// The data of create and set: the second word or the file of -f, decoded with -b. Requires: one is given.
Result<std::string> data_argument(const Arguments& arguments, size_t max_data);
// Names the server's setting that may have caused `err` in this operation. Empty if there is none.
std::string_view create_advice(ErrorCode err, const TxnOp& operation);

// From -e -s -c -t and the ACL in the word at `acl_index`, if there is one.
Result<CreateOptions> create_options(const Arguments& arguments, size_t acl_index);
// The value of -v; -1, any version, without it.
Result<int32_t> version_of(const Arguments& arguments);

inline constexpr const char* kQuoteAdvice = "quote the data if it contains spaces";
// Explains why a server rejects `acl`. Empty if the cause is unknown.
std::string_view acl_advice(ErrorCode err, const std::vector<OwnedAcl>& acl);

}  // namespace paddock::client::shell
