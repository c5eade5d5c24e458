# The program `paddock`. No other part of the product includes these modules.
paddock_room(client/program/tree PCH paddock_pch_asio LINKS client protocol/base protocol/client protocol/quorum protocol/services)
foreach(part bench shell init offline agent main)
  add_subdirectory(${part})
endforeach()
