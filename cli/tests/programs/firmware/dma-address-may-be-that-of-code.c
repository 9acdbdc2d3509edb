// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M --verbose
// output: unchecked-output
// output: proved [out-of-bounds-read] `table[*chosen & 3]`
static unsigned char received[8], *chosen = received;
static int table[4];
static void done(void) {}

int main(void) {
  *(volatile unsigned *)0x40000010 = *(volatile unsigned *)0x40000000 ? (unsigned)done : (unsigned)received;
  return table[*chosen & 3];
}
