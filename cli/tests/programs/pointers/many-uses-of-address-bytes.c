// expect: FALSE
// With this many uses of integers that share storage with addresses, the bits of addresses are not
// tracked. A violation is found all the same.
#include <assert.h>

#define TIMES_5(x) x x x x x
#define TIMES_625(x) TIMES_5(TIMES_5(TIMES_5(TIMES_5(x))))

union cell {
  int *pointer;
  unsigned long number;
};

extern int __VERIFIER_nondet_int(void);
int target;

int main(void) {
  union cell cells[2];
  int index = __VERIFIER_nondet_int() & 1;
  cells[index].pointer = &target;
  cells[1 - index].number = 7;
  unsigned long sum = 0;
  TIMES_625(sum += cells[1 - index].number * 3;)
  assert(sum != 625 * 21);
}
