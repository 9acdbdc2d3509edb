// expect: FALSE
// run: --volatile-inputs
// output: volatile read in `flag` yields 5
// no-output: changed only by the program
void __VERIFIER_assert(int);
volatile int flag;
struct { volatile unsigned narrow : 2; } bits;
int main(void) {
  flag = 0;
  __VERIFIER_assert(bits.narrow < 4);
  __VERIFIER_assert(flag != 5);
}
