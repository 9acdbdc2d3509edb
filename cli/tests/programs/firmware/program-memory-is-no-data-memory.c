// expect: UNKNOWN
// run: --target avr --device-memory 0x20-0xff -DREAD=in_flash[1]
// run: --target avr --device-memory 0x20-0xff -DREAD=read_flash(in_data)
// output: confuses program memory
void reach_error(void);
static unsigned char read_flash(const unsigned char *address) {
  unsigned char value;
  __asm volatile("lpm %0, Z" : "=r"(value) : "z"((unsigned)address));
  return value;
}
static const unsigned char in_flash[4] __attribute__((progmem)) = {0, 1, 2, 3};
static const unsigned char in_data[4] = {0, 1, 2, 3};
int main(void) { if (READ > 3) reach_error(); }
