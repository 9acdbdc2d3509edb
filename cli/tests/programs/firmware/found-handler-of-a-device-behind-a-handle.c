// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 600M
// output: whether a device has been told to interrupt
// The timer is enabled in the NVIC at once, but by its own bit only when the handler can run.
struct handle { volatile unsigned *registers; } converter, timer;
unsigned sample;
void on_timer(void) { sample = converter.registers[1]; }
int main(void) {
  timer.registers = (unsigned *)0x40010000;
  *(volatile unsigned *)0xe000e100 = 1;
  converter.registers = (unsigned *)0x40012000;
  timer.registers[3] |= 1;
  for (;;) {}
}
__attribute__((section(".isr_vector"))) void (*const vectors[17])(void) = {[16] = on_timer};
