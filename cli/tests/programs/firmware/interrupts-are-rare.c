// expect: FALSE
// run: --target arm-none-eabi --interrupt tick --preset execution
// The error needs many interrupts, each after a long pause.
void reach_error(void);
static volatile unsigned pause, late_ticks;
void tick(void) {
  late_ticks = pause > 10 ? late_ticks + 1 : 0;
  pause = 0;
  if (late_ticks == 8) reach_error();
}
int main(void) {
  for (;;) {
    __asm__ volatile("cpsid i");
    if (pause < 100) pause++;
    __asm__ volatile("cpsie i");
  }
}
