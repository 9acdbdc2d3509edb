// expect: UNKNOWN
// run: --64 --preset absint
// output: 2 open
// output: [assertion] `ply++`
// output: [assertion] `ply -= 2`
// The new value is checked before it is stored, so the handler sees only values that pass.
#include <cpa.h>
#include <signal.h>
#include <stdio.h>
int stack[64], ply, seen;
cpa_global_invariant(0 <= ply && ply <= 63)
static void handler(int number) { seen = stack[ply]; }
int main(void) {
  signal(SIGINT, handler);
  for (int c; (c = getchar()) != EOF;) {
    if (c == 1) ply++;
    if (c == 2) ply -= 2;
    putchar(stack[ply]);
  }
}
