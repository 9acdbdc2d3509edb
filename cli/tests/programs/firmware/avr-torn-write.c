// expect: FALSE
// run: --target avr
void __VERIFIER_assert(int);
static unsigned limit = 255;
__attribute__((signal)) void __vector_1(void) { __VERIFIER_assert(limit == 255 || limit == 256); }
int main(void) { limit = 256; }
