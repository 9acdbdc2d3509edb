// expect: TRUE
#include <stdio.h>
int main(void) {
  char a[3] = "abc";
  char b[8] = "abc";
  printf("%.3s %.*s %s %s %% %*d", a, 2, a, b, "x", 1, 2);
  printf(b);
  fprintf(stderr, "%s", __func__);
  fwrite(a, 1, 3, stdout);
  fflush(0);
  perror(0);
  snprintf(0, 0, "a");
  fclose(stdout);
}
