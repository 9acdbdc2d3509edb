// expect: FALSE
// run: --checks all
// output: error[invalid-bool]
#include <string.h>
struct record { _Bool flag; char kind; };
int main(int argc, char **argv) {
  unsigned char bytes[2] = {argc > 1 ? 1 : 2, 0};
  struct record r;
  memcpy(&r, bytes, sizeof r);
  return r.flag ? 0 : 1;
}
