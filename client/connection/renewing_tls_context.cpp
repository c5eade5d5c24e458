#include "client/connection/renewing_tls_context.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>
#include <utility>

namespace paddock::client {
namespace {

// A daemon may change its directory later.
void make_paths_absolute(certs::KeyFile& file) {
  for (std::string* path : {&file.location, &file.key_location, &file.password_file}) {
    std::error_code failed;
    const std::filesystem::path absolute = std::filesystem::absolute(*path, failed);
    if (!path->empty() && !failed) *path = absolute;
  }
}

Result<TlsContext> load_renewed(const TlsOptions& options) {
  Result<TlsContext> context = make_tls_context(options);
  if (!context) return context;
  const X509* const own = SSL_CTX_get0_certificate(context->get());
  if (own == nullptr) return context;
  if (X509_cmp_current_time(X509_get0_notBefore(own)) > 0)
    return make_fault("{}: the certificate is not valid yet", options.keys.location);
  if (X509_cmp_current_time(X509_get0_notAfter(own)) < 0)
    return make_fault("{}: the certificate has expired", options.keys.location);
  return context;
}

}  // namespace

Result<std::shared_ptr<RenewingTlsContext>> RenewingTlsContext::load(const TlsOptions& options, Warn warn) {
  auto self = std::make_shared<RenewingTlsContext>();
  self->options_ = options;
  self->warn_ = std::move(warn);
  make_paths_absolute(self->options_.trusted);
  make_paths_absolute(self->options_.keys);
  self->versions_ = self->file_versions();
  const Result<TlsContext> first = make_tls_context(options);
  if (!first) return first.fault();
  self->context_ = first.value();
  return self;
}

TlsContext RenewingTlsContext::current() {
  const std::scoped_lock guard(lock_);
  // Before the files are read, so that a change during the read is noticed next time.
  std::string versions = file_versions();
  if (versions == versions_) return context_;
  const Result<TlsContext> renewed = load_renewed(options_);
  if (renewed) {
    context_ = renewed.value();
    versions_ = std::move(versions);
    problem_.clear();
  } else if (std::exchange(problem_, renewed.fault().message) != renewed.fault().message && warn_) {
    warn_("the changed TLS files are unusable, so the previous ones stay in use: " + problem_);
  }
  return context_;
}

std::string RenewingTlsContext::file_versions() const {
  const certs::KeyFile& keys = options_.keys;
  const std::string separate_key = keys.location.empty() ? "" : certs::separate_key_location(keys);
  std::string versions;
  for (const std::string& path : {options_.trusted.location, options_.trusted.password_file, keys.location,
                                  keys.password_file, separate_key}) {
    struct stat file {};
    if (!path.empty()) ::stat(path.c_str(), &file);
    versions += fmt::format("{} {} {} {}.{};", file.st_dev, file.st_ino, file.st_size, file.st_ctim.tv_sec,
                            file.st_ctim.tv_nsec);
  }
  return versions;
}

}  // namespace paddock::client
