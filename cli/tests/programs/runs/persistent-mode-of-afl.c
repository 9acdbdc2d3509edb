// expect: FALSE
// run: --stop-on-fail
// output: ./program < ../input
// What the macros of AFL++ 4.04 amount to.
#include <unistd.h>
extern unsigned *__afl_fuzz_len;
extern unsigned char *__afl_fuzz_ptr;
static unsigned char buffer[1000];
static int counts[16];
int main(void) {
  int is_looping(unsigned) __asm__("__afl_persistent_loop");
  unsigned char *data = __afl_fuzz_ptr ? __afl_fuzz_ptr : buffer;
  while (is_looping(1000)) {
    int size = __afl_fuzz_ptr ? *__afl_fuzz_len : (*__afl_fuzz_len = read(0, buffer, sizeof buffer));
    if (size > 0) counts[data[0]] = 1;
  }
}
