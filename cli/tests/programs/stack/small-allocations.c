// expect: TRUE
// output: the stack has 8 MiB
#include <alloca.h>
#include <stdio.h>

static int row(int length) {
  char cells[length];
  return cells[length - 1] = 0;
}

static void pieces(void) {
  for (int i = 0; i < 10; i++) *(char *)alloca(100) = 0;
}

int main(void) {
  pieces();
  for (int c; (c = getchar()) != EOF;) {
    long words[c + 1];
    words[c] = row(4000 * (c + 1));
  }
}
