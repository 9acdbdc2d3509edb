// expect: TRUE
// run: --replace-function old=new
#include <assert.h>
int main(void) {
  long old(long);
  assert(old(-1) == -1 && sizeof old(1) == sizeof(long));
}
