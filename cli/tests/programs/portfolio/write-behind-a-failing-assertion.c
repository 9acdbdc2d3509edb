// expect: FALSE
// run: --verbose
// output: blocked [out-of-bounds-write] `table[1]`
// No execution passes the assertion, so the write after it is not proved.
#include <assert.h>

int __VERIFIER_nondet_int(void);
int table[2];

int main(void) {
  int is_ready = 0;
  if (__VERIFIER_nondet_int()) {
    assert(is_ready);
    table[1] = 5;
  }
  table[0] = 1;
}
