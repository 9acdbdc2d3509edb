// expect: UNKNOWN
// run: --target arm-none-eabi
// output: inline assembly that stores without a "memory" clobber
void __VERIFIER_assert(int);
static volatile unsigned word;

int main(void) {
  volatile unsigned *next = &word;
  __asm__ volatile("str %1, [%0], #4" : "+r"(next) : "r"(1));
  __VERIFIER_assert(word == 0);
}
