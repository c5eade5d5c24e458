# `paddock init`. It knows neither the shell nor the network; its command is in client/program/offline.
paddock_room(client/program/init LINKS protocol/base protocol/certs protocol/config protocol/services)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS install.sh)
file(READ install.sh script)
file(CONFIGURE OUTPUT generated/install_script.h @ONLY CONTENT [[
#pragma once
namespace paddock::client::init {
inline constexpr const char* kInstallScript = R"SCRIPT(@script@)SCRIPT";
}
]])
target_include_directories(client_program_init PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/generated")
