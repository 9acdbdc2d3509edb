// expect: UNKNOWN
// run: --64 --checks division --steplimit 400M
// output: unknown [division-by-zero] `1 / x`
// The loop counts up to an address that it reads from a union, so the store changes `x`.
int x = 1;
int main(void) {
  union { int *pointer; unsigned long number; } both = {&x};
  unsigned long guess = 0;
  while (guess < both.number) guess += 4;
  *(int *)guess = 0;
  return 1 / x;
}
