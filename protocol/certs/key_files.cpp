#include "protocol/certs/key_files.h"

#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "protocol/certs/java_key_store.h"
#include "protocol/certs/pkcs12_store.h"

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

// The certificates of the key's own, and their issuers as far as they are there, nearest first.
Result<KeyAndChain> arrange(KeyPtr key, Certificates pool) {
  const auto take = [&](auto&& fits) {
    const auto found = std::find_if(pool.begin(), pool.end(), fits);
    CertificatePtr taken = found == pool.end() ? nullptr : std::move(*found);
    if (taken) pool.erase(found);
    return taken;
  };
  KeyAndChain result;
  result.certificate =
      take([&](const CertificatePtr& each) { return X509_check_private_key(each.get(), key.get()) == 1; });
  ERR_clear_error();  // of those that did not fit
  if (!result.certificate) return make_fault("there is no certificate for the private key");
  result.key = std::move(key);
  const X509* last = result.certificate.get();
  while (CertificatePtr issuer = take([&](const CertificatePtr& each) {
           return X509_check_issued(each.get(), const_cast<X509*>(last)) == X509_V_OK;
         })) {
    last = result.chain.emplace_back(std::move(issuer)).get();
  }
  return result;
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
  if (!key) return make_fault("no private key can be read from it: {}", take_openssl_reason());
  return key;
}

Result<KeyAndChain> with_pem_certificates(KeyPtr key, const std::string& bytes) {
  auto certificates = pem_certificates(bytes);
  if (!certificates) return certificates.fault();
  return arrange(std::move(key), std::move(*certificates));
}

Result<KeyAndChain> read_pem_key(const std::string& bytes, const std::string& password) {
  auto key = pem_private_key(bytes, password);
  if (!key) return key.fault();
  return with_pem_certificates(std::move(*key), bytes);
}

Result<KeyAndChain> read_pkcs12_key(const std::string& bytes, const std::string& password) {
  auto content = open_pkcs12(bytes, password);
  if (!content) return content.fault();
  if (!content->key) return make_fault("the PKCS12 store holds no private key");
  return arrange(std::move(content->key), std::move(content->certificates));
}

Result<KeyAndChain> read_jks_key(const std::string& bytes, const std::string& password) {
  auto store = parse_java_key_store(bytes, password);
  if (!store) return store.fault();
  if (store->keys.empty()) return make_fault("the JKS store holds no private key");
  const JavaKeyStore::Key& entry = store->keys.front();
  const auto pkcs8 = recover_java_key(entry.protected_key, password);
  if (!pkcs8) return make_fault("alias {}: {}", entry.alias, pkcs8.fault().message);
  const auto* begin = reinterpret_cast<const unsigned char*>(pkcs8->data());
  KeyPtr key(d2i_AutoPrivateKey(nullptr, &begin, static_cast<long>(pkcs8->size())));
  if (!key) return make_fault("alias {}: no private key: {}", entry.alias, take_openssl_reason());
  Certificates pool;
  for (const std::string& der : entry.chain) {
    if (CertificatePtr each = certificate_of(der)) pool.push_back(std::move(each));
  }
  return arrange(std::move(key), std::move(pool));
}

Result<Certificates> read_jks_trusted(const std::string& bytes, const std::string& password) {
  auto store = parse_java_key_store(bytes, password);
  if (!store) return store.fault();
  Certificates list;
  for (const std::string& der : store->trusted) {
    CertificatePtr each = certificate_of(der);
    if (!each) return make_fault("a certificate is damaged: {}", take_openssl_reason());
    list.push_back(std::move(each));
  }
  return list;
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
  std::fclose(stream);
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
  if (!text || text->empty()) return make_fault("its password cannot be read from {}", file.password_file);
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

Result<KeyAndChain> read_key(const std::string& bytes, const std::string& password) {
  switch (format_of(bytes)) {
    case Format::pem:
      return read_pem_key(bytes, password);
    case Format::pkcs12:
      return read_pkcs12_key(bytes, password);
    case Format::jks:
      return read_jks_key(bytes, password);
    case Format::jceks:
      return unreadable("JCEKS");
    case Format::unknown:
      break;
  }
  return make_fault("it is neither PEM, JKS nor PKCS12");
}

Result<Certificates> read_trusted(const std::string& bytes, const std::string& password) {
  switch (format_of(bytes)) {
    case Format::pem:
      return pem_certificates(bytes);
    case Format::pkcs12: {
      auto content = open_pkcs12(bytes, password);
      if (!content) return content.fault();
      return std::move(content->certificates);
    }
    case Format::jks:
      return read_jks_trusted(bytes, password);
    case Format::jceks:
      return unreadable("JCEKS");
    case Format::unknown:
      break;
  }
  return make_fault("it is neither PEM, JKS nor PKCS12");
}

std::string separate_key_location(const KeyFile& file) {
  if (!file.key_location.empty() || file.location.empty()) return file.key_location;
  return std::filesystem::path(file.location).replace_extension(".key");
}

Result<KeyAndChain> load_key(const KeyFile& file, const std::string& setting) {
  return load(file, setting, [&](const std::string& bytes, const std::string& password) -> Result<KeyAndChain> {
    const bool is_pem = format_of(bytes) == Format::pem;
    const bool has_key = !is_pem || bytes.find("PRIVATE KEY-----") != std::string::npos;
    if (has_key && file.key_location.empty()) return read_key(bytes, password);
    if (!is_pem) return make_fault("a separate key file needs a certificate file in PEM format");
    const std::string key_location = separate_key_location(file);
    const auto key_bytes = contents({key_location, "", ""});
    auto key = key_bytes ? pem_private_key(*key_bytes, password) : Result<KeyPtr>(key_bytes.fault());
    if (!key && file.key_location.empty()) {
      return make_fault("no private key can be read from it, nor from {}: {}", key_location,
                        key.fault().message);
    }
    if (!key) return make_fault("its key {}: {}", key_location, key.fault().message);
    auto loaded = with_pem_certificates(std::move(*key), bytes);
    if (!loaded) return make_fault("with the key {}: {}", key_location, loaded.fault().message);
    return loaded;
  });
}

Result<Certificates> load_trusted(const KeyFile& file, const std::string& setting) {
  auto loaded = load(file, setting, read_trusted);
  if (loaded && loaded->empty()) return make_fault("{}: {}: it holds no certificate", setting, file.location);
  return loaded;
}

}  // namespace paddock::certs
