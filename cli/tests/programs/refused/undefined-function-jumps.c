// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// The assertion fails if `work` reports an error by `longjmp`.
#include <assert.h>
#include <setjmp.h>
void on_error(jmp_buf target);
void work(void);
static jmp_buf recovery;
static int is_busy;
int main(void) {
  if (setjmp(recovery)) {
    assert(!is_busy);
    return 1;
  }
  on_error(recovery);
  is_busy = 1;
  work();
  is_busy = 0;
}
