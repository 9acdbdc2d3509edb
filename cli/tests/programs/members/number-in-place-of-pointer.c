// expect: UNKNOWN
// run: --64 --preset absint
// output: 1 open
// output: `*slot->as.target`
// The store fails its own check if the pointer was stored as a number. So it changes no index.
#include <stdio.h>
struct slot { int unused; union { int *target; int number; } as; } slots[256];
struct { int value, index; } counter;
int table[2];
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    struct slot *slot = &slots[c];
    if (getchar()) slot->as.target = &counter.value;
    if (getchar()) slot->as.number = c << 20;
    if (getchar()) *slot->as.target = 7;
    table[counter.index] = c;
  }
}
