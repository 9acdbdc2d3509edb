// expect: TRUE
// run: --steplimit 20G
// output: Found by: abstract interpretation
// Only the width of the number bounds the loop, which may exit in each iteration.
unsigned long long nondet_ulonglong(void);
static int first_digit(unsigned long long number, unsigned base) {
  char text[24], *at = text + sizeof text;
  *--at = 0;
  for (; number != 0; number /= base) *--at = '0' + number % base;
  return *at;
}
int main(void) {
  for (;;) first_digit(nondet_ulonglong(), nondet_ulonglong() ? 8 : 10);
}
