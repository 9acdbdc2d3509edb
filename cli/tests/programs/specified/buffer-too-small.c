// expect: FALSE
// run: --64
// output: out-of-bounds-write
#include <unistd.h>
int main(void) {
  char name[8];
  int (*get)(char *, size_t) = getlogin_r;
  return get(name, 32);
}
