// Runs the commands of refusals.py with ZooKeeper's C library.
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

enum { kMaxOperations = 16, kMaxText = 1 << 15 };

static zhandle_t* zk;
static atomic_int events;

static void watcher(zhandle_t* handle, int type, int state, const char* path, void* context) {
  (void)handle, (void)state, (void)path, (void)context;
  if (type == ZOO_CREATED_EVENT) ++events;
}

static int create(int is_multi, const char* path, const int* numbers) {
  static char value[kMaxText], paths[kMaxOperations][kMaxText];
  const int bytes = numbers[0], flags = numbers[1], acl_entries = numbers[2], count = numbers[3];
  struct ACL entries[kMaxOperations];
  for (int i = 0; i < acl_entries; ++i) entries[i] = (struct ACL){ZOO_PERM_ALL - i, ZOO_ANYONE_ID_UNSAFE};
  const struct ACL_vector list = {acl_entries, entries};
  const struct ACL_vector* acl = acl_entries == 0 ? &ZOO_CREATOR_ALL_ACL : &list;
  if (!is_multi) return zoo_create(zk, path, value, bytes, acl, flags, NULL, 0);
  zoo_op_t operations[kMaxOperations];
  zoo_op_result_t results[kMaxOperations];
  for (int i = 0; i < count; ++i) {
    snprintf(paths[i], kMaxText, "%.30000s%d", path, i);
    zoo_create_op_init(&operations[i], paths[i], value, bytes, acl, flags, NULL, 0);
  }
  return zoo_multi(zk, count, operations, results);
}

static int run(const char* command, const char* text, const int* numbers) {
  struct Stat stat;
  if (strcmp(command, "connect") == 0) {
    events = 0;
    zk = zookeeper_init(text, watcher, 40000, NULL, NULL, 0);
    return zk == NULL;
  }
  if (strcmp(command, "close") == 0) return zookeeper_close(zk), 0;
  if (strcmp(command, "events") == 0) return events;
  if (strcmp(command, "auth") == 0) return zoo_add_auth(zk, "digest", text, (int)strlen(text), NULL, NULL), 0;
  if (strcmp(command, "exists") == 0) return zoo_exists(zk, text, numbers[0], &stat);
  if (strcmp(command, "delete") == 0) return zoo_delete(zk, text, -1);
  if (strcmp(command, "children") == 0) {
    struct String_vector names = {0, NULL};
    const int code = zoo_get_children(zk, text, 0, &names);
    deallocate_String_vector(&names);
    return code;
  }
  return create(strcmp(command, "multi") == 0, text, numbers);
}

int main(void) {
  static char line[kMaxText];
  while (fgets(line, sizeof line, stdin) != NULL) {
    const char* command = strtok(line, " ");
    const char* text = strtok(NULL, " ");
    int numbers[4];
    for (int i = 0; i < 4; ++i) numbers[i] = (int)strtol(strtok(NULL, " "), NULL, 10);
    printf("%d\n", run(command, text, numbers));
    fflush(stdout);
  }
  return 0;
}
