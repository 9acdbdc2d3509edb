// expect: FALSE
// run: --preset bmc
// run: --preset bmc-sat
// output: = 4609
// output: table[index] = -300
// The counterexample must hit the one entry of a large constant table that differs.
#include <assert.h>
#define X8(...) __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__
#define X512(...) X8(X8(X8(__VA_ARGS__)))
unsigned __VERIFIER_nondet_uint(void);

static const short table[] = {X512(1, 2, 3, 4, 5, 6, 7, 8, 9), 1, -300, 2};

int main(void) {
  unsigned index = __VERIFIER_nondet_uint();
  if (index > 4600 && index < 4611) assert(table[index] != -300);
}
