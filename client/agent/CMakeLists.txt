# `paddock agent`. The core performs no I/O; port/ has the sockets, timers and files.
paddock_room(client/agent
  LINKS client/recipes protocol/base protocol/client protocol/config protocol/services server/discovery server/http/messages nghttp2
  nlohmann_json::nlohmann_json)
paddock_room(client/agent/port PCH paddock_pch_asio
  LINKS client/agent client client/four_letter client/recipes client/shell protocol/base protocol/client protocol/config protocol/services server/discovery server/http
  paddock_asio nlohmann_json::nlohmann_json)
target_compile_definitions(client_agent_port PRIVATE PADDOCK_VERSION="${PROJECT_VERSION}")
