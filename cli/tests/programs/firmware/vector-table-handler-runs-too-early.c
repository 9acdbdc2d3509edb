// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 -DSECOND=callback=idle -DFIRST=REG(0xe000e100)=2
// output: receive() interrupts
#define REG(address) (*(volatile unsigned *)(address))
static void (*volatile callback)(void);
static void idle(void) {}
static void spin(void) { for (;;) {} }
static void receive(void) { callback(); }
int main(void) {
  FIRST;
  SECOND;
  for (;;) {}
}
static void reset(void) { main(); }
__attribute__((used, section(".isr_vector"))) void (*const vectors[18])(void) = {(void (*)(void))0x20001000, reset, spin, spin, [17] = receive};
