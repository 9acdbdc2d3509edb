// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
#include <string.h>
extern void reach_error(void);
int buf[2];
int peek(const int *);
int main(void) {
  for (int i = 0; i < 20; i++) buf[0] = i;
  if (peek(buf) == 19) reach_error();
}
