// expect: TRUE
// run: --target arm-none-eabi --interrupt tick --critical-section enter,leave
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }
void enter(void), leave(void);
int main(void) {
  enter(), enter(), leave();
  count++;
  leave();
  if (has_run) __VERIFIER_assert(count == 11);
}
