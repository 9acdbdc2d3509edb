// expect: UNKNOWN
// output: unknown [unsupported]
// output: assume that the unchecked operation at limitation.c:7:
int input(void);
int main(void) {
  int n = input();
  if (n == 1) __asm__("int3");
  return n < 9 ? n + 1 : 0;
}
