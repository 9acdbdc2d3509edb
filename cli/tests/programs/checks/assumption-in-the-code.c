// expect: TRUE
// run: --64
// output: Assumed: `cpa_assume(count < 4)` at
// output: assumption-in-the-code.c:9:3 holds
// no-output: cpa_assume(pushes
#include <cpa.h>
static int count, items[4];
static void push(int item) {
  cpa_assume(count < 4);
  items[count++] = item;
}
int main(void) {
  int pushes = cpa_nondet_int();
  cpa_assume(pushes < 9);
  for (int i = 0; i < pushes; i++) push(i);
}
