// expect: FALSE
// run: --64 --steplimit 2G --stop-on-fail
// output: To reproduce it
// Each run without "quit" reads at the end of its input forever. Such a run still guides the search.
#include <stdio.h>
#include <string.h>
int main(void) {
  char command[16];
  int depth = 0, stack[2];
  for (;;) {
    printf("> ");
    if (scanf("%15s", command) != 1) continue;
    if (strcmp(command, "quit") == 0) return 0;
    if (strcmp(command, "push") == 0) stack[depth++] = 1;
  }
}
