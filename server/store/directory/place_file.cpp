#include "server/store/directory/place_file.h"

#include <fmt/format.h>

#include <memory>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"

namespace paddock::store {
namespace {

constexpr size_t kMostPlaceBytes = 200;

// Of a file with the birth `birth`.
std::string place_text(const std::string& birth) {
  return fmt::format("paddock-place {}\n", birth.empty() ? "none" : birth);
}

// A crash may leave less than was written: that says nothing.
bool is_whole(const std::string& text) {
  return text.starts_with("paddock-place ") && text.ends_with('\n');
}

}  // namespace

Result<bool> is_copy(Env& env, const std::string& directory) {
  const auto file = env.open(kPlaceFile.in(directory), Env::Open::existing);
  if (!file.ok()) return file.fault().error_number == ENOENT ? Result<bool>(false) : file.fault();
  const auto birth = (*file)->birth();
  if (!birth.ok()) return birth.fault();
  const auto text = (*file)->read_at(0, kMostPlaceBytes);
  if (!text.ok()) return text.fault();
  return !birth->empty() && is_whole(*text) && *text != place_text(*birth);
}

Status note_copy(Env& env, const std::string& directory) {
  return write_whole_file(env, directory, kPlaceFile.name, place_text("elsewhere"));
}

Status note_place(Env& env, const std::string& directory) {
  const auto file = env.open(kPlaceFile.in(directory), Env::Open::create);
  if (!file.ok()) return file.fault();
  const auto birth = (*file)->birth();
  if (!birth.ok()) return birth.fault();
  const auto text = (*file)->read_at(0, kMostPlaceBytes);
  if (!text.ok()) return text.fault();
  // An earlier time reveals a copy too, and is right again if the file system reports times again.
  if (birth->empty() ? is_whole(*text) : *text == place_text(*birth)) return ok_status();
  if (Status done = (*file)->truncate(0); !done.ok()) return done;
  if (Status done = (*file)->write_at(0, place_text(*birth)); !done.ok()) return done;
  if (Status done = (*file)->sync_data(); !done.ok()) return done;
  return env.sync_directory(directory);
}

}  // namespace paddock::store
