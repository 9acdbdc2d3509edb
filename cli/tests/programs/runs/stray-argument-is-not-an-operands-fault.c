// expect: FALSE
// run: --64 --steplimit 300M
// output: stray-argument-is-not-an-operands-fault.c:13:3
// no-output: invalid pointer in `*length`
// no-output: both a proof
// A run cannot tell a pointer that has strayed far from an invalid one. The failure still belongs to
// the call, although the check of the valid pointer `length` is open too.
#include <stdio.h>
#include <string.h>
static char text[4];
static int one = 1;
static void shift(const int *length, long distance) {
  memmove(text, text + distance, *length);
}
int main(void) {
  int *lengths[64];
  for (unsigned at = 0; at < 64; at++) lengths[at * 5 % 64] = &one;
  int next = getchar();
  shift(lengths[next & 63], next == 'x' ? 1l << 40 : 0);
}
