// expect: TRUE
// run: --target arm-none-eabi --interrupt tick
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }

int main(void) {
  __atomic_fetch_add(&count, 1, 5);
  if (has_run) __VERIFIER_assert(count == 11);
}
