// expect: UNKNOWN
// run: --no-test-cases
// output: length of the output of 'sprintf'
#include <stdio.h>
struct { char name[4]; char rest[64]; } u;
int main(void) {
  char format[] = {104, 101, 108, 108, 111, 0};
  sprintf(u.name, format);
}
