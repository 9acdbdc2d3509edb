// expect: TRUE
#include <setjmp.h>
#include <stdio.h>
static jmp_buf recovery;
static int digit(void) {
  int c = getchar();
  if (c < '0' || c > '9') longjmp(recovery, c == EOF ? 2 : 1);
  return c - '0';
}
int main(void) {
  static int seen[10];
  for (;;) {
    switch (setjmp(recovery)) {
    case 0: seen[digit()] = 1; break;
    case 2: return 0;
    }
  }
}
