// expect: UNKNOWN
// run: --64 --preset absint
// output: [assertion]
// An integer in a union keeps an address that the program has converted to it.
#include <assert.h>
#include <stdint.h>
#include <stdio.h>
int written, other;
struct event { int kind; union { struct { intptr_t argument; long size, flags; } call; int *out; }; } queue[4];
int main(void) {
  queue[getchar() & 3].out = &other;
  for (int i = 0; i < 4; i++) queue[i].call.argument = (intptr_t)&written;
  *(int *)queue[getchar() & 3].call.argument = 1;
  assert(!written);
}
