// expect: TRUE
// run: --checks default,leaks,cleanup
// run: --checks default,leaks,cleanup --preset absint
// run: --checks leaks,cleanup --preset bmc-sat
#include <stdio.h>

int main(void) {
  FILE *from = fopen("from", "r");
  if (!from) return 1;
  FILE *to = fopen("to", "w");
  if (to) {
    putc(getc(from), to);
    fclose(to);
  }
  fclose(stdout);
  return fclose(from);
}
