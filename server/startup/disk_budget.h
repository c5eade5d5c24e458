// Sizes the write-ahead log and the change history for the volumes that they are on.
#pragma once

#include "server/config/settings/settings.h"

namespace paddock {

// Returns `settings` with the segment size and the size of the change history reduced where a volume is too
// small for the configured values, and logs such a reduction. The log also follows later changes of the free
// space (server/store/space_budget.h). The directories need not exist yet.
Settings fit_to_disk(Settings settings);

}  // namespace paddock
