// expect: UNKNOWN
// run: --no-test-cases --verbose --steplimit 300M
// output: unknown [assertion] `assert(stdin->_flags & 0x30)`
// output: unknown [assertion] `assert(stdin->_flags == before)`
// With glibc the first assertion holds, and the second fails. No model knows either.
#include <assert.h>
#include <stdio.h>

int main(void) {
  int before = stdin->_flags;
  if (getchar() == EOF) assert(stdin->_flags & 0x30);
  else assert(stdin->_flags == before);
  return 0;
}
