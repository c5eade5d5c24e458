#include "protocol/certs/pkcs12_store.h"

#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include "protocol/certs/legacy_context.h"

namespace paddock::certs {
namespace {

constexpr std::string_view kJavaTrustAttribute = "2.16.840.1.113894.746875.1.1";

struct Pkcs12Free {
  void operator()(STACK_OF(PKCS7) * safes) const { sk_PKCS7_pop_free(safes, PKCS7_free); }
  void operator()(STACK_OF(PKCS12_SAFEBAG) * bags) const {
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  }
  void operator()(PKCS8_PRIV_KEY_INFO* key) const { PKCS8_PRIV_KEY_INFO_free(key); }
};
using SafesPtr = std::unique_ptr<STACK_OF(PKCS7), Pkcs12Free>;
using BagsPtr = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), Pkcs12Free>;
using PlainKeyPtr = std::unique_ptr<PKCS8_PRIV_KEY_INFO, Pkcs12Free>;

// PKCS12 has two encodings of the empty password, and both are in use.
template <class Attempt>
auto with_password(const std::string& password, const Attempt& attempt) {
  auto result = attempt(password.c_str(), static_cast<int>(password.size()));
  if (!result && password.empty()) result = attempt(nullptr, 0);
  return result;
}

// decrypt(password, length, library context) returns plain ASN.1 data, which outlives that context.
template <class Plain, class Decrypt>
Result<Plain> decrypt_with_any_algorithm(const std::string& password, const Decrypt& decrypt) {
  const auto attempt = [&](OSSL_LIB_CTX* context) {
    ERR_clear_error();
    return with_password(password,
                         [&](const char* text, int length) { return Plain(decrypt(text, length, context)); });
  };
  Plain plain = attempt(nullptr);
  if (!plain && ERR_GET_REASON(ERR_peek_error()) == ERR_R_UNSUPPORTED) {
    const LegacyContext legacy;
    if (!legacy.complete()) {
      ERR_clear_error();
      return make_fault(
          "it uses legacy encryption, and OpenSSL's module for that (legacy.so) is not installed; install "
          "it, "
          "or convert the file on another machine, as in: openssl pkcs12 -legacy -in OLD -nodes | openssl "
          "pkcs12 -export -out NEW.p12");
    }
    plain = attempt(legacy.get());
  }
  const std::string reason = take_openssl_reason();
  if (!plain) return make_fault("the password is wrong, or the data is damaged ({})", reason);
  return plain;
}

Result<KeyPtr> key_of(const PKCS8_PRIV_KEY_INFO* plain) {
  KeyPtr key(plain == nullptr ? nullptr : EVP_PKCS82PKEY(plain));
  if (!key) return make_fault("the private key is damaged: {}", take_openssl_reason());
  return key;
}

Result<BagsPtr> bags_of(PKCS7* safe, const std::string& password) {
  if (PKCS7_type_is_data(safe) && safe->d.data != nullptr) {
    BagsPtr bags(PKCS12_unpack_p7data(safe));
    if (!bags) return make_fault("it is damaged ({})", take_openssl_reason());
    return bags;
  }
  const bool is_encrypted = PKCS7_type_is_encrypted(safe) && safe->d.encrypted != nullptr;
  const PKCS7_ENC_CONTENT* const content = is_encrypted ? safe->d.encrypted->enc_data : nullptr;
  if (content == nullptr || content->enc_data == nullptr)
    return make_fault("a part of it is empty, or is not protected by a password");
  return decrypt_with_any_algorithm<BagsPtr>(
      password, [&](const char* text, int length, OSSL_LIB_CTX* context) {
        return static_cast<STACK_OF(PKCS12_SAFEBAG)*>(
            PKCS12_item_decrypt_d2i_ex(content->algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), text, length,
                                       content->enc_data, 1, context, nullptr));
      });
}

bool is_trusted_by_java(const PKCS12_SAFEBAG* bag) {
  const STACK_OF(X509_ATTRIBUTE)* const attributes = PKCS12_SAFEBAG_get0_attrs(bag);
  for (int i = 0; i < sk_X509_ATTRIBUTE_num(attributes); ++i) {
    std::array<char, 80> name{};
    const ASN1_OBJECT* const type = X509_ATTRIBUTE_get0_object(sk_X509_ATTRIBUTE_value(attributes, i));
    OBJ_obj2txt(name.data(), static_cast<int>(name.size()), type, 1);
    if (name.data() == kJavaTrustAttribute) return true;
  }
  return false;
}

// OpenSSL's parser limits the depth of nested bags.
Status add_bags(const STACK_OF(PKCS12_SAFEBAG) * bags, const std::string& password, Pkcs12Entries& entries) {
  for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
    const PKCS12_SAFEBAG* const bag = sk_PKCS12_SAFEBAG_value(bags, i);
    const int type = PKCS12_SAFEBAG_get_nid(bag);
    if (type == NID_keyBag) {
      entries.keys.push_back(key_of(PKCS12_SAFEBAG_get0_p8inf(bag)));
    } else if (type == NID_pkcs8ShroudedKeyBag) {
      entries.keys.push_back(decrypt_private_key(PKCS12_SAFEBAG_get0_pkcs8(bag), password));
    } else if (type == NID_safeContentsBag) {
      if (auto added = add_bags(PKCS12_SAFEBAG_get0_safes(bag), password, entries); !added) return added;
    } else if (type == NID_certBag && PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate) {
      CertificatePtr certificate(PKCS12_SAFEBAG_get1_cert(bag));
      if (!certificate) return make_fault("a certificate is damaged: {}", take_openssl_reason());
      entries.certificates.push_back({std::move(certificate), is_trusted_by_java(bag),
                                      PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr});
    }
  }
  return ok_status();
}

Status add_entries(const std::string& bytes, const std::string& password, Pkcs12Entries& entries) {
  ERR_clear_error();
  const Pkcs12Ptr store(d2i_PKCS12_bio(bio_of(bytes).get(), nullptr));
  const SafesPtr safes(store ? PKCS12_unpack_authsafes(store.get()) : nullptr);
  if (!safes) return make_fault("it is damaged ({})", take_openssl_reason());
  const auto has_valid_mac = [&](const char* text, int length) {
    return PKCS12_verify_mac(store.get(), text, length) == 1;
  };
  if (PKCS12_mac_present(store.get()) != 0 && !with_password(password, has_valid_mac))
    return make_fault("the password is wrong, or the store is damaged (mac verify failure)");
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const auto bags = bags_of(sk_PKCS7_value(safes.get(), i), password);
    if (!bags) return bags.fault();
    if (auto added = add_bags(bags->get(), password, entries); !added) return added;
  }
  return ok_status();
}

}  // namespace

Result<KeyPtr> decrypt_private_key(const X509_SIG* encrypted, const std::string& password) {
  if (encrypted == nullptr) return make_fault("the private key is damaged");
  const auto plain = decrypt_with_any_algorithm<PlainKeyPtr>(
      password, [&](const char* text, int length, OSSL_LIB_CTX* context) {
        return PKCS8_decrypt_ex(encrypted, text, length, context, nullptr);
      });
  if (!plain) return plain.fault();
  return key_of(plain->get());
}

Result<Pkcs12Entries> read_pkcs12_entries(const std::string& bytes, const std::string& password) {
  Pkcs12Entries entries;
  const Status added = add_entries(bytes, password, entries);
  ERR_clear_error();
  if (!added) return make_fault("the PKCS12 store cannot be opened: {}", added.fault().message);
  return entries;
}

}  // namespace paddock::certs
