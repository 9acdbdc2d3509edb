// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: --interrupt receive
static volatile unsigned length;
static char line[4];
static void receive(void) { line[length++] = 1; }
__attribute__((used, section(".isr_vector"))) void (*vectors[32])(void);
static void (*callback)(void) = receive;
int main(void) {
  vectors[16] = receive;
  callback();
  for (;;) line[length & 3] = 0;
}
