paddock_pch(paddock_pch_std LINKS fmt::fmt)

paddock_room(protocol/base LINKS fmt::fmt)
paddock_room(protocol/jute LINKS protocol/base Boost::headers)
paddock_room(protocol/client LINKS protocol/base protocol/jute)
paddock_room(protocol/reports LINKS fmt::fmt nlohmann_json::nlohmann_json)
paddock_room(protocol/quorum LINKS protocol/base protocol/jute protocol/client)
paddock_room(protocol/txn LINKS protocol/base protocol/jute protocol/client)
paddock_room(protocol/certs LINKS protocol/base protocol/jute OpenSSL::SSL OpenSSL::Crypto)
paddock_room(protocol/sasl LINKS protocol/base OpenSSL::Crypto Boost::headers)
paddock_room(protocol/errands PCH paddock_pch_asio LINKS protocol/base paddock_asio)
# Headers alone: the libraries are looked for when a program that is to use them starts.
paddock_room(protocol/gssapi LINKS protocol/base protocol/sasl ${CMAKE_DL_LIBS})
