// expect: UNKNOWN
// run: --verbose
// output: call of '__Fail'
// no-output: proved [out-of-bounds-read] `table[position]`
// no-output: unreachable [
#include <setjmp.h>
void __Fail(jmp_buf);
static jmp_buf context;
static int table[4], position;
int main(void) {
  if (setjmp(context)) return table[position];
  position = 9;
  __Fail(context);
}
