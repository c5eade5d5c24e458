// OpenSSL's hash functions. Results are raw bytes. The process aborts if OpenSSL lacks SHA-256.
//
// Threads: any for the functions, and one at a time for a Sha256.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace paddock {

// `algorithm` is one of OpenSSL's names. Returns nothing if OpenSSL lacks it, as it lacks MD5 in FIPS mode.
std::optional<std::string> hash_with(const char* algorithm, std::string_view bytes);
std::string sha256(std::string_view bytes);

// For input that comes in pieces.
class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  // Returns the hash, and starts a new one.
  std::string finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

}  // namespace paddock
