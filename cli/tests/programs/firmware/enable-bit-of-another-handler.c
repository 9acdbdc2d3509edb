// expect: FALSE
// run: --target avr --device-memory 0x20-0xff --interrupt tick,enable=0x6e:1 -DOTHERS=6
void reach_error(void);
#define TIMSK0 (*(volatile unsigned char *)0x6e)
static volatile char busy;
void tick(void) { if (busy) reach_error(); }
int main(void) {
  __asm volatile("sei");
  for (;;) {
    TIMSK0 = OTHERS;
    busy = 1;
    busy = 0;
    TIMSK0 |= 1;
  }
}
