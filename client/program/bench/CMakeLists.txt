paddock_room(client/program/bench PCH paddock_pch_asio
  LINKS client client/recipes protocol/base protocol/errands protocol/jute protocol/client nlohmann_json::nlohmann_json)
