// expect: TRUE
#include <stdio.h>

int main(void) {
  puts("done");
  return fclose(stdout);
}
