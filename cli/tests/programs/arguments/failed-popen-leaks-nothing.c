// expect: TRUE
// run: --checks default,leaks
#include <stdio.h>

int main(void) {
  FILE *pipe = popen("true", "r");
  if (!pipe) return 1;
  pclose(pipe);
}
