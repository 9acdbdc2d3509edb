// expect: UNKNOWN
// run: --64 --preset absint
// output: (a switch of contexts)
#include <ucontext.h>
int main(void) {
  ucontext_t context;
  volatile int index = 0;
  char bytes[1];
  getcontext(&context);
  return bytes[index];
}
