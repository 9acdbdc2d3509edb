// expect: UNKNOWN
// run: --verbose --steplimit 300M
// output: [use-after-free] `localtime
// The calendar looks for the variable TZ.
#include <stdlib.h>
#include <string.h>
#include <time.h>

int main(void) {
  char *setting = malloc(1 << 20);
  if (!setting) return 1;
  strcpy(setting, "TZ=UTC");
  putenv(setting);
  free(setting);
  time_t start = 0;
  return !localtime(&start);
}
