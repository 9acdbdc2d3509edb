// expect: FALSE
// run: --stop-on-fail
// output: use-after-scope
// The manual page of setbuf calls this invalid: `exit` flushes the buffer after `main` has returned.
#include <stdio.h>
int main(void) {
  char buffer[BUFSIZ];
  setbuf(stdout, buffer);
  printf("hello\n");
  return 0;
}
