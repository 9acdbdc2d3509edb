// expect: UNKNOWN
// run: --target arm-none-eabi --steplimit 400M
// output: an output without '&'
void reach_error(void);
// The compiler may give `first` the register of `pair`.
static unsigned pair[2];
int main(void) {
  unsigned first, second;
  __asm volatile("ldr %0, [%2]\n ldr %1, [%2, #4]" : "=r"(first), "=r"(second) : "r"(pair) : "memory");
  if (first || second) reach_error();
}
