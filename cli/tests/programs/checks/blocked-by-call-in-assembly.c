// expect: UNKNOWN
// run: --64 --list-open
// output: blocked [division-by-zero] `1 / divisor`
int divisor = 1;
int quotient(void) { return 1 / divisor; }
int main(void) {
  quotient();
  divisor = 0;
  __asm__ volatile("call *%0" : : "r"(quotient) : "memory");
}
