// expect: UNKNOWN
// run: --64 --steplimit 100M
// output: 3 open
// gcc reads the table before the operand on its left can leave.
#include <setjmp.h>
#include <stdlib.h>
int table[8], getpgrp(void);
static jmp_buf back;
static int use(int a, int b) { return a ^ b; }
static int checked(unsigned index) {
  if (index >= 8) longjmp(back, 1);
  return 0;
}
int main(void) {
  unsigned a = getpgrp(), b = getpgrp(), c = getpgrp();
  if (setjmp(back)) return 1;
  use(a >= 8 ? (exit(1), 0) : 0, table[a]);
  use(({ if (b >= 8) return 1; 0; }), table[b]);
  return use(checked(c), table[c]);
}
