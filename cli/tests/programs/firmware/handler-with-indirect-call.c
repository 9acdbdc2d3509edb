// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 1500M
// output: not seen to enable
static volatile unsigned length;
static char line[4];
static void receive(void) { line[length++] = 1; }
static void (*callback)(void) = receive;
int main(void);
void reset(void) { main(); }
void handler(void) { callback(); }
__attribute__((used, section(".isr_vector"))) void (*const vectors[])(void) = {reset, handler};
int main(void) {
  for (;;) line[length & 3] = 0;
}
