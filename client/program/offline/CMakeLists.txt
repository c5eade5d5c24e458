# The commands of `paddock` that read a server's files: the only ones that know the server's rooms.
paddock_room(client/program/offline PCH paddock_pch_asio
  LINKS client/program/init client/program/shell client server/inspect server/store server/zab znode protocol/base protocol/client
  protocol/config protocol/etcd_snapshot protocol/txn server/etcd server/history server/recovery paddock_asio nlohmann_json::nlohmann_json)
