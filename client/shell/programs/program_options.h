// Option parsing that the programs of `paddock` share. The functions throw CLI::ValidationError, which the
// caller of CLI::App::parse() catches.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "client/client.h"
#include "protocol/config/duration.h"

namespace paddock::client::shell {

// Returns milliseconds.
int64_t duration_option(const char* option, const std::string& text, const config::DurationRule& rule = {});

template <class Take>
CLI::Option* add_text_option(CLI::App& app, const char* name, const char* value, const char* help,
                             Take take) {
  return app.add_option_function<std::string>(name, take, help)->type_name(value);
}

// --digest and --acl. `client` must outlive `app`.
void add_digest_option(CLI::App& app, ClientOptions& client);
void add_acl_option(CLI::App& app, ClientOptions& client, const char* help);

}  // namespace paddock::client::shell
