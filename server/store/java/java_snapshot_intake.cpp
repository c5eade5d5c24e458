#include "server/store/java/java_snapshot_intake.h"

#include <algorithm>

#include "protocol/jute/endian.h"
#include "protocol/txn/txn.h"
#include "server/store/java/java_snapshot.h"

namespace paddock::store {
namespace {

constexpr size_t kHeadBytes = 16;
constexpr size_t kSealBytes = 13;
constexpr size_t kDigestBytes = 20;
constexpr size_t kZxidBytes = 8;
constexpr std::string_view kSealEnd("\0\0\0\1/", 5);
constexpr std::string_view kGzipMagic = "\x1f\x8b";
constexpr std::string_view kSnappyMagic = "\x82SNAPPY";
constexpr size_t kInflatedBytes = 1 << 18;

}  // namespace

JavaSnapshotParser::JavaSnapshotParser(quorum::SnapshotVisitor& visitor, int32_t max_buffer)
    : parser_(visitor, max_buffer, quorum::SnapshotClosing::nothing), adler_(adler32(0, nullptr, 0)) {}

JavaSnapshotParser::~JavaSnapshotParser() {
  if (packing_ == Packing::gzip) inflateEnd(&gzip_);
}

Status JavaSnapshotParser::feed(std::string_view piece, bool last) {
  if (packing_ == Packing::unknown) {
    // What it is the first bytes say, which may come one by one.
    head_ += piece;
    if (head_.size() < kSnappyMagic.size() && !last) return ok_status();
    const std::string begun = std::exchange(head_, {});
    if (Status opened = open(begun); !opened) return opened;
    return feed(begun, last);
  }
  const Status taken = packing_ == Packing::gzip ? inflate_piece(piece) : take(piece);
  return taken && last ? finish() : taken;
}

Status JavaSnapshotParser::open(std::string_view begun) {
  if (begun.starts_with(kSnappyMagic))
    return make_fault("it is compressed with snappy, which Paddock cannot read; use gzip or no compression");
  packing_ = Packing::none;
  if (!begun.starts_with(kGzipMagic)) return ok_status();
  constexpr int kGzipWindow = 15 + 16;
  if (inflateInit2(&gzip_, kGzipWindow) != Z_OK)
    return make_fault("there is not enough memory to decompress it");
  packing_ = Packing::gzip;
  inflated_.resize(kInflatedBytes);
  return ok_status();
}

Status JavaSnapshotParser::inflate_piece(std::string_view piece) {
  gzip_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
  gzip_.avail_in = static_cast<uInt>(piece.size());
  bool is_full = false;
  while (!gzip_ended_ && (gzip_.avail_in > 0 || is_full)) {
    gzip_.next_out = reinterpret_cast<Bytef*>(inflated_.data());
    gzip_.avail_out = static_cast<uInt>(inflated_.size());
    const int result = inflate(&gzip_, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
      return make_fault("it is damaged: its gzip stream is invalid after {} decompressed bytes", bytes_);
    gzip_ended_ = result == Z_STREAM_END;
    is_full = gzip_.avail_out == 0;
    const std::string_view plain(inflated_.data(), inflated_.size() - gzip_.avail_out);
    if (Status taken = take(plain); !taken) return taken;
  }
  return gzip_.avail_in == 0 ? ok_status() : make_fault("it has extra data after the end of its gzip stream");
}

Status JavaSnapshotParser::take(std::string_view plain) {
  bytes_ += plain.size();
  const auto seal = [this](std::string_view read) {
    adler_ = adler32_z(adler_, reinterpret_cast<const Bytef*>(read.data()), read.size());
  };
  if (head_.size() < kHeadBytes) {
    const std::string_view head = plain.substr(0, kHeadBytes - head_.size());
    head_ += head;
    plain.remove_prefix(head.size());
    seal(head);
    if (head_.size() >= 4 && jute::load_int(head_.data()) != kJavaSnapshotMagic)
      return make_fault("it is not a ZooKeeper snapshot: it does not begin with ZKSN");
  }
  if (!parser_.ended()) {
    const Result<size_t> fed = parser_.feed(plain);
    if (!fed) return fed.fault();
    seal(plain.substr(0, *fed));
    plain.remove_prefix(*fed);
  }
  if (tail_.size() + plain.size() > kSealBytes + kDigestBytes + kSealBytes + kZxidBytes + kSealBytes)
    return make_fault("it has extra data after its end at offset {}", kHeadBytes + parser_.offset());
  tail_ += plain;
  return ok_status();
}

Status JavaSnapshotParser::finish() {
  const bool is_whole = parser_.ended() && (packing_ != Packing::gzip || gzip_ended_);
  if (!is_whole) return make_fault("it is truncated after {} bytes", bytes_);
  if (Status sealed = read_seal(); !sealed) return sealed;
  if (tail_.size() >= kDigestBytes + kSealBytes) {
    digest_ = {jute::load_long(tail_.data()), jute::load_int(tail_.data() + 8),
               jute::load_long(tail_.data() + 12)};
    adler_ = adler32_z(adler_, reinterpret_cast<const Bytef*>(tail_.data()), kDigestBytes);
    tail_.erase(0, kDigestBytes);
    if (Status sealed = read_seal(); !sealed) return sealed;
  }
  if (!tail_.empty()) {
    if (tail_.size() != kZxidBytes + kSealBytes)
      return make_fault("it is truncated, or has extra data after its end, at byte {}",
                        bytes_ - tail_.size());
    last_applied_ = Zxid{jute::load_long(tail_.data())};
    adler_ = adler32_z(adler_, reinterpret_cast<const Bytef*>(tail_.data()), kZxidBytes);
    tail_.erase(0, kZxidBytes);
    if (Status sealed = read_seal(); !sealed) return sealed;
  }
  return ok_status();
}

// Of all that was read before it, other seals included.
Status JavaSnapshotParser::read_seal() {
  if (tail_.size() < kSealBytes || std::string_view(tail_).substr(8, kSealEnd.size()) != kSealEnd)
    return make_fault("it is truncated after {} bytes", bytes_);
  if (static_cast<uint64_t>(jute::load_long(tail_.data())) != adler_)
    return make_fault("it is damaged: its checksum does not match its content");
  adler_ = adler32_z(adler_, reinterpret_cast<const Bytef*>(tail_.data()), kSealBytes);
  tail_.erase(0, kSealBytes);
  return ok_status();
}

JavaSnapshotIntake::JavaSnapshotIntake(const znode::Options& options, int32_t max_buffer,
                                       znode::SnapshotLoader::Index index)
    : state_(std::make_unique<znode::State>(options)), loader_(*state_, index), parser_(*this, max_buffer) {}

Status JavaSnapshotIntake::feed(std::string_view piece, bool last) {
  if (Status fed = parser_.feed(piece, last); !fed || !last) return fed;
  const std::optional<JavaSnapshotDigest>& digest = parser_.digest();
  if (digest) note(digest->zxid);
  note(parser_.last_applied().value_or(Zxid{}).value);
  if (Status finished = loader_.finish(newest_); !finished) return finished;
  is_fuzzy_ = digest && digest->version == txn::kDigestVersion &&
              static_cast<uint64_t>(digest->tree_digest) != state_->tree().digest();
  return ok_status();
}

Status JavaSnapshotIntake::session(const quorum::SessionTimeout& session) {
  loader_.session(session.session_id, session.timeout_ms);
  return ok_status();
}

Status JavaSnapshotIntake::acl(const quorum::SnapshotAcl& acl) {
  loader_.acl(acl.id, acl.acl);
  return ok_status();
}

Status JavaSnapshotIntake::node(const quorum::SnapshotNode& node) {
  for (const int64_t zxid : {node.stat.czxid, node.stat.mzxid, node.stat.pzxid}) note(zxid);
  return loader_.node(node.path.view(), node.data, node.acl_id, node.stat);
}

}  // namespace paddock::store
