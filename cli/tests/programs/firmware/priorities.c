// expect: FALSE
// run: --target arm-none-eabi --interrupt slow,priority=1 --interrupt fast
// output: fast() interrupts after
void __VERIFIER_assert(int);
static int low, high;
void slow(void) { low = 1, high = 1, low = 0, high = 0; }
void fast(void) { __VERIFIER_assert(low == high); }
int main(void) {}
