// expect: TRUE
// run: --apply-loop-contracts --preset absint
// The loop writes to a listed object, and to one that is newer than its frame.
#include <cpa.h>
int main(void) {
  char *log = malloc(8);
  if (!log) return 0;
  while (cpa_nondet_bool()) cpa_assigns(cpa_object(log)) cpa_invariant(1) {
    char *line = malloc(8);
    if (line) log[1] = line[2] = 3;
    free(line);
  }
}
