// expect: UNKNOWN
// run: --target arm-none-eabi --verbose --timelimit 3s
// output: the label 'again'
// no-output: proved [out-of-bounds-write]
static char counts[2];
int main(void) {
  unsigned index = 0;
  __asm volatile("again:");
  counts[index++] = 1;
  __asm volatile("b again");
}
