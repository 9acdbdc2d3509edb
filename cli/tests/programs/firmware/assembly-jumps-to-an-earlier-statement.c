// expect: UNKNOWN
// run: --target arm-none-eabi --verbose --steplimit 600M
// output: the label 'again'
// no-output: proved [out-of-bounds-write]
static char counts[2];
int main(void) {
  unsigned index = 0;
  __asm volatile("again:");
  counts[index++] = 1;
  __asm volatile("b again");
}
