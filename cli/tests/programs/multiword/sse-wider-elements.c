// expect: FALSE
// run: --64
// The result has elements of 32 bits.
#include <assert.h>

typedef short halves __attribute__((vector_size(16)));

int main(void) {
  halves some = {300, 300};
  long sum = __builtin_ia32_pmaddwd128(some, some)[0];
  assert(sum <= 32767);
}
