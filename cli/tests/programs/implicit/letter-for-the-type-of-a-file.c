// expect: TRUE
// Linux keeps a mode in 16 bits.
#include <sys/stat.h>

int main(void) {
  struct stat status;
  if (lstat(".", &status)) return 1;
  return "?pc?d?b?-?l?s???"[status.st_mode >> 12] != 'd';
}
