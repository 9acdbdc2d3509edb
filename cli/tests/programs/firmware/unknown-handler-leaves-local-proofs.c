// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+4 --verbose --steplimit 600M
// output: :14:3: proved [out-of-bounds-write]
// output: :15:18: blocked [out-of-bounds-write]
// output: :16:3: blocked [out-of-bounds-write]
// The code behind the register may change each static variable at any time, and call each function.
static unsigned char index, counts[2];
static void store(unsigned char any, unsigned char zero);
int main(void) {
  __asm volatile("blx %0" ::"r"(*(volatile unsigned *)0x40000000));
  store(*(volatile unsigned *)0x40000000, 0);
}
static void store(unsigned char any, unsigned char zero) {
  counts[any & 1] = 1;
  if (index < 2) counts[index] = 1;
  counts[zero] = 1;
}
