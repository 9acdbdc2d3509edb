// expect: FALSE
// run: --function consume
// no-output: precondition:
#include <assert.h>
static int turn, slots[1];

static int is_valid(const int *value) {
  turn ^= 1;
  return value != 0;
}

int consume(const int *value) {
  assert(is_valid(value));
  return slots[turn] ^ *value;
}
