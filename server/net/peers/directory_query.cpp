#include "server/net/peers/directory_query.h"

#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::net {

DirectoryQuery::DirectoryQuery(boost::asio::io_context& io, ElectionMeshOptions options,
                               std::vector<PeerAddress> addresses)
    : options_(std::move(options)) {
  // ZooKeeper's id for an observer that has none. As the larger id, this side keeps the connection.
  options_.self = ServerId{INT64_MAX};
  hello_ = quorum::encode_hello({options_.self, std::string(quorum::kDirectoryAddress)});
  ElectionPeerOwner& owner = *this;
  peer_ = std::make_shared<ElectionPeer>(io, ServerId{0}, owner);
  peer_->set_addresses(std::move(addresses));
  // An earlier version ignores the address of the hello, and reveals itself by answering this with its vote.
  peer_->send(quorum::encode_notification({quorum::PeerState::looking, ServerId{-1}, Zxid{-1}, 0, 0, 2, {}}));
}

DirectoryQuery::~DirectoryQuery() {
  peer_->leave();
}

void DirectoryQuery::peer_message(ServerId /*peer*/, std::string_view body) {
  const auto directory = quorum::decode_directory_frame(body);
  finish(directory ? Outcome::answered : Outcome::unsupported, directory.value_or(""));
}

void DirectoryQuery::finish(Outcome outcome, std::string_view text) {
  if (outcome_ != Outcome::pending) return;
  outcome_ = outcome;
  text_ = text;
}

}  // namespace paddock::net
