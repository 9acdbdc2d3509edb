// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt take
void reach_error(void);
static volatile unsigned shared, taken;
void take(void) { if (!shared) shared = 1, taken = 1; }
static unsigned load(volatile unsigned *word) {
  unsigned value;
  __asm volatile("ldrex %0, %1" : "=r"(value) : "Q"(*word));
  return value;
}
static unsigned store(unsigned value, volatile unsigned *word) {
  unsigned fails;
  __asm volatile("strex %0, %2, %1" : "=&r"(fails), "=Q"(*word) : "r"(value));
  return fails;
}
int main(void) {
  if (!load(&shared) && !store(2, &shared) && taken) reach_error();
}
