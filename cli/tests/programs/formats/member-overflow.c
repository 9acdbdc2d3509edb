// expect: FALSE
// output: index 4 is outside an array of 4 elements
#include <stdio.h>
struct { char name[4]; char rest[64]; } u;
int main(void) {
  const char *format = "hello";
  sprintf(u.name, format);
}
