/* Preloaded into a server: while the file $PADDOCK_BLIND_FLAG exists, stat() fails below $PADDOCK_BLIND_ROOT.
 * The server then cannot notice a mount there, so a test can extend the second before it would restart. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int stat(const char* path, struct stat* status) {
  const char* const root = getenv("PADDOCK_BLIND_ROOT");
  if (strncmp(path, root, strlen(root)) != 0 || access(getenv("PADDOCK_BLIND_FLAG"), F_OK) != 0)
    return fstatat(AT_FDCWD, path, status, 0);
  errno = EIO;
  return -1;
}
