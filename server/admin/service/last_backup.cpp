#include "server/admin/service/last_backup.h"

#include <optional>
#include <utility>

#include "protocol/base/text.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"

namespace paddock {

LastBackup::LastBackup(const boost::asio::any_io_executor& executor, std::string directory)
    : directory_(std::move(directory)), errands_(executor) {
  const auto text = store::read_whole_file(store::posix_env(), store::kBackupFile.in(directory_));
  if (text) seconds_ = parse_number(*text).value_or(0);
}

void LastBackup::record(WallTime now) {
  using Answer = errands::Errands::Answer;
  if (std::exchange(seconds_, now.ms / 1000) == now.ms / 1000) return;
  errands_.run(
      [directory = directory_, text = std::to_string(seconds_)]() -> Answer {
        (void)store::write_whole_file(store::posix_env(), directory, store::kBackupFile.name, text);
        return std::optional<std::string>();
      },
      [](const Answer& /*written*/) {});
}

}  // namespace paddock
