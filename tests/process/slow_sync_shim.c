/* Preloaded into a server: a sync takes no time and does nothing, but blocks while the file
 * $PADDOCK_SLOW_FILE exists. */
#include <stdlib.h>
#include <unistd.h>

int fsync(int file) {
  (void)file;
  const char* const path = getenv("PADDOCK_SLOW_FILE");
  while (path != NULL && access(path, F_OK) == 0) usleep(10000);
  return 0;
}

int fdatasync(int file) {
  return fsync(file);
}
