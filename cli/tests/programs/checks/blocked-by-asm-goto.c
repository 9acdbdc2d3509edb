// expect: UNKNOWN
// run: --64 --list-open
// output: blocked [division-by-zero] `1 / x`
int main(void) {
  int x = 0;
  __asm__ goto("jmp %l0" : : : : out);
  x = 1;
out:
  return 1 / x;
}
