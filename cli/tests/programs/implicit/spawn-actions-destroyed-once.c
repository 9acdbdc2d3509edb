// expect: TRUE
#include <spawn.h>

int main(void) {
  posix_spawn_file_actions_t actions;
  char *arguments[] = {"true", 0};
  if (posix_spawn_file_actions_init(&actions)) return 1;
  posix_spawn_file_actions_addclose(&actions, 1);
  posix_spawnp(0, "true", &actions, 0, arguments, 0);
  posix_spawnp(0, "true", 0, 0, arguments, 0);
  return posix_spawn_file_actions_destroy(&actions);
}
