// expect: FALSE
// output: access to 6 bytes, where the member array has room for 4 bytes
#include <stdio.h>
struct { char name[4]; char rest[64]; } u;
int main(void) {
  const char *format = "hello";
  sprintf(u.name, format);
}
