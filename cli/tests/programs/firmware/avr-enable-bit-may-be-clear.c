// expect: UNKNOWN
// run: --target avr --device-memory 0x20-0xff --interrupt tick --timelimit 2s
// output: whether a bit of a device disables a handler
void reach_error(void);
#define TIMSK0 (*(volatile unsigned char *)0x6e)
volatile char busy;
void tick(void) { if (busy) reach_error(); }
int main(void) {
  __asm volatile("sei");
  TIMSK0 &= ~1;
  busy = 1;
  busy = 0;
  TIMSK0 |= 1;
}
