// expect: UNKNOWN
// output: may call 'fail'
#include <assert.h>
void later(void (*)(void));
void fail(void) { assert(0); }
int main(void) {
  later(fail);
}
