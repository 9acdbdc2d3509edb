// expect: TRUE
// run: --checks leaks
#include <stdlib.h>
void run(char *buffer, int round) {
  free(buffer);
  if (round == 2) exit(0);
  run(malloc(8), round + 1);
}
int main(void) { run(0, 0); }
