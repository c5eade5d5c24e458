paddock_room(client/shell PCH paddock_pch_shell
  LINKS client client/recipes client/session client/bench protocol/base protocol/errands protocol/jute protocol/client
  protocol/quorum protocol/reports paddock_asio
  nlohmann_json::nlohmann_json CLI11::CLI11 edit)
paddock_large_units(client_shell)
# Neighbours share a unit, which then compiles CLI11 for all three.
paddock_compile_last(client_shell programs/guarded_main.cpp security.cpp shell_main.cpp)
target_compile_definitions(client_shell PRIVATE PADDOCK_VERSION="${PROJECT_VERSION}")
