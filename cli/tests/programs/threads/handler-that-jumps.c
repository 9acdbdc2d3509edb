// expect: UNKNOWN
// run: --verbose
// output: which has no body and may call
// no-output: proved [out-of-bounds-read] `table[position]`
#include <setjmp.h>
void on_timeout(void (*)(int));
static jmp_buf back;
static int table[4];
static void give_up(int number) { longjmp(back, 1); }
int main(void) {
  volatile unsigned position = 0;
  on_timeout(give_up);
  setjmp(back);
  int value = table[position];
  position = 4;
  position = 0;
  return value;
}
