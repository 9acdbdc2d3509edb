// expect: UNKNOWN
// output: length of the output of 'sprintf'
#include <stdio.h>
struct { char name[4]; char rest[64]; } u;
int main(void) {
  const char *format = "hello";
  sprintf(u.name, format);
}
