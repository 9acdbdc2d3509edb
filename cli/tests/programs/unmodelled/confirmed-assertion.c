// expect: FALSE
// run: --no-test-cases --confirm
// output: with the real library functions, the program reaches the error
#include <assert.h>
#include <stdio.h>
#include <unistd.h>

int main(void) {
  if (getpid() == getppid()) return 1;
  assert(getchar() != 'x');
}
