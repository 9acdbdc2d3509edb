// expect: UNKNOWN
// run: --verbose
// output: unknown [unknown-pointer]
// no-output: unreachable [
int input(void);
int a[4];
int main(void) {
  unsigned long address = input() * 8UL + 4096;
  if (!address) return 0;
  *(int *)address = 1;
  return a[input() & 3];
}
