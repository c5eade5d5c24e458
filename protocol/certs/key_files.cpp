#include "protocol/certs/key_files.h"

#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "protocol/certs/java_key_store.h"
#include "protocol/certs/key_choice.h"
#include "protocol/certs/pkcs12_store.h"
#include "protocol/certs/store_entries.h"

namespace paddock::certs {
namespace {

constexpr size_t kMaxFileBytes = 16 << 20;

enum class Format { pem, pkcs12, jks, jceks, unknown };

Format format_of(const std::string& bytes) {
  if (is_java_key_store(bytes)) return Format::jks;
  if (bytes.starts_with("\xce\xce\xce\xce")) return Format::jceks;
  if (bytes.starts_with("\x30")) return Format::pkcs12;
  return bytes.find("-----BEGIN ") == std::string::npos ? Format::unknown : Format::pem;
}

// Never the terminal, where OpenSSL would ask by itself.
int give_password(char* buffer, int size, int, void* given) {
  const auto& password = *static_cast<const std::string*>(given);
  const size_t length = std::min(password.size(), static_cast<size_t>(size));
  std::memcpy(buffer, password.data(), length);
  return static_cast<int>(length);
}

CertificatePtr certificate_of(std::string_view der) {
  const auto* begin = reinterpret_cast<const unsigned char*>(der.data());
  return CertificatePtr(d2i_X509(nullptr, &begin, static_cast<long>(der.size())));
}

using Keys = std::vector<KeyAndChain>;

CertificatePtr share(X509* certificate) {
  X509_up_ref(certificate);
  return CertificatePtr(certificate);
}

bool belongs_to(const CertificatePtr& certificate, const KeyPtr& key) {
  const bool belongs = X509_check_private_key(certificate.get(), key.get()) == 1;
  ERR_clear_error();
  return belongs;
}

// The next issuer for the chain of `key`, or null. A store may hold an issuer both expired and renewed.
X509* next_issuer(const KeyAndChain& key, const Certificates& pool) {
  X509* const last = key.chain.empty() ? key.certificate.get() : key.chain.back().get();
  X509* expired = nullptr;
  for (const CertificatePtr& each : pool) {
    const auto is_same = [&](const CertificatePtr& other) { return X509_cmp(other.get(), each.get()) == 0; };
    if (is_same(key.certificate) || std::ranges::any_of(key.chain, is_same)) continue;
    if (X509_check_issued(each.get(), last) != X509_V_OK) continue;
    if (X509_cmp_current_time(X509_get0_notAfter(each.get())) > 0) return each.get();
    if (expired == nullptr && X509_check_issued(last, last) != X509_V_OK) expired = each.get();
  }
  return expired;
}

KeyAndChain with_chain(const KeyPtr& key, const CertificatePtr& certificate, const Certificates& pool) {
  EVP_PKEY_up_ref(key.get());
  KeyAndChain result{KeyPtr(key.get()), share(certificate.get()), {}};
  while (X509* const issuer = next_issuer(result, pool)) result.chain.push_back(share(issuer));
  return result;
}

// The key with the first certificate of `pool` that belongs to it.
Result<KeyAndChain> arrange(const KeyPtr& key, const Certificates& pool) {
  for (const CertificatePtr& each : pool) {
    if (belongs_to(each, key)) return with_chain(key, each, pool);
  }
  return make_fault("there is no certificate for the private key");
}

// Reports the first fault only if no key is usable.
Result<Keys> usable_keys(std::vector<Result<KeyAndChain>> entries, const char* format) {
  if (entries.empty()) return make_fault("the {} store holds no private key", format);
  Keys keys;
  for (Result<KeyAndChain>& entry : entries) {
    if (entry) keys.push_back(std::move(*entry));
  }
  if (keys.empty()) return entries.front().fault();
  return keys;
}

Result<KeyAndChain> best_key(Result<Keys> keys) {
  if (!keys) return keys.fault();
  const auto index = best_keys(*keys, KeyPurpose::server).front() - keys->data();
  return std::move((*keys)[static_cast<size_t>(index)]);
}

// OpenSSL finds a marker only on a line of its own. Files that were joined with cat may lack the newline
// between them, and each may begin with a byte order mark.
std::string with_separated_blocks(std::string_view bytes) {
  constexpr std::string_view kEnd = "-----END ";
  constexpr std::string_view kDashes = "-----";
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string text;
  text.reserve(bytes.size());
  while (!bytes.empty()) {
    if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
    size_t length = 0;
    if (bytes.starts_with(kEnd)) {
      length = bytes.find(kDashes, kEnd.size());
      if (length != std::string_view::npos) length += kDashes.size();
    } else {
      length = bytes.find('\n');
    }
    const std::string_view line = bytes.substr(0, length);
    bytes.remove_prefix(line.size());
    for (const char end : {'\r', '\n'}) {
      if (bytes.starts_with(end)) bytes.remove_prefix(1);
    }
    text.append(line).push_back('\n');
  }
  return text;
}

// A damaged certificate is a fault, because it would hide those after it.
Result<Certificates> pem_certificates(const std::string& bytes) {
  const std::string text = with_separated_blocks(bytes);
  const BioPtr bio = bio_of(text);
  Certificates list;
  ERR_clear_error();
  while (CertificatePtr each{PEM_read_bio_X509_AUX(bio.get(), nullptr, nullptr, nullptr)})
    list.push_back(std::move(each));
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return make_fault("the PEM block after {} certificates is damaged or truncated: {}", list.size(),
                      take_openssl_reason());
  }
  ERR_clear_error();  // the end of the file is one
  return list;
}

Result<KeyPtr> pem_private_key(const std::string& bytes, const std::string& password) {
  const std::string text = with_separated_blocks(bytes);
  const BioPtr bio = bio_of(text);
  KeyPtr key(PEM_read_bio_PrivateKey(bio.get(), nullptr, give_password, const_cast<std::string*>(&password)));
  if (key) return key;
  const std::string reason = take_openssl_reason();
  // Java reads only keys that are encrypted with old algorithms, some of which OpenSSL has turned off.
  const SignaturePtr encrypted(
      PEM_read_bio_PKCS8(bio_of(text).get(), nullptr, give_password, const_cast<std::string*>(&password)));
  ERR_clear_error();
  if (!encrypted) return make_fault("no private key can be read from it: {}", reason);
  auto decrypted = decrypt_private_key(encrypted.get(), password);
  if (!decrypted) return make_fault("no private key can be read from it: {}", decrypted.fault().message);
  return decrypted;
}

Result<Keys> with_pem_certificates(const KeyPtr& key, const std::string& bytes) {
  const auto certificates = pem_certificates(bytes);
  if (!certificates) return certificates.fault();
  std::vector<Result<KeyAndChain>> entries;
  entries.push_back(arrange(key, *certificates));
  return usable_keys(std::move(entries), "PEM");
}

Result<Keys> read_pem_keys(const std::string& bytes, const std::string& password) {
  const auto key = pem_private_key(bytes, password);
  if (!key) return key.fault();
  return with_pem_certificates(*key, bytes);
}

// One key may be stored under two aliases, with its old and its renewed certificate.
Result<Keys> read_pkcs12_keys(const std::string& bytes, const std::string& password) {
  const auto store = read_pkcs12_entries(bytes, password);
  if (!store) return store.fault();
  Certificates pool;
  for (const auto& each : store->certificates) pool.push_back(share(each.certificate.get()));
  std::vector<Result<KeyAndChain>> entries;
  for (const Result<KeyPtr>& key : store->keys) {
    if (!key) {
      entries.emplace_back(
          make_fault("the key of the PKCS12 store cannot be opened: {}", key.fault().message));
      continue;
    }
    const size_t before = entries.size();
    for (const auto& each : store->certificates) {
      if (each.belongs_to_key && belongs_to(each.certificate, *key))
        entries.emplace_back(with_chain(*key, each.certificate, pool));
    }
    if (entries.size() == before) entries.push_back(arrange(*key, pool));
  }
  return usable_keys(std::move(entries), "PKCS12");
}

Result<KeyAndChain> read_jks_key(const JavaKeyStore::Key& entry, const std::string& password) {
  const auto pkcs8 = recover_java_key(entry.protected_key, password);
  if (!pkcs8) return make_fault("alias {}: {}", entry.alias, pkcs8.fault().message);
  const auto* begin = reinterpret_cast<const unsigned char*>(pkcs8->data());
  const KeyPtr key(d2i_AutoPrivateKey(nullptr, &begin, static_cast<long>(pkcs8->size())));
  if (!key) return make_fault("alias {}: no private key: {}", entry.alias, take_openssl_reason());
  Certificates pool;
  for (const std::string& der : entry.chain) {
    if (CertificatePtr each = certificate_of(der)) pool.push_back(std::move(each));
  }
  return arrange(key, pool);
}

Result<Keys> read_jks_keys(const std::string& bytes, const std::string& password) {
  const auto store = parse_java_key_store(bytes, password);
  if (!store) return store.fault();
  std::vector<Result<KeyAndChain>> entries;
  entries.reserve(store->keys.size());
  for (const JavaKeyStore::Key& entry : store->keys) entries.push_back(read_jks_key(entry, password));
  return usable_keys(std::move(entries), "JKS");
}

Result<TrustStore> read_pem_trust(const std::string& bytes) {
  auto certificates = pem_certificates(bytes);
  if (!certificates) return certificates.fault();
  return TrustStore{std::move(*certificates), {}, {}};
}

Result<TrustStore> read_pkcs12_trust(const std::string& bytes, const std::string& password) {
  auto store = read_pkcs12_entries(bytes, password);
  if (!store) return store.fault();
  TrustStore trust;
  for (auto& each : store->certificates) {
    if (each.belongs_to_key && !store->keys.empty()) trust.of_keys.push_back(share(each.certificate.get()));
    (each.is_trusted ? trust.trusted : trust.unmarked).push_back(std::move(each.certificate));
  }
  return trust;
}

Result<TrustStore> read_jks_trust(const std::string& bytes, const std::string& password) {
  const auto store = parse_java_key_store(bytes, password);
  if (!store) return store.fault();
  TrustStore trust;
  for (const std::string& der : store->trusted) {
    CertificatePtr each = certificate_of(der);
    if (!each) return make_fault("a certificate is damaged: {}", take_openssl_reason());
    trust.trusted.push_back(std::move(each));
  }
  for (const JavaKeyStore::Key& key : store->keys) {
    if (CertificatePtr own = key.chain.empty() ? nullptr : certificate_of(key.chain.front()))
      trust.of_keys.push_back(std::move(own));
  }
  return trust;
}

Fault unreadable(const char* format) {
  return make_fault(
      "{} stores are not supported; convert it on a machine that has Java: keytool -importkeystore "
      "-srckeystore OLD -srcstoretype {} -destkeystore NEW.p12 -deststoretype PKCS12",
      format, format);
}

// Stops after more than kMaxFileBytes. Not std::ifstream, whose descriptor a child program would inherit.
Result<std::string> read_secret_file(const std::string& path) {
  std::FILE* const stream = std::fopen(path.c_str(), "rbe");
  if (stream == nullptr) return make_fault("cannot be read: {}", std::strerror(errno));
  std::string bytes;
  std::array<char, 4096> block{};
  for (size_t size = 1; size > 0 && bytes.size() <= kMaxFileBytes; bytes.append(block.data(), size))
    size = std::fread(block.data(), 1, block.size(), stream);
  const int error = std::ferror(stream) != 0 ? errno : 0;
  std::fclose(stream);
  if (error != 0) return make_fault("cannot be read: {}", std::strerror(error));
  return bytes;
}

Result<std::string> contents(const KeyFile& file) {
  auto read = read_secret_file(file.location);
  if (!read) return read.fault();
  std::string bytes = std::move(read).value();
  if (bytes.empty()) return make_fault("it is empty, or not a file");
  if (bytes.size() > kMaxFileBytes) return make_fault("it has more than {} bytes", kMaxFileBytes);
  if (file.type == "BCFKS" || (file.type.empty() && file.location.ends_with(".bcfks")))
    return unreadable("BCFKS");
  return bytes;
}

Result<std::string> password_of(const KeyFile& file) {
  if (file.password_file.empty()) return file.password;
  const auto text = read_secret_file(file.password_file);
  if (!text) return make_fault("its password cannot be read from {}", file.password_file);
  std::string line = text->substr(0, text->find('\n'));
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

template <class Read>
auto load(const KeyFile& file, const std::string& setting, Read&& read) -> decltype(read("", "")) {
  const auto named = [&](const Fault& fault) {
    return make_fault("{}: {}: {}", setting, file.location, fault.message);
  };
  const auto bytes = contents(file);
  if (!bytes) return named(bytes.fault());
  const auto password = password_of(file);
  if (!password) return named(password.fault());
  auto loaded = read(*bytes, *password);
  if (!loaded) return named(loaded.fault());
  return loaded;
}

}  // namespace

Result<Keys> read_keys(const std::string& bytes, const std::string& password) {
  switch (format_of(bytes)) {
    case Format::pem:
      return read_pem_keys(bytes, password);
    case Format::pkcs12:
      return read_pkcs12_keys(bytes, password);
    case Format::jks:
      return read_jks_keys(bytes, password);
    case Format::jceks:
      return unreadable("JCEKS");
    case Format::unknown:
      break;
  }
  return make_fault("it is neither PEM, JKS nor PKCS12");
}

Result<KeyAndChain> read_key(const std::string& bytes, const std::string& password) {
  return best_key(read_keys(bytes, password));
}

Result<TrustStore> read_trust_store(const std::string& bytes, const std::string& password) {
  switch (format_of(bytes)) {
    case Format::pem:
      return read_pem_trust(bytes);
    case Format::pkcs12:
      return read_pkcs12_trust(bytes, password);
    case Format::jks:
      return read_jks_trust(bytes, password);
    case Format::jceks:
      return unreadable("JCEKS");
    case Format::unknown:
      break;
  }
  return make_fault("it is neither PEM, JKS nor PKCS12");
}

Result<Certificates> read_trusted(const std::string& bytes, const std::string& password) {
  auto store = read_trust_store(bytes, password);
  if (!store) return store.fault();
  for (CertificatePtr& each : store->unmarked) store->trusted.push_back(std::move(each));
  return std::move(store->trusted);
}

std::string separate_key_location(const KeyFile& file) {
  if (!file.key_location.empty() || file.location.empty()) return file.key_location;
  return std::filesystem::path(file.location).replace_extension(".key");
}

Result<Keys> load_keys(const KeyFile& file, const std::string& setting) {
  return load(file, setting, [&](const std::string& bytes, const std::string& password) -> Result<Keys> {
    const bool is_pem = format_of(bytes) == Format::pem;
    const bool has_key = !is_pem || bytes.find("PRIVATE KEY-----") != std::string::npos;
    if (has_key && file.key_location.empty()) return read_keys(bytes, password);
    if (!is_pem) return make_fault("a separate key file needs a certificate file in PEM format");
    const std::string key_location = separate_key_location(file);
    const auto key_bytes = contents({key_location, "", ""});
    auto key = key_bytes ? pem_private_key(*key_bytes, password) : Result<KeyPtr>(key_bytes.fault());
    if (!key && file.key_location.empty()) {
      return make_fault("no private key can be read from it, nor from {}: {}", key_location,
                        key.fault().message);
    }
    if (!key) return make_fault("its key {}: {}", key_location, key.fault().message);
    auto loaded = with_pem_certificates(*key, bytes);
    if (!loaded) return make_fault("with the key {}: {}", key_location, loaded.fault().message);
    return loaded;
  });
}

Result<TrustStore> load_trust_store(const KeyFile& file, const std::string& setting) {
  return load(file, setting, read_trust_store);
}

Result<Certificates> load_trusted(const KeyFile& file, const std::string& setting) {
  auto loaded = load(file, setting, read_trusted);
  if (loaded && loaded->empty()) return make_fault("{}: {}: it holds no certificate", setting, file.location);
  return loaded;
}

}  // namespace paddock::certs
