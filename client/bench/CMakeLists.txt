paddock_room(client/bench
  LINKS client protocol/base protocol/config protocol/errands protocol/jute protocol/client nlohmann_json::nlohmann_json CLI11::CLI11)
