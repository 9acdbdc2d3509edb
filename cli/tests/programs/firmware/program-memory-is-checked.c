// expect: FALSE
// run: --target avr --device-memory 0x20-0xff
// output: out-of-bounds-read
#define PINB (*(volatile unsigned char *)0x23)
static unsigned char read_flash(const unsigned char *address) {
  unsigned char value;
  __asm volatile("lpm %0, Z" : "=r"(value) : "z"((unsigned)address));
  return value;
}
static const unsigned char in_flash[4] __attribute__((progmem)) = {0, 1, 2, 3};
static const unsigned char in_data[4] = {0, 1, 2, 3};
int main(void) { return read_flash(&in_flash[PINB & 7]); }
