// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
void __VERIFIER_assert(int);
static unsigned ticks;
void tick(void) { __VERIFIER_assert(++ticks < 5); }
int main(void) {}
