// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+4 --preset absint --verbose
// output: proved [out-of-bounds-read] `table[*place]`
// Such a pointer is no address in a ROM, so the call changes nothing else.
#define STATUS (*(volatile unsigned *)0x40000000)
static int index, *volatile place = &index, table[2];
static void step(void) { index = 1; }
int main(void) {
  void (*steps[4])(void);
  steps[STATUS & 3] = step;
  steps[STATUS & 3]();
  return table[*place];
}
