// expect: UNKNOWN
// run: --steplimit 300M
// output: call through an invalid or incompatible function pointer
// The handler may change `flag`, although the program takes the address of none of its functions.
#include <assert.h>
#include <signal.h>

volatile sig_atomic_t flag;
extern void (*chosen)(int);

int main(void) {
  signal(SIGINT, chosen);
  flag = 0;
  assert(!flag);
}
