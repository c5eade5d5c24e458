# `paddock agent`. The core performs no I/O; port/ has the sockets, timers and files.
paddock_room(client/program/agent
  LINKS client/recipes protocol/base protocol/client protocol/config protocol/json protocol/services server/discovery
  server/http/messages nghttp2 nlohmann_json::nlohmann_json)
paddock_room(client/program/agent/port PCH paddock_pch_asio
  LINKS client/program/agent client client/four_letter client/recipes client/program/shell protocol/base protocol/client
  protocol/config protocol/services server/discovery server/http server/system/overload_queue paddock_asio nlohmann_json::nlohmann_json)
target_compile_definitions(client_program_agent_port PRIVATE PADDOCK_VERSION="${PROJECT_VERSION}")
