// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// The last pass inlines the handler, and must not replace the loop of the model by one step.
void __VERIFIER_assert(int);
void *memmove(void *, const void *, unsigned);
static char shared[2];
void tick(void) { shared[0] = shared[1] = 1; }
int main(void) {
  char copy[2];
  memmove(copy, shared, 2);
  __VERIFIER_assert(copy[0] == copy[1]);
}
