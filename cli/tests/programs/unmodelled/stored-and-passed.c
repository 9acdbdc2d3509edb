// expect: FALSE
// output: index 4 is outside an array of 4 elements
// The results are stored, copied and passed on, but the overflow does not depend on them.
#include <string.h>
#include <time.h>
#include <unistd.h>

struct record { long time; int process, slots[4]; };
static long started;

static void stamp(struct record *record, long time) { record->time = time; }

int main(int argc, char **argv) {
  struct record first = {0}, second;
  started = clock();
  first.process = getpid();
  stamp(&first, started);
  memcpy(&second, &first, sizeof first);
  if (argc == 4) second.slots[argc] = 1;
  return second.time == second.process;
}
