// expect: TRUE
// run: --target avr --device-memory 0x20-0xff
void reach_error(void);
#define PINB (*(volatile unsigned char *)0x23)
static unsigned char read_flash(const unsigned char *address) {
  unsigned char value;
  __asm volatile("lpm %0, Z" : "=r"(value) : "z"((unsigned)address));
  return value;
}
static const unsigned char in_flash[4] __attribute__((progmem)) = {0, 1, 2, 3};
static const unsigned char in_data[4] = {0, 1, 2, 3};
static const __flash unsigned char qualified[2] = {4, 5};
int main(void) { if (read_flash(&in_flash[PINB & 3]) > 3 || qualified[PINB & 1] > 5) reach_error(); }
